using System.CommandLine;
using System.Globalization;
using Sampan.Io;

namespace Sampan.Load.Replicas;

/// <summary>Measures how long three stores with a large typed state need for their first read after a start.</summary>
internal static class TypedRestart
{
    /// <summary>Returns the command <c>typed-restart</c>.</summary>
    public static Command Command(Option<int> runs)
    {
        var size = new Option<int>("--size") { Description = "Number of keys.", DefaultValueFactory = _ => 1_000_000 };
        var command = new Command(
            "typed-restart", "Measures the first read of Group<T> after a crash of all stores, and after their stop.")
        {
            runs, size,
        };
        command.SetAction(async (parsed, _) =>
        {
            var (crashes, stops) = await RunAsync(parsed.GetValue(runs), parsed.GetValue(size));
            await Console.Out.WriteLineAsync(
                $"| Start after | Median, s | Longest, s |\n|---|--:|--:|\n{RowOf("An orderly stop", stops)}\n"
                + RowOf("A crash", crashes),
                CancellationToken.None);
        });
        return command;
    }

    private static string RowOf(string name, List<double> seconds) => string.Create(
        CultureInfo.InvariantCulture,
        $"| {name} | {seconds.Order().ElementAt(seconds.Count / 2):F1} | {seconds.Max():F1} |");

    private static async Task<(List<double> Crashes, List<double> Stops)> RunAsync(int runs, int keys)
    {
        var time = new BootTimeProvider();
        var own = new Contender("Sampan", "typed", typeof(TypedRestart).Assembly.Location, HasDefaults: true);
        using var cluster = new NodeCluster(own with { Keys = keys }, time);
        await cluster.AskLeaderAsync("fill");
        List<double> crashes = [], stops = [];
        for (var run = 0; run < runs; run++)
        {
            // Different durations end at different distances from the last snapshot.
            await cluster.AskLeaderAsync(FormattableString.Invariant($"write 1024 {5 + (3 * run)}"));
            crashes.Add(await RestartAsync(isOrderly: false));
            stops.Add(await RestartAsync(isOrderly: true));
        }

        return (crashes, stops);

        async Task<double> RestartAsync(bool isOrderly)
        {
            cluster.Stop(isOrderly);
            var begun = time.GetTimestamp();
            cluster.Start();
            return await cluster.AskLeaderAsync("first") is "done"
                ? time.GetElapsedTime(begun).TotalSeconds
                : throw new InvalidOperationException("The first read has failed.");
        }
    }
}
