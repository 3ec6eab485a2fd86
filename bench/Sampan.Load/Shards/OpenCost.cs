using Npgsql;
using Sampan.Load.Kit;
using Sampan.Load.Regions;

namespace Sampan.Load.Shards;

/// <summary>
/// Compares <see cref="ShardedDataSource"/> with an array of Npgsql's data sources for the same databases. Each
/// operation opens a connection and runs one statement. The rounds are short, because the speed of a machine varies.
/// </summary>
internal static class OpenCost
{
    private const int Callers = 8, WarmPairs = 25, Pairs = 100;

    private static readonly TimeSpan _round = TimeSpan.FromMilliseconds(150);

    /// <summary>Measures reads and writes.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(ShardSystem system)
    {
        using var a = NpgsqlDataSource.Create($"{system.Servers[0].ConnectionString};Database={ShardSystem.Map}_000");
        using var b = NpgsqlDataSource.Create($"{system.Servers[1].ConnectionString};Database={ShardSystem.Map}_001");
        var (shop, sources) = (system.Shop, new[] { a, b });
        Func<int, ValueTask<NpgsqlConnection>>[] opens =
        [
            shard => shop.OpenConnectionAsync(system.Users[shard], system.Cancellation),
            shard => sources[shard].OpenConnectionAsync(system.Cancellation),
        ];
        var figures = new List<Figure>();
        foreach (var (name, sql) in new[] { ("reads", ShardSystem.Read), ("writes", ShardSystem.Write) })
        {
            var pairs = new List<Round[]>();
            for (var pair = 0; pair < WarmPairs + Pairs; pair++)
            {
                pairs.Add(new Round[2]);
                foreach (var kind in new[] { pair % 2, 1 - (pair % 2) })
                {
                    pairs[^1][kind] = await RunAsync(system, opens[kind], sql);
                }
            }

            pairs.RemoveRange(0, WarmPairs);
            double[] ratios = [.. pairs.Select(pair => 100 * pair[0].Rate / pair[1].Rate).Order()];
            await ShardSystem.SayAsync(
                $"{name}: {Rate(0):N0}/s with {Cpu(0):F1} µs of the program's CPU time; Npgsql alone {Rate(1):N0}/s");
            await ShardSystem.SayAsync(
                $"  with {Cpu(1):F1} µs. Half of the pairs: {ratios[Pairs / 4]:F1} to {ratios[Pairs * 3 / 4]:F1} %");
            var percent = RegionRun.Median(ratios);
            figures.Add(new Figure($"{name}, compared with Npgsql alone", percent, 98, "%") { IsMinimum = true });

            double Rate(int kind) => RegionRun.Median(pairs.Select(pair => pair[kind].Rate));
            double Cpu(int kind) => RegionRun.Median(pairs.Select(pair => pair[kind].CpuMicroseconds));
        }

        return figures;
    }

    private static async Task<Round> RunAsync(
        ShardSystem system, Func<int, ValueTask<NpgsqlConnection>> open, string sql)
    {
        var (begin, cpu) = (system.Time.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var count = (await Task.WhenAll(Enumerable.Range(0, Callers).Select(CallAsync))).Sum();
        return new Round(
            count / system.Time.GetElapsedTime(begin).TotalSeconds,
            (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / count);

        async Task<int> CallAsync(int caller)
        {
            var done = 0;
            for (; system.Time.GetElapsedTime(begin) < _round; done++)
            {
                var account = 1 + (((done * Callers) + caller) % ShardSystem.Accounts);
                await system.ExecuteAsync(open(caller % 2), sql, account);
            }

            return done;
        }
    }

    private readonly record struct Round(double Rate, double CpuMicroseconds);
}
