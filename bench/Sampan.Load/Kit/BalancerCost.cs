using System.Globalization;
using Sampan.Io;

namespace Sampan.Load.Kit;

/// <summary>
/// Measures what the balancer costs while all instances are healthy. Short rounds with and without it alternate, so
/// that other load on the machine affects both alike.
/// </summary>
internal static class BalancerCost
{
    private const int Callers = 32, WarmUpPairs = 30, Pairs = 200;

    private static readonly TimeSpan _round = TimeSpan.FromMilliseconds(250);
    private static readonly BootTimeProvider _time = new();

    /// <summary>Prints the medians of both callers, and returns the median loss of rate in a pair of rounds.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation)
    {
        using var cluster = new ServerCluster(Programs.Sampan, members: 1);
        await cluster.StartAsync(cancellation);
        using var service = new CalledService("healthy");
        await service.StartAsync(cancellation);
        HttpClient[] clients = [service.CreateCaller(CalledService.Plain), service.CreateCaller(CalledService.Kit)];
        var pairs = new List<Round[]>();
        for (var number = -WarmUpPairs; number < Pairs; number++)
        {
            // Each caller is the first one in half of the pairs.
            var pair = new Round[2];
            var first = number & 1;
            pair[first] = await RunAsync(clients[first], cancellation);
            pair[1 - first] = await RunAsync(clients[1 - first], cancellation);
            pairs.Add(pair);
        }

        await Console.Out.WriteLineAsync(
            "| Caller | Requests/s | CPU time of the caller per request |\n|---|--:|--:|", cancellation);
        foreach (var (index, name) in new[] { (0, "Plain .NET discovery"), (1, "Sampan") })
        {
            await Console.Out.WriteLineAsync(
                string.Create(
                CultureInfo.InvariantCulture,
                $"| {name} | {Median(pair => pair[index].Rate):#,0} | {Median(pair => pair[index].CpuTime):0.0} µs |"),
                cancellation);
        }

        var added = Median(pair => 100 * ((pair[1].CpuTime / pair[0].CpuTime) - 1));
        var gained = Median(pair => 100 * ((pair[1].Rate / pair[0].Rate) - 1));
        await Console.Out.WriteLineAsync(
            string.Create(
            CultureInfo.InvariantCulture,
            $"| Difference within a pair | {gained:+0.0;-0.0} % | {added:+0.0;-0.0} % |"),
            cancellation);
        return [new Figure("rate lost by the balancer", -gained, 5, "%")];

        double Median(Func<Round[], double> value) =>
            pairs.Skip(WarmUpPairs).Select(value).Order().ElementAt(Pairs / 2);
    }

    private static async Task<Round> RunAsync(HttpClient client, CancellationToken cancellation)
    {
        var begun = _time.GetTimestamp();
        var cpuBefore = Environment.CpuUsage.TotalTime;
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            var count = 0;
            for (; _time.GetElapsedTime(begun) < _round; count++)
            {
                using var response = await client.PostAsync(new Uri("/", UriKind.Relative), null, cancellation);
                response.EnsureSuccessStatusCode();
            }

            return count;
        }));
        var requests = Math.Max(counts.Sum(), 1);
        var cpuTime = Environment.CpuUsage.TotalTime - cpuBefore;
        return new Round(requests / _time.GetElapsedTime(begun).TotalSeconds, cpuTime.TotalMicroseconds / requests);
    }

    // Requests per second, and microseconds per request.
    private readonly record struct Round(double Rate, double CpuTime);
}
