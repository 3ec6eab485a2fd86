using System.Globalization;
using Sampan.Lives.Tests.Members;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.Loads;

/// <summary>Commits an offset for a new consumer group each time, through the coordinator.</summary>
internal sealed class Commits(Cluster cluster) : Load
{
    protected override async Task<long> WriteAsync(Clients member, int number)
    {
        var coordinator = await FindCoordinatorAsync(member);
        var response = await coordinator.KafkaAsync($"8 2 '{number} i-1 ' l-1 #1 'orders #1 i0 l0 null");
        Messages.EnterPartition(response);
        return 0;
    }

    protected override async Task<Dictionary<int, long>> ReadAsync(Clients member)
    {
        var groups = await member.Core.Queue.Catalog
            .ReadAsync(state => state.Consumers.Groups.Keys.ToArray(), ReadConsistency.Linearizable, default);
        return groups.ToDictionary(name => int.Parse(name, CultureInfo.InvariantCulture), _ => 0L);
    }

    private async Task<Clients> FindCoordinatorAsync(Clients member)
    {
        var response = await member.KafkaAsync("10 0 'any");
        Messages.Require(response);
        _ = response.ReadInt32();
        return cluster.Find(response.ReadString())?.Running ?? throw new RefusedException("there is no coordinator");
    }
}
