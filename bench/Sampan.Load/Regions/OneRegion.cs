using Sampan.Cli.Bench;
using Sampan.Load.Kit;

namespace Sampan.Load.Regions;

/// <summary>Compares puts and gets in one region with those of etcd's API in the same members, alternately.</summary>
internal static class OneRegion
{
    private const int Keys = 100_000;
    private const int ValueBytes = 256;
    private const int WarmingCallers = 256;

    /// <summary>Returns the ratios of the rates.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: true);
        var keys = new KeySet(cluster.Store, 'k', Keys, ValueBytes);
        await keys.FillAsync(run.Cancellation);
        using (var filling = new Cli.Bench.Load(OptionsOf(run, LoadKind.Put, WarmingCallers), run.Time))
        {
            await filling.FillAsync(progress: null, run.Cancellation);
        }

        using var calls = new KvCalls(keys, ValueBytes);
        await calls.ReadAllAsync(WarmingCallers);
        var figures = new List<Figure>();
        foreach (var (kind, name) in ((LoadKind, string)[])[(LoadKind.Put, "put"), (LoadKind.Get, "get")])
        {
            await OfEtcdAsync(kind, WarmingCallers);
            await OfRegionAsync(kind, WarmingCallers);
            foreach (var callers in (int[])[1, 64, 1024])
            {
                var (own, other) = ($"one region: {name}, {callers} callers", $"etcd's API: {name}, {callers} callers");
                var called = $"one region by Kv: {name}, {callers} callers";
                for (var i = 0; i < run.Runs; i++)
                {
                    run.Add(other, await OfEtcdAsync(kind, callers));
                    run.Add(own, await OfRegionAsync(kind, callers));
                    run.Add(called, await cluster.MeasureAsync(
                        callers, kind == LoadKind.Put ? calls.PutAsync : calls.GetAsync, run.WaitAsync(run.Duration)));
                }

                var ratio = run.Ratio(own, other, sample => sample.Rate);
                figures.Add(new Figure($"{own}, compared with etcd's API", ratio, 0.9, "x") { IsMinimum = true });
                ratio = run.Ratio(called, other, sample => sample.Rate);
                figures.Add(new Figure($"{called}, compared with etcd's API", ratio, 0.8, "x") { IsMinimum = true });
            }
        }

        return [.. figures, run.Failures("one region")];

        Task<Sample> OfRegionAsync(LoadKind kind, int callers) => cluster.MeasureAsync(
            callers, kind == LoadKind.Put ? keys.PutAsync : keys.GetAsync, run.WaitAsync(run.Duration));

        async Task<Sample> OfEtcdAsync(LoadKind kind, int callers)
        {
            using var load = new Cli.Bench.Load(OptionsOf(run, kind, callers), run.Time);
            return await Sample.MeasureAsync(run.Time, cluster.ReadCpuSeconds, async () =>
            {
                var report = await load.RunAsync(progress: null, run.Cancellation);
                return (report.Latencies, report.Failed);
            });
        }
    }

    private static LoadOptions OptionsOf(RegionRun run, LoadKind kind, int callers) => new()
    {
        Kind = kind,
        Endpoints = ServerCluster.Endpoints,
        Clients = callers,
        Connections = 8,
        Total = 0,
        Duration = run.Duration,
        Keys = Keys,
        KeyBytes = 16,
        ValueBytes = ValueBytes,
        IsSerializable = false,
        IsFilled = true,
    };
}
