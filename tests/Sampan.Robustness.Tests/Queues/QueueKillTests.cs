using Sampan.Base;
using Sampan.TestClusters;
using Xunit.Abstractions;

namespace Sampan.Robustness.Tests.Queues;

/// <summary>
/// Tests that the queue loses and repeats nothing when real members are killed and paused under
/// <see cref="QueueClients"/>. SAMPAN_ROUNDS sets the number of faults, and SAMPAN_SEED selects them.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Slow")]
[Trait("Part", "kills")]
public sealed class QueueKillTests(ITestOutputHelper output)
{
    private const int DefaultRounds = 4;
    private const ulong Catalog = 2;

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "kills")]
    public async Task Messages_and_offsets_survive_kills_and_pauses()
    {
        var rounds = RunSettings.Read("SAMPAN_ROUNDS", DefaultRounds);
        var prng = new Prng((ulong)RunSettings.Read("SAMPAN_SEED", 1));
        using var cluster = new MemberCluster(flags: QueueClients.FlagsOf);
        await using var clients = new QueueClients(cluster, prng.Next(), isLong: rounds > DefaultRounds);
        clients.Send();
        for (var round = 0; round < rounds; round++)
        {
            await clients.MoreAsync(prng.NextBetween(50, 400));
            var what = await DisturbAsync(cluster, clients, round < DefaultRounds ? round : prng.NextBelow(6), prng);
            output.WriteLine($"{what}; {clients.History.Acknowledged} messages, {clients.History.Commits} commits");
        }

        await clients.MoreAsync(100);
        await clients.CheckAsync();
        await QueueFiles.AreCopiedAsync(cluster);
        QueueFiles.AssertNoDamage(cluster);
    }

    private static async Task<string> DisturbAsync(MemberCluster cluster, QueueClients clients, int kind, Prng prng)
    {
        await cluster.ReadyAsync(0, 1, 2);
        var ofGroups = kind is 2 or 4;
        var victim = -1;
        await cluster.UntilAsync("the leader is known", async () =>
            (victim = ofGroups ? await FindCoordinatorAsync(cluster) : clients.ReadLeaders()[0]) >= 0);
        var (member, name) = (cluster.Members[victim], $"m{victim}, the {(ofGroups ? "coordinator" : "leader")}");
        switch (kind)
        {
            case 0 or 4:
                member.Kill();
                await clients.MoreAsync(100);
                member.Start();
                return $"killed {name}";
            case 1 or 2:
                // This delay is the fault itself: a pause that is longer than an election and than a request.
                member.Freeze();
                await Task.Delay(TimeSpan.FromSeconds(3), MemberCluster.Time, CancellationToken.None);
                member.Thaw();
                return $"paused {name}";
            default:
                var spared = kind == 3 ? null : cluster.Members[(victim + 1 + prng.NextBelow(2)) % 3];
                var killed = cluster.Members.FindAll(one => one != spared);
                killed.ForEach(one => one.Kill());
                killed.ForEach(one => one.Start());
                return $"killed {killed.Count} members";
        }
    }

    private static async Task<int> FindCoordinatorAsync(MemberCluster cluster)
    {
        foreach (var (index, member) in cluster.Members.Index())
        {
            using var client = new SampanClient($"{member.Endpoint}");
            if ((await client.Group(Catalog).ReadStatusAsync()).IsLeader)
            {
                return index;
            }
        }

        return -1;
    }
}
