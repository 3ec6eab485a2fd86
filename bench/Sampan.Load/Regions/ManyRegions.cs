using Sampan.Base;
using Sampan.Load.Kit;

namespace Sampan.Load.Regions;

/// <summary>
/// Compares 24 regions with another one of the same cluster, alternately. The workload is RheaKV's: keys and values of
/// 16 bytes, and nine puts for each get. One member leads, as the cluster chooses while it has enough CPU time. The
/// last runs show what it costs that all members lead.
/// </summary>
internal static class ManyRegions
{
    private const int Regions = 24;
    private const int RegionKeys = 5000;
    private const int ValueBytes = 16;

    /// <summary>Returns the ratios of the rates, and the latency.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: true);
        var one = new KeySet(cluster.Store, 'a', Regions * RegionKeys, ValueBytes);
        var many = new KeySet(cluster.Store, 'b', Regions * RegionKeys, ValueBytes);
        byte[][] starts = [.. Enumerable.Range(0, Regions).Select(region => many.KeyOf(region * RegionKeys))];
        await cluster.SplitAsync(starts);
        await cluster.LeadAsync(starts, members: 1);
        foreach (var keys in (KeySet[])[one, many])
        {
            await keys.FillAsync(run.Cancellation);
            await OfAsync(keys, callers: 256);
        }

        var figures = new List<Figure>();
        foreach (var (callers, limit) in ((int, double)[])[(64, 0.7), (1024, 0.9)])
        {
            var (own, other) = ($"24 regions, {callers} callers", $"1 region, {callers} callers");
            for (var i = 0; i < run.Runs; i++)
            {
                run.Add(other, await OfAsync(one, callers));
                run.Add(own, await OfAsync(many, callers));
            }

            var ratio = run.Ratio(own, other, sample => sample.Rate);
            figures.Add(new Figure($"{own}, compared with one", ratio, limit, "x") { IsMinimum = true });
        }

        await cluster.LeadAsync(starts, RegionCluster.Members);
        for (var i = 0; i < run.Runs; i++)
        {
            run.Add("1 region in the next runs, 64 callers", await OfAsync(one, callers: 64));
            run.Add("24 regions with three leaders, 64 callers", await OfAsync(many, callers: 64));
        }

        var latency = run.Median("24 regions, 1024 callers", sample => sample.P999);
        return [.. figures, new("24 regions, 1024 callers: p99.9", latency, 100, "ms"), run.Failures("24 regions")];

        Task<Sample> OfAsync(KeySet keys, int callers) => cluster.MeasureAsync(
            callers, (caller, random) => OperateAsync(keys, caller, random), run.WaitAsync(run.Duration));
    }

    private static ValueTask OperateAsync(KeySet keys, int caller, Prng random) =>
        random.Chance(9, 10) ? keys.PutAsync(caller, random) : keys.GetAsync(caller, random);
}
