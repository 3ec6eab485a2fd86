using Google.Protobuf;
using Grpc.Core;
using Sampan.Base;
using Sampan.Protocol.Etcd;
using Sampan.Robustness.Tests.Regions;
using Sampan.TestClusters;
using Xunit.Abstractions;

namespace Sampan.Robustness.Tests.Power;

/// <summary>
/// Tests real stores on real file systems that lose all unsynced data, one or all at the same time, during any
/// operation. Clients write etcd's keys and those of regions, which split and merge. SAMPAN_CUTS sets the number of
/// power failures for each kind of file system (eng/faults/power does this), and SAMPAN_SEED selects their times.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "power")]
public sealed class PowerLossTests
{
    private const int DefaultCuts = 10;
    private const int CutsOfCluster = 7;

    private static readonly PowerFailurePoint[] _order =
    [
        PowerFailurePoint.Start, PowerFailurePoint.Segment, PowerFailurePoint.Flush, PowerFailurePoint.Snapshot,
        PowerFailurePoint.Compaction, PowerFailurePoint.Writes, PowerFailurePoint.Start,
    ];

    private readonly ITestOutputHelper _output;
    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);
    private int _writes;
    private bool _hasRegions;

    /// <summary>Creates the tests with an output.</summary>
    public PowerLossTests(ITestOutputHelper output) => _output = output;

    [PowerFact("ext4")]
    public Task What_was_acknowledged_survives_power_cuts_on_ext4() => RunAsync("ext4");

    [PowerFact("xfs")]
    public Task What_was_acknowledged_survives_power_cuts_on_xfs() => RunAsync("xfs");

    private async Task RunAsync(string kind)
    {
        var cuts = RunSettings.Read("SAMPAN_CUTS", DefaultCuts);
        var seed = (ulong)RunSettings.Read("SAMPAN_SEED", 1);

        // They need much CPU time, so on XFS only long runs have them.
        _hasRegions = kind is "ext4" || cuts > DefaultCuts;
        for (var (done, cluster) = (0, 0); done < cuts; done += CutsOfCluster, cluster++)
        {
            // Every third cluster has only one store.
            var count = cluster % 3 == 1 ? 1 : 3;
            await LiveAsync(kind, count, Math.Min(CutsOfCluster, cuts - done), new Prng(seed + (ulong)cluster));
        }

        var counts = _counts.OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .Select(pair => $"{pair.Key} {pair.Value}");
        _output.WriteLine(
            $"{kind}: {cuts} power failures, {_writes} acknowledged writes kept; {string.Join(", ", counts)}");
    }

    // Runs a cluster with several power failures, starting with its first start.
    private async Task LiveAsync(string kind, int count, int cuts, Prng prng)
    {
        using var room = new PowerDirectory();
        PowerDisk[] disks = [.. Enumerable.Range(0, count).Select(i => new PowerDisk(room, $"m{i}", kind))];
        using var cluster = new MemberCluster([.. disks.Select(disk => Path.Combine(disk.Path, "data"))]);
        var writers = new Writers(cluster, prng.Next()) { Targets = [.. Enumerable.Range(0, count)] };
        using var regions = new RegionWriters(cluster, prng.Next());
        var changes = new RegionChanges(cluster, regions, prng.Next());
        var power = new PowerCuts(cluster, disks, () => writers.Acknowledged.Count, prng);
        cluster.Members.ForEach(member => member.Start());
        for (var cut = 0; cut < cuts; cut++)
        {
            using var end = new CancellationTokenSource();
            var writing = Task.WhenAll(
                writers.RunAsync(end.Token), _hasRegions ? changes.RunAsync(end.Token) : Task.CompletedTask);
            if (_hasRegions && cut == CutsOfCluster - 2)
            {
                // On any machine, the last power failures come after all of this.
                await cluster.UntilAsync("regions were split, merged and compacted", async () =>
                    writing.IsFaulted || (changes.Merges > 0 && await changes.HasCompactedAsync(0)));
            }

            var moment = _hasRegions || _order[cut] != PowerFailurePoint.Flush
                ? _order[cut]
                : PowerFailurePoint.Writes;
            var what = await power.CutAsync(moment);
            Count(what, 1);
            await Checks.MoreWritesAsync(cluster, writers, 20);
            await end.CancelAsync();
            await writing;
            await cluster.ReadyAsync([.. Enumerable.Range(0, count)]);
            var revision = await Checks.AllAsync(cluster, writers);
            await (_hasRegions ? regions.CheckAsync() : Task.CompletedTask);
            await MaybeCompactAsync(cluster, prng.NextBelow(count), revision);
            _output.WriteLine(
                $"{kind}, {count} stores: {what}; {writers.Acknowledged.Count} + {regions.Acknowledged} writes kept");
        }

        cluster.AssertNoUntoldFailure();
        Assert.True(disks.Any(disk => disk.Forgotten > 0), "no unsynced data was lost, so there was no power failure");
        _writes += writers.Acknowledged.Count + regions.Acknowledged;
        Count("writes to regions", regions.Acknowledged);
        Count("splits", changes.Splits);
        Count("merges", changes.Merges);
    }

    private void Count(string name, int more) => _counts[name] = _counts.GetValueOrDefault(name) + more;

    private static async Task MaybeCompactAsync(MemberCluster cluster, int member, long revision)
    {
        try
        {
            await cluster.CallAsync<CompactionRequest, CompactionResponse>(
                member, new CompactionRequest { Revision = revision });
        }
        catch (RpcException)
        {
            // There was no leader in time. It does not matter whether this compaction was executed, because the next
            // one includes it.
        }
    }
}
