using System.Globalization;
using Sampan.Io;

namespace Sampan.Load.Kit;

/// <summary>
/// Measures how many requests succeed while one or two of three instances are sick. All kinds of callers run at the
/// same time, and send POST requests at a fixed rate, whether or not earlier ones have been answered.
/// </summary>
internal static class BalancerFaults
{
    private const int RequestsPerSecond = 50;
    private const string Dead = "dead", Frozen = "frozen", Slow = "slow", Failing = "status 500";
    private const string FailingFast = "status 500 at once, while the others need 1.5 s";

    private static readonly string[] _callers = [CalledService.Kit, CalledService.Plain, CalledService.Aspire];
    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _settling = TimeSpan.FromSeconds(5);

    // It includes trial calls, and the expiry of the records.
    private static readonly TimeSpan _measured = TimeSpan.FromSeconds(20);
    private static readonly BootTimeProvider _time = new();

    /// <summary>Prints a table of all callers, and returns the figures of Sampan.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation)
    {
        using var cluster = new ServerCluster(Programs.Sampan, members: 1);
        await cluster.StartAsync(cancellation);
        await Console.Out.WriteLineAsync(
            "| Sick instances | Sampan, % | Plain .NET, % | Aspire, % |\n|---|--:|--:|--:|",
            cancellation);
        var figures = new List<Figure>();
        foreach (var fault in new[] { Dead, Frozen, Slow, Failing, FailingFast })
        {
            for (var sick = 1; sick <= 2; sick++)
            {
                var shares = await RunAsync($"called-{figures.Count}", fault, sick, cancellation);
                var cells = shares.Select(share => share.ToString("0.0", CultureInfo.InvariantCulture));
                await Console.Out.WriteLineAsync($"| {sick}, {fault} | {string.Join(" | ", cells)} |", cancellation);
                figures.Add(new($"successful requests: {sick}, {fault}", shares[0], 99, "%") { IsMinimum = true });
            }
        }

        return figures;
    }

    private static async Task<double[]> RunAsync(string name, string fault, int sick, CancellationToken cancellation)
    {
        using var service = new CalledService(name);
        await service.StartAsync(cancellation);
        var clients = Array.ConvertAll(_callers, service.CreateCaller);
        Array.ForEach(clients, client => client.Timeout = _timeLimit);
        foreach (var instance in service.Instances)
        {
            await instance.WriteAsync(fault is FailingFast ? "200 1500" : "200 0");
        }

        await Task.WhenAll(clients.Select(client => SendAsync(client, TimeSpan.Zero, _settling, cancellation)));
        var faults = service.Instances.Take(sick).Select(one => CauseAsync(one, fault, cancellation)).ToList();
        var shares = await Task.WhenAll(clients.Select(one => SendAsync(one, _settling, _measured, cancellation)));
        await Task.WhenAll(faults);
        return shares;
    }

    private static Task CauseAsync(LoadProcess instance, string fault, CancellationToken cancellation)
    {
        switch (fault)
        {
            case Dead:
                instance.Kill();
                return Task.CompletedTask;
            case Frozen:
                return instance.PauseAsync(_settling + _measured + _timeLimit, cancellation);
            default:
                return instance.WriteAsync(fault is Slow ? "200 8000" : "500 0");
        }
    }

    // Returns the percentage of the measured requests that succeed.
    private static async Task<double> SendAsync(
        HttpClient client, TimeSpan ignored, TimeSpan measured, CancellationToken cancellation)
    {
        var count = (int)((ignored + measured).TotalSeconds * RequestsPerSecond);
        var results = await Task.WhenAll(Enumerable.Range(0, count).Select(async number =>
        {
            await Task.Delay(TimeSpan.FromSeconds((double)number / RequestsPerSecond), _time, cancellation);
            var request = client.PostAsync(new Uri("/", UriKind.Relative), content: null, cancellation);
            await ((Task)request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            using var response = request.IsCompletedSuccessfully ? await request : null;
            return response?.IsSuccessStatusCode == true;
        }));
        return results.Skip((int)(ignored.TotalSeconds * RequestsPerSecond)).Average(isGood => isGood ? 100.0 : 0);
    }
}
