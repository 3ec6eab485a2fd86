using Sampan.Base;
using Sampan.Load.Kit;
using Sampan.Placement.State;

namespace Sampan.Load.Regions;

/// <summary>Splits a region of 128 MiB in halves, while 64 callers put random keys as fast as they can.</summary>
internal static class RegionSplit
{
    private const int Mebibytes = 128;
    private const int Callers = 64;

    /// <summary>Returns the time from the request to the end, and how the latency changes.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        var times = new List<double>();
        var wrong = 0L;
        for (var i = 0; i < run.Runs; i++)
        {
            using var cluster = await RegionCluster.StartAsync(run, isPaused: true);
            var keys = KeySet.OfSize(cluster.Store, Mebibytes);
            await keys.FillAsync(run.Cancellation);
            await WriteAsync(run.WaitAsync(run.Duration / 2));

            // After a shorter time, RocksDB would compact all loaded data for the first time during the split.
            run.Add("split, before", await WriteAsync(run.WaitAsync(run.Duration * 7)));
            var begin = run.Time.GetTimestamp();
            var split = cluster.ChangeAsync(keys.KeyOf(0), Goal.OfSplit(0));
            run.Add("split", await WriteAsync(split));
            times.Add(run.Time.GetElapsedTime(begin).TotalSeconds);
            await cluster.ShowDecisionsAsync();
            var regions = await cluster.ReadRegionsAsync();
            var kept = Enumerable.Range(0, keys.Count)
                .Count(key => regions[0].Keys?.Range.Contains(keys.KeyOf(key)) == true);
            run.Note($"split: {times[^1]:F1} s, {100 - (100.0 * kept / keys.Count):F0} % of the keys moved");
            wrong += await keys.CountWrongAsync(cluster.Store, run.Cancellation);

            Task<Sample> WriteAsync(Task end) => cluster.MeasureAsync(Callers, PutAsync, end);

            ValueTask PutAsync(int caller, Prng random) =>
                keys.PutOwnAsync(caller, Callers, isConditional: false, random);
        }

        return
        [
            new("split of 128 MiB under 64 writers", RegionRun.Median(times), 5, "s"),
            new("split: p99, compared with before", run.Ratio("split", "split, before", one => one.P99), 2, "x"),
            new("split: wrong keys at the end", wrong, 0, string.Empty),
            run.Failures("split"),
        ];
    }
}
