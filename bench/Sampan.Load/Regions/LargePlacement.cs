using Sampan.Base;
using Sampan.Load.Kit;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.State;

namespace Sampan.Load.Regions;

/// <summary>Measures a change of the placement, and a backup while clients write, with up to 5,000 regions.</summary>
internal static class LargePlacement
{
    private const int Changes = 50;
    private const int SplitsMax = 250;

    /// <summary>Returns the ratio of the CPU times.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: true);
        var costs = new List<double>();
        foreach (var count in (int[])[500, 1_000, 2_000, 5_000])
        {
            await cluster.WaitAsync(() => SplitAsync(cluster, count, run.Cancellation));
            var regions = await ListAsync(cluster, run.Cancellation);
            await run.WaitAsync(TimeSpan.FromSeconds(12));
            var idle = await TimeAsync(() => run.WaitAsync(run.Duration));
            var busy = await TimeAsync(() => ChangeAsync(cluster, regions, run.Cancellation));
            costs.Add(1000 * (busy.Cpu - (idle.Cpu / idle.Seconds * busy.Seconds)) / Changes);
            run.Note($"{count} regions: {costs[^1]:F1} ms of CPU time for a change of a leader");
            run.Note($"{count} idle regions: {idle.Cpu / idle.Seconds:P0} of a core");
            await BackUpAsync(run, cluster, count, busyPercent: 2);
            await BackUpAsync(run, cluster, count, busyPercent: 100);
        }

        return [new Figure("a change with 5,000 regions, compared with 500", costs[^1] / costs[0], 2, "x")];

        async Task<(double Seconds, double Cpu)> TimeAsync(Func<Task> work)
        {
            var (begin, cpu) = (run.Time.GetTimestamp(), cluster.ReadCpuSeconds());
            await work();
            return (run.Time.GetElapsedTime(begin).TotalSeconds, cluster.ReadCpuSeconds() - cpu);
        }
    }

    // A backup succeeds only if it can ask all busy regions in the time that their writes may wait.
    private static async Task BackUpAsync(RegionRun run, RegionCluster cluster, int count, int busyPercent)
    {
        var workload = $"{count} regions, puts in {busyPercent}% of them";
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var writes = cluster.MeasureAsync(callers: 64, PutAsync, end.Task);
        await run.WaitAsync(run.Duration);
        var begin = run.Time.GetTimestamp();
        try
        {
            await cluster.BackUpAsync();
            run.Note($"{workload}: a backup takes {run.Time.GetElapsedTime(begin).TotalSeconds:F1} s");
        }
        catch (RaftException failure)
        {
            run.Note($"{workload}: a backup fails: {failure.Message}");
        }
        finally
        {
            end.SetResult();
            run.Add(workload, await writes);
        }

        async ValueTask PutAsync(int caller, Prng random) => await cluster.Store
            .PutAsync(KeyOf(random.NextBelow((1 << 16) * busyPercent / 100)), new byte[16]);
    }

    private static byte[] KeyOf(int number) => [(byte)(number / 256), (byte)(number % 256)];

    private static async Task<List<KnownRegion>> ListAsync(RegionCluster cluster, CancellationToken cancellation)
    {
        var all = new List<KnownRegion>();
        while (await cluster.Placement.ReadAsync(new ListRegions(all.LastOrDefault()?.Region ?? 0), cancellation)
            is { Length: > 0 } page)
        {
            all.AddRange(page);
        }

        return all;
    }

    // Halves the widest regions, whose bounds are numbers of two bytes. Returns whether there are enough.
    private static async Task<bool> SplitAsync(RegionCluster cluster, int count, CancellationToken cancellation)
    {
        var all = await ListAsync(cluster, cancellation);
        var open = all.Count(region => region.Goal?.Kind == GoalKind.Split);
        var splits =
            from region in all.Where(one => one.Goal is null).Select(one => one.Report).OfType<ReportedRegion>()
            where region.Keys is not null
            let start = NumberOf(region.Keys?.Start) ?? 0
            let end = NumberOf(region.Keys?.End) ?? 1 << 16
            orderby start - end
            select Decide.For(region, Goal.OfSplit(0, KeyOf((start + end) / 2)), "a benchmark");
        await Task.WhenAll(splits.Take(Math.Min(SplitsMax - open, count - all.Count))
            .Select(split => cluster.Placement.ProposeAsync(split, cancellation).AsTask()));
        return all.Count >= count && open == 0;

        static int? NumberOf(byte[]? key) => key is [var high, var low] ? (high * 256) + low : null;
    }

    private static async Task ChangeAsync(
        RegionCluster cluster, List<KnownRegion> regions, CancellationToken cancellation)
    {
        foreach (var region in regions.Select(one => one.Report).OfType<ReportedRegion>().Take(Changes))
        {
            var goal = Goal.OfLeader(region.Voters.First(voter => voter != region.Leader));
            await cluster.Placement.ProposeAsync(Decide.For(region, goal, "a benchmark"), cancellation);
            await cluster.WaitAsync(async () => await cluster.Placement
                .ReadAsync(new ListDecisions(region.Region, 1), cancellation)
                is [{ EndTime: not null }]);
        }
    }
}
