using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Connections;
using Sampan.TestClusters;
using Sampan.TestSupport.Clocks;
using Sampan.TestSupport.Network;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: a connection outlasts its configured members, and learns only addresses that work.</summary>
[Trait("Level", "Slow")]
public sealed class MemberLearningTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-learning-").FullName;
    private readonly AdvancedTime _time = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Members_are_learned_unless_they_are_unreachable_or_behind_a_proxy()
    {
        var options = TestStore.OptionsOf(3, _folder);
        var urls = Array.ConvertAll(options, one => new Uri(one.ClientUrls[0]));
        await using var cluster = await TestCluster.StartAsync(options);
        await using var proxy = new Link(urls[0]);
        using var direct = Connect($"{urls[0]}");
        using var proxied = Connect(proxy.Address);
        using var pinned = Connect($"{urls[0]}", learnsMembers: false);
        await LearnAsync(direct, urls);
        await LearnAsync(proxied, proxied.Addresses[0]);
        await LearnAsync(pinned, urls[0]);

        await cluster.Stores[0].DisposeAsync();
        using var late = Connect($"{urls[1]}");
        await LearnAsync(late, urls[1], urls[2]);

        // An address that the cluster does not list is forgotten, but a configured one stays.
        direct.Endpoints.SetLearned([urls[1], proxied.Addresses[0]]);
        await LearnAsync(direct, urls);
    }

    private EtcdConnection Connect(string address, bool learnsMembers = true) => new(
        new() { Endpoints = { address }, LearnsMembers = learnsMembers, RequestTimeout = TimeSpan.FromMinutes(2) },
        _time,
        NullLogger.Instance);

    // A member publishes its URL shortly after its start, so one update may not suffice.
    private async Task LearnAsync(EtcdConnection connection, params Uri[] expected)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        do
        {
            _time.Advance(MemberLearning.Interval);
            await connection.ReadAsync(EtcdRange.Key("a"), limit.Token);
            await (connection.Members?.Updating ?? Task.CompletedTask);
        }
        while (!expected.ToHashSet().SetEquals(connection.Endpoints.Addresses));
    }
}
