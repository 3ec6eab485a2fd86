using Npgsql;
using Sampan.Load.Kit;
using Sampan.Load.Regions;

namespace Sampan.Load.Shards;

/// <summary>
/// Kills server b, and counts the writes to a. Each caller alternates between both at a fixed rate, so a request that
/// waits for b costs writes to a, and the CPU time that b no longer needs cannot raise the rate above that.
/// </summary>
internal static class ServerLoss
{
    private const int Callers = 20, Runs = 3;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan _period = TimeSpan.FromSeconds(4);

    /// <summary>Compares the period that begins with the kill with the one before.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(ShardSystem system)
    {
        var ratios = new List<double>();
        for (var run = 0; run < Runs; run++)
        {
            await CountAsync(system);
            var before = await CountAsync(system);
            var counting = CountAsync(system);
            system.Servers[1].Kill();
            var after = await counting;
            system.Servers[1].Restart();
            ratios.Add(100 * after[0] / before[0]);
            await ShardSystem.SayAsync(
                $"writes a second to a and b: {before[0]:F0} and {before[1]:F0}, then {after[0]:F0} and {after[1]:F0}");
        }

        return
        [
            new Figure("rate of a server while the other is killed", RegionRun.Median(ratios), 95, "%")
            {
                IsMinimum = true,
            },
        ];
    }

    // Returns the successful writes a second of each server. A caller that is late omits requests.
    private static async Task<double[]> CountAsync(ShardSystem system)
    {
        var (shop, begin) = (system.Shop, system.Time.GetTimestamp());
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(CallAsync));
        return [.. Enumerable.Range(0, 2).Select(shard => counts.Sum(one => one[shard]) / _period.TotalSeconds)];

        async Task<int[]> CallAsync(int caller)
        {
            var done = new int[2];
            using var timer = new PeriodicTimer(_interval, system.Time);
            for (var shard = caller % 2; await timer.WaitForNextTickAsync(system.Cancellation)
                && system.Time.GetElapsedTime(begin) < _period; shard = 1 - shard)
            {
                try
                {
                    await system.ExecuteAsync(
                        shop.OpenConnectionAsync(system.Users[shard], system.Cancellation),
                        ShardSystem.Write,
                        caller + 1);
                    done[shard]++;
                }
                catch (NpgsqlException)
                {
                    // It is not counted.
                }
            }

            return done;
        }
    }
}
