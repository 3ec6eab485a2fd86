using System.CommandLine;
using System.Globalization;
using Sampan.Io;

namespace Sampan.Load.Replicas;

/// <summary>Measures writes and linearizable reads of embedded clusters: Sampan and a peer, alternately.</summary>
internal sealed class Replication(int runs, int seconds, string[] callers)
{
    private const string Own = "Sampan";
    private const int DefaultKeys = 100_000;
    private const int KeysCachedPerSecond = 60_000;

    private static readonly TimeSpan _warmUp = TimeSpan.FromSeconds(40), _pause = TimeSpan.FromSeconds(2);

    private readonly BootTimeProvider _time = new();

    /// <summary>How long another application is warmed up.</summary>
    public TimeSpan PeerWarmUp { get; init; }

    /// <summary>Whether reads are measured too.</summary>
    public bool HasReads { get; init; } = true;

    /// <summary>The runs that have no result.</summary>
    public int FailedRuns { get; private set; }

    private IEnumerable<(string Kind, string Count)> Loads =>
        from kind in HasReads ? ["write", "read"] : (string[])["write"]
        from count in callers
        select (kind, count);

    /// <summary>Returns the command <c>replicated</c>.</summary>
    public static Command Command(Option<int> runs, Option<int> seconds, Option<string> clients)
    {
        var only = new Option<string?>("--only") { Description = "Measures only this library." };
        only.AcceptOnlyFromAmong("sampan", "dotnext");
        var defaults = new Option<bool>("--defaults") { Description = "Runs members with default runtime settings." };
        var keys = new Option<bool>("--keys") { Description = "Measures the key-value store, with values of 256 B." };
        var typed = new Option<bool>("--typed") { Description = "Measures Group<T>, with commands as JSON." };
        var size = new Option<int>("--size")
        {
            Description = "Number of keys.",
            DefaultValueFactory = _ => DefaultKeys,
        };
        var other = new Option<FileInfo>("--other")
        {
            Description = "Compares with this Sampan.Load.dll of another build, instead of DotNext.",
        }.AcceptExistingOnly();
        var command = new Command(
            "replicated",
            "Measures three members of Sampan and of DotNext.Net.Cluster that are embedded in a program, alternately.\n"
            + "The callers are in the leader's process; a pair has 108 bytes.")
        {
            runs, seconds, clients, only, defaults, keys, typed, size, other,
        };
        command.SetAction(async (parsed, _) =>
        {
            var system = parsed.GetValue(keys) ? "keys" : parsed.GetValue(typed) ? "typed" : "sampan";
            var own = new Contender(Own, system, typeof(Replication).Assembly.Location, parsed.GetValue(defaults));
            var peer = parsed.GetValue(other) is { } build
                ? own with { Name = "other build", Assembly = build.FullName }
                : own with { Name = "DotNext", System = "dotnext" };
            Contender[] all = (parsed.GetValue(only), own.System, peer.System) switch
            {
                ("dotnext", _, _) => [peer],
                ("sampan", _, _) or (_, "keys", "dotnext") => [own],
                _ => [own, peer],
            };
            var callers = (parsed.GetValue(clients) ?? string.Empty).Split(',');
            var replication = new Replication(parsed.GetValue(runs), parsed.GetValue(seconds), callers);
            var results = await replication.RunAsync([.. all.Select(one => one with { Keys = parsed.GetValue(size) })]);
            var suffix = system is "typed" ? ", typed" : string.Empty;
            if (parsed.GetValue(size) != DefaultKeys)
            {
                suffix += FormattableString.Invariant($", {parsed.GetValue(size):N0} keys");
            }

            var table = ResultTable.Of(results.ConvertAll(one => one with { Workload = one.Workload + suffix }));
            await Console.Out.WriteLineAsync(
                $"{table} {replication.FailedRuns} failed runs are not in the table.", CancellationToken.None);
        });
        return command;
    }

    /// <summary>Warms up each cluster once, and then suspends it while another one is measured.</summary>
    public async Task<List<Measurement>> RunAsync(Contender[] contenders)
    {
        var (clusters, results) = (new List<NodeCluster>(), new List<Measurement>());
        try
        {
            foreach (var contender in contenders)
            {
                clusters.Add(new NodeCluster(contender, _time));
                await clusters[^1].AskLeaderAsync("fill");
                await WarmUpAsync(clusters[^1], contender.System is null ? PeerWarmUp : _warmUp);
                clusters[^1].Signal("STOP");
            }

            for (var turn = 0; turn < runs * clusters.Count; turn++)
            {
                var cluster = clusters[turn % clusters.Count];
                cluster.Signal("CONT");

                // The members can elect another leader after the pause. Its code is not compiled yet, and its caches
                // are empty.
                var readingSeconds = Math.Max(1, contenders[turn % clusters.Count].Keys / KeysCachedPerSecond);
                await Task.Delay(_pause, _time);
                if (HasReads)
                {
                    await cluster.AskLeaderAsync(FormattableString.Invariant($"read 1024 {readingSeconds}"));
                }

                await cluster.AskLeaderAsync("write 256 1");
                await MeasureAsync(cluster, results);
                cluster.Signal("STOP");
            }

            return results;
        }
        finally
        {
            clusters.ForEach(cluster => cluster.Dispose());
        }
    }

    // The printed numbers of calls show whether the rates have stopped rising.
    private async Task WarmUpAsync(NodeCluster cluster, TimeSpan duration)
    {
        for (var begin = _time.GetTimestamp(); _time.GetElapsedTime(begin) < duration;)
        {
            var counts = new List<string>();
            foreach (var (kind, count) in Loads)
            {
                counts.Add((await cluster.AskLeaderAsync($"{kind} {count} 1")).Split(' ')[0]);
            }

            await Console.Error.WriteLineAsync($"{cluster.Name} warms up: {string.Join(' ', counts)}");

            // Under load, the compiler gets only a small share of the processors.
            await Task.Delay(_pause * counts.Count / 4, _time);
        }
    }

    private async Task MeasureAsync(NodeCluster cluster, List<Measurement> results)
    {
        foreach (var (kind, count) in Loads)
        {
            var before = cluster.CpuSeconds;
            var answer = await cluster.AskLeaderAsync(FormattableString.Invariant($"{kind} {count} {seconds}"));
            var cpu = cluster.CpuSeconds - before;
            if (answer is "failed")
            {
                // The member has printed the reason, such as a change of the leader.
                FailedRuns++;
                continue;
            }

            var figures = answer.Split(' ').Select(part => double.Parse(part, CultureInfo.InvariantCulture));
            var one = new Measurement
            {
                Workload = $"{(kind is "read" ? "Read" : "Write")}, "
                    + (count is "1" ? "1 caller" : $"{int.Parse(count, CultureInfo.InvariantCulture):N0} callers"),
                System = cluster.Name,
                Rate = figures.ElementAt(0) / figures.ElementAt(1),
                P50 = figures.ElementAt(2),
                P99 = figures.ElementAt(3),
                CpuMicroseconds = cpu * 1e6 / figures.ElementAt(0),
                Failed = 0,
            };
            results.Add(one);
            await Console.Error.WriteLineAsync(string.Create(
                CultureInfo.InvariantCulture,
                $"{cluster.Name} {one.Workload}: {one.Rate:F0}/s p50 {one.P50:F2} p99 {one.P99:F1} ms, "
                + $"CPU {one.CpuMicroseconds:F2} us"));
        }
    }
}
