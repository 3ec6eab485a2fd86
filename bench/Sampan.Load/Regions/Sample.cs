using Grpc.Core;
using Sampan.Base;
using Sampan.Cli.Bench;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Load.Regions;

/// <summary>One measurement of a workload.</summary>
/// <param name="Rate">Operations per second.</param>
/// <param name="P50">The median latency in milliseconds.</param>
/// <param name="P99">The 99th percentile.</param>
/// <param name="P999">The 99.9th percentile.</param>
/// <param name="ServerCpu">The CPU time of all members for an operation, in microseconds.</param>
/// <param name="LoadCpu">That of this process.</param>
/// <param name="Failed">The number of operations that failed or had a wrong result.</param>
internal sealed record Sample(
    double Rate, double P50, double P99, double P999, double ServerCpu, double LoadCpu, long Failed)
{
    private const int ShownFailuresMax = 5;

    /// <summary>
    /// Measures callers that each repeat an operation until a task completes. The operation gets the number of its
    /// caller, and throws an <see cref="InvalidDataException"/> for a wrong result.
    /// </summary>
    public static Task<Sample> MeasureAsync(
        TimeProvider time, Func<double> serverSeconds, int callers, Func<int, Prng, ValueTask> operate, Task end) =>
        MeasureAsync(time, serverSeconds, async () =>
        {
            var failed = 0L;
            var seeds = new Prng((ulong)time.GetTimestamp());
            var all = new LatencyHistogram();
            var each = await Task.WhenAll(
                Enumerable.Range(0, callers).Select(caller => CallAsync(caller, seeds.Fork())));
            Array.ForEach(each, all.Add);
            await end;
            return (all, failed);

            async Task<LatencyHistogram> CallAsync(int caller, Prng random)
            {
                await Task.Yield();
                var latencies = new LatencyHistogram();
                while (!end.IsCompleted)
                {
                    var begin = time.GetTimestamp();
                    try
                    {
                        await operate(caller, random);
                        latencies.Add((long)time.GetElapsedTime(begin).TotalMicroseconds);
                    }
                    catch (Exception failure) when (failure is RaftException or RpcException or InvalidDataException)
                    {
                        if (Interlocked.Increment(ref failed) <= ShownFailuresMax)
                        {
                            await Console.Error.WriteLineAsync($"failed: {failure.Message}");
                        }

                        await Task.Delay(TimeSpan.FromMilliseconds(10), time);
                    }
                }

                return latencies;
            }
        });

    /// <summary>Measures a load that has its own callers.</summary>
    public static async Task<Sample> MeasureAsync(
        TimeProvider time, Func<double> serverSeconds, Func<Task<(LatencyHistogram Latencies, long Failed)>> run)
    {
        var (begin, servers, own) = (time.GetTimestamp(), serverSeconds(), Environment.CpuUsage.TotalTime);
        var (latencies, failed) = await run();
        var count = Math.Max(1, latencies.Count);
        return new Sample(
            latencies.Count / time.GetElapsedTime(begin).TotalSeconds,
            latencies.Quantile(0.5),
            latencies.Quantile(0.99),
            latencies.Quantile(0.999),
            (serverSeconds() - servers) * 1e6 / count,
            (Environment.CpuUsage.TotalTime - own).TotalMicroseconds / count,
            failed);
    }
}
