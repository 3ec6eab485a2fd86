using Google.Protobuf;
using Grpc.Core;
using Sampan.Base;
using Sampan.Protocol.Etcd;
using Sampan.Robustness.Tests.Regions;
using Sampan.TestClusters;
using Xunit.Abstractions;

namespace Sampan.Robustness.Tests;

/// <summary>
/// Tests that no acknowledged write is lost when real processes are killed and paused while clients write, also to
/// regions that split and merge. SAMPAN_ROUNDS sets the number of rounds, and SAMPAN_SEED selects the faults.
/// </summary>
[Collection(MemberCluster.TestsName)]
public sealed class NothingLostTests
{
    private const int DefaultRounds = 5;

    private readonly ITestOutputHelper _output;

    /// <summary>Creates the tests with an output.</summary>
    public NothingLostTests(ITestOutputHelper output) => _output = output;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task What_was_acknowledged_survives_a_kill_of_the_leader_and_of_all_members()
    {
        using var cluster = new MemberCluster();
        var writers = new Writers(cluster, seed: 4);
        using var regions = new RegionWriters(cluster, seed: 4);
        await cluster.ReadyAsync(0, 1, 2);
        await regions.MoreAsync(1);
        using var end = new CancellationTokenSource();
        var writing = Task.WhenAll(
            writers.RunAsync(end.Token), new RegionChanges(cluster, regions, seed: 4).RunAsync(end.Token));
        for (var kind = 0; kind <= 1; kind++)
        {
            await Checks.MoreWritesAsync(cluster, writers, 100);
            _output.WriteLine(await DisturbAsync(cluster, writers, kind, new Prng(4)));
        }

        await Checks.MoreWritesAsync(cluster, writers, 100);
        await end.CancelAsync();
        await writing;
        await cluster.ReadyAsync(0, 1, 2);
        await Checks.AllAsync(cluster, writers);
        await regions.CheckAsync();
    }

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "kills")]
    public async Task What_was_acknowledged_survives_kills_freezes_and_broken_installs()
    {
        var rounds = RunSettings.Read("SAMPAN_ROUNDS", DefaultRounds);
        var seed = (ulong)RunSettings.Read("SAMPAN_SEED", 1);
        var prng = new Prng(seed);
        using var cluster = new MemberCluster();
        var writers = new Writers(cluster, seed);
        using var regions = new RegionWriters(cluster, seed);
        var changes = new RegionChanges(cluster, regions, seed);
        await cluster.ReadyAsync(0, 1, 2);
        Assert.DoesNotContain(cluster.Members, member => member.HasRocksDb());
        await regions.MoreAsync(1);
        await regions.CheckAsync();
        Assert.All(cluster.Members, member => Assert.True(member.HasRocksDb()));
        for (var round = 1; round <= rounds; round++)
        {
            using var end = new CancellationTokenSource();
            var kind = (round + prng.NextBelow(4)) % 4;

            // The last kind needs many writes, so only long runs add those to regions.
            var writing = Task.WhenAll(
                writers.RunAsync(end.Token),
                kind < 3 || rounds > DefaultRounds ? changes.RunAsync(end.Token) : Task.CompletedTask);
            await Checks.MoreWritesAsync(cluster, writers, 300);
            var what = await DisturbAsync(cluster, writers, kind, prng);
            await Checks.MoreWritesAsync(cluster, writers, 300);
            await end.CancelAsync();
            await writing;
            await cluster.ReadyAsync(0, 1, 2);
            var revision = await Checks.AllAsync(cluster, writers);
            await regions.CheckAsync();
            _output.WriteLine(
                $"round {round}: {what}; {writers.Acknowledged.Count} writes kept, revision {revision}; "
                + $"{regions.Acknowledged} writes to regions, {changes.Splits} splits, {changes.Merges} merges");
        }
    }

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "kills")]
    public async Task A_follower_that_missed_200000_writes_and_a_compaction_comes_back_while_writes_go_on()
    {
        using var cluster = new MemberCluster();
        await cluster.ReadyAsync(0, 1, 2);
        var away = (await cluster.LeaderAsync() + 1) % 3;
        var near = (away + 1) % 3;
        cluster.Members[away].Kill();
        await Task.WhenAll(Enumerable.Range(0, 32).Select(client => PutManyAsync(cluster, near, client, 625)));
        var status = await cluster.StatusAsync(near);
        Assert.InRange(status.Header.Revision, 200_001, long.MaxValue); // A repeated put adds a revision.
        await cluster.CallAsync<CompactionRequest, CompactionResponse>(
            near, new CompactionRequest { Revision = status.Header.Revision, Physical = true });
        var writers = new Writers(cluster, seed: 3);
        using var end = new CancellationTokenSource();
        var writing = writers.RunAsync(end.Token);
        cluster.Members[away].Start();
        await cluster.ReadyAsync(away);
        await Checks.MoreWritesAsync(cluster, writers, 200);
        await end.CancelAsync();
        await writing;
        Assert.True(await cluster.MetricAsync(away, "sampan_log_first_index") > 10_000);
        await Checks.HashesAsync(cluster, (await cluster.StatusAsync(near)).Header.Revision);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_whose_disk_was_wiped_is_refused_and_told_what_to_do()
    {
        using var cluster = new MemberCluster();
        var writers = new Writers(cluster, seed: 2);
        await cluster.ReadyAsync(0, 1, 2);
        using var end = new CancellationTokenSource();
        var writing = writers.RunAsync(end.Token);
        await Checks.MoreWritesAsync(cluster, writers, 300);

        // On a slow machine, the leader raises an alarm in these tests. Here the checks always find such a revision.
        await PutAsync(cluster, 0, new PutRequest { Key = ByteString.CopyFromUtf8("/sampan/test") });
        var wiped = await cluster.LeaderAsync();
        var others = Enumerable.Range(0, 3).Where(member => member != wiped).ToArray();
        // At a store without a leader, requests wait, as in etcd. So the writers use the others.
        writers.Targets = others;
        cluster.Members[wiped].Kill();
        Directory.Delete(cluster.Members[wiped].DataPath, recursive: true);
        cluster.Members[wiped].Start();
        await cluster.UntilAsync("the wiped store is refused", () => Task.FromResult(
            cluster.Members[wiped].Said.Any(line => line.Contains("was refused", StringComparison.Ordinal))));
        await Checks.MoreWritesAsync(cluster, writers, 300);
        await end.CancelAsync();
        await writing;
        await cluster.ReadyAsync(others);
        await Checks.WritesAsync(cluster, writers, others[0]);
        var status = await cluster.StatusAsync(wiped);
        Assert.NotEqual(status.Header.MemberId, status.Leader);
        Assert.True(status.Header.Revision <= 1, "the wiped store took part");
        var refusal = cluster.Members[wiped].Said.First(line => line.Contains("was refused", StringComparison.Ordinal));
        Assert.Contains("data directory", refusal, StringComparison.Ordinal);
        _output.WriteLine(refusal);
    }

    private static async Task<string> DisturbAsync(MemberCluster cluster, Writers writers, int kind, Prng prng)
    {
        var leader = await cluster.LeaderAsync();
        switch (kind)
        {
            case 0:
                cluster.Members[leader].Kill();
                await Checks.MoreWritesAsync(cluster, writers, 100);
                cluster.Members[leader].Start();
                return $"killed the leader, m{leader}";
            case 1:
                cluster.Members.ForEach(member => member.Kill());
                cluster.Members.ForEach(member => member.Start());
                return "killed all";
            case 2:
                cluster.Members[leader].Freeze();
                // This delay does not replace an event: it is the fault itself, a pause that is longer than an
                // election.
                await Task.Delay(TimeSpan.FromSeconds(3), MemberCluster.Time, CancellationToken.None);
                cluster.Members[leader].Thaw();
                return $"froze the leader, m{leader}, for 3 s";
            default:
                return await BreakInstallAsync(cluster, writers, (leader + 1) % 3);
        }
    }

    // The log keeps 5,000 entries before a snapshot, so a follower that misses more than 6,000 needs a snapshot.
    private static async Task<string> BreakInstallAsync(MemberCluster cluster, Writers writers, int follower)
    {
        // The writes continue, so the follower takes its first snapshot, which creates the directory that is watched
        // below.
        await cluster.UntilAsync("the follower has taken a snapshot", () => Task.FromResult(
            Directory.Exists(cluster.Members[follower].SnapshotPath)
            && Directory.EnumerateDirectories(cluster.Members[follower].SnapshotPath).Any()));
        var missed = (await cluster.StatusAsync(follower)).RaftIndex + 1_000;
        cluster.Members[follower].Kill();
        await Checks.MoreWritesAsync(cluster, writers, 7_500);
        var isInTheMiddle = await cluster.Members[follower].StartAndKillInInstallAsync(missed);
        cluster.Members[follower].Start();
        return $"killed a follower, m{follower}, " + (isInTheMiddle ? "in" : "right after") + " a snapshot's install";
    }

    private static async Task PutManyAsync(MemberCluster cluster, int member, int client, int count)
    {
        for (var i = 0; i < count; i++)
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(part => PutAsync(cluster, member, new PutRequest
            {
                Key = ByteString.CopyFromUtf8($"many/{client}/{i}/{part}"),
                Value = ByteString.CopyFromUtf8("v"),
            })));
        }
    }

    // Repeats a put that failed, as clients do: on a slow machine, a request may time out.
    private static async Task PutAsync(MemberCluster cluster, int member, PutRequest put)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await cluster.CallAsync<PutRequest, PutResponse>(member, put);
                return;
            }
            catch (RpcException exception) when (exception.StatusCode == StatusCode.Unavailable && tries < 20)
            {
                // The cluster has a quorum, so a later try succeeds.
            }
        }
    }
}
