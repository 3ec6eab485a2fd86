using Sampan.Placement;
using Sampan.Placement.Queries;
using Sampan.TestClusters;
using Xunit.Abstractions;

namespace Sampan.Robustness.Tests;

/// <summary>
/// Tests the recovery from a lost majority with real processes: all are killed, one loses its disk, and the third one
/// is recovered to continue alone (I-36).
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Slow")]
public sealed class LostMajorityTests
{
    private const string Confirmation = "--give-up-others";

    private readonly ITestOutputHelper _output;

    /// <summary>Creates the tests with an output.</summary>
    public LostMajorityTests(ITestOutputHelper output) => _output = output;

    [Fact]
    public async Task One_of_three_is_left_and_serves_all_that_it_held()
    {
        using var cluster = new MemberCluster();
        var writers = new Writers(cluster, seed: 4);
        await cluster.ReadyAsync(0, 1, 2);
        await WriteAsync(cluster, writers, 1_500);
        await KeyValuesAsync(0, "kv", "put", "a", "1");
        await cluster.UntilAsync("region 1 is split", async () => (await MemberProcess.RunAsync(
            "region", "split", "1", "--at", "m", "--endpoints", $"{cluster.Members[0].Endpoint}")).Code == 0);
        await KeyValuesAsync(0, "kv", "put", "z", "2");
        await RegionsOnAllAsync(cluster);
        // Every member has all writes, so each of them can be the remaining one.
        await Checks.AllAsync(cluster, writers);
        var left = (await cluster.LeaderAsync() + 1) % 3;
        var (wiped, away) = ((left + 1) % 3, (left + 2) % 3);
        var path = cluster.Members[left].DataPath;
        var keys = await KeyValuesAsync(left, "kv", "scan");
        var running = await MemberProcess.RunAsync("recover", path, Confirmation);
        Assert.Equal(1, running.Code);
        Assert.Contains("in use by a running store", running.Said, StringComparison.Ordinal);

        cluster.Members.ForEach(member => member.Kill());
        Directory.Delete(cluster.Members[wiped].DataPath, recursive: true);
        var recovered = await MemberProcess.RunAsync("recover", path, Confirmation);
        Assert.True(recovered.Code == 0, recovered.Said);
        _output.WriteLine(recovered.Said);
        writers.IsRecovered = true;
        cluster.Members[left].Start();
        await cluster.ReadyAsync(left);
        await Checks.WritesAsync(cluster, writers, left);
        await cluster.UntilAsync("the regions are repaired", async () => (await MemberProcess.RunAsync(
            "kv", "scan", "--endpoints", $"{cluster.Members[left].Endpoint}")).Code == 0);
        Assert.Equal(keys, await KeyValuesAsync(left, "kv", "scan"));
        await KeyValuesAsync(left, "region", "split", "2", "--at", "x");
        writers.Targets = [left];
        await WriteAsync(cluster, writers, 500);

        // The returning members must stop and report what to do, without an effect on the remaining one.
        foreach (var back in (int[])[wiped, away])
        {
            cluster.Members[back].Start();
            await cluster.UntilAsync(
                $"m{back} stops", () => Task.FromResult(cluster.Members[back].ExitCode is not null));
            // A member with an empty directory may have been accepted as a peer before it tries to bootstrap the group.
            // Then it must not be allowed to do that. The exit code 3 keeps systemd from restarting a member.
            var said = string.Join('\n', cluster.Members[back].Said.TakeLast(5));
            Assert.True(cluster.Members[back].ExitCode == 3, said);
            Assert.Contains("recover`", said, StringComparison.Ordinal);
        }

        await WriteAsync(cluster, writers, 500);
        cluster.Members[left].Kill();
        cluster.Members[left].Start();
        await cluster.ReadyAsync(left);
        var revision = await Checks.WritesAsync(cluster, writers, left);
        _output.WriteLine($"{writers.Acknowledged.Count} writes kept, revision {revision}");

        async Task<string> KeyValuesAsync(int member, params string[] command)
        {
            var run = await MemberProcess.RunAsync([.. command, "--endpoints", $"{cluster.Members[member].Endpoint}"]);
            Assert.True(run.Code == 0, run.Said);
            return run.Said;
        }
    }

    // A split does not wait for all members. The keys of a region without a replica on the remaining one would be lost.
    private static async Task RegionsOnAllAsync(MemberCluster cluster)
    {
        using var client = new SampanClient(cluster.Members[0].Endpoint.ToString());
        var placement = client.Group(RegionNumber.Placement.Value, PlacementCommands.CreateSet());
        await cluster.UntilAsync("all members have all regions", async () =>
            (await placement.ReadAsync(new ListRegions())).All(region => region.Report?.Voters.Length == 3));
    }

    private static async Task WriteAsync(MemberCluster cluster, Writers writers, int count)
    {
        using var end = new CancellationTokenSource();
        var writing = writers.RunAsync(end.Token);
        await Checks.MoreWritesAsync(cluster, writers, count);
        await end.CancelAsync();
        await writing;
    }
}
