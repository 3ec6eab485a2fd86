using System.CommandLine;

namespace Sampan.Load.Replicas;

/// <summary>Compares embedded state with SOFAJRaft, and the key-value store with RheaKV, in one table.</summary>
internal sealed class PeersCommand(int runs, int seconds, int peerWarmUp, FileInfo? otherBuild)
{
    private const string Own = "Sampan", Other = "Other build", JRaft = "SOFAJRaft", Rhea = "RheaKV";
    private const int Keys = 100_000, ManyKeys = 1_000_000;

    private static readonly string[] _callers = ["1", "64", "1024"];

    private readonly List<Measurement> _results = [];
    private int _failedRuns;

    /// <summary>Returns the command <c>peers</c>.</summary>
    public static Command Command(Option<int> runs, Option<int> seconds)
    {
        var other = new Option<FileInfo>("--other")
        {
            Description = "Also measures Group<T> and 100,000 keys with this Sampan.Load.dll of another build.",
        }.AcceptExistingOnly();
        var warmUp = new Option<int>("--peer-warm-up")
        {
            Description = "Seconds of load before a peer is measured.",
            DefaultValueFactory = _ => 150,
        };
        var command = new Command(
            "peers",
            "Measures three embedded members of Sampan, SOFAJRaft and RheaKV, alternately. The peers are the\n"
            + "applications sofajraft-node and rheakv-node from the PATH, which follow NodeProcess.cs.")
        {
            runs, seconds, other, warmUp,
        };
        command.SetAction(async (parsed, _) =>
        {
            var peers = new PeersCommand(
                parsed.GetValue(runs), parsed.GetValue(seconds), parsed.GetValue(warmUp), parsed.GetValue(other));
            await Console.Out.WriteLineAsync(await peers.MeasureAsync(), CancellationToken.None);
        });
        return command;
    }

    private static Contender ThisBuild(string name, string system) =>
        new(name, system, typeof(PeersCommand).Assembly.Location, HasDefaults: true);

    private static Contender[] FindPeer(string name)
    {
        var program = $"{name.ToLowerInvariant()}-node";
        if (Programs.Find(program) is { } path)
        {
            return [new Contender(name, System: null, path, HasDefaults: false)];
        }

        Console.Error.WriteLine($"{program} is not in the PATH, so {name} is not measured.");
        return [];
    }

    private Contender[] FindOtherBuild(string system) =>
        otherBuild is null ? [] : [new Contender(Other, system, otherBuild.FullName, HasDefaults: true)];

    private async Task<string> MeasureAsync()
    {
        // SOFAJRaft always gets bytes, so the same runs are the reference for both kinds of commands.
        const string OwnBytes = "Sampan with bytes";
        Contender[] own = [ThisBuild(OwnBytes, "sampan"), ThisBuild(Own, "typed"), .. FindOtherBuild("typed")];
        var state = await RunAsync([.. own, .. FindPeer(JRaft)], Keys);
        var ofBytes = state.Where(one => one.System is OwnBytes or JRaft)
            .Select(one => one.System is OwnBytes ? one with { System = Own } : one);
        Add(ofBytes, "Write of bytes", "Read of bytes");
        Add(state.Where(one => one.System is not OwnBytes), "Typed write", "Typed read");

        Contender[] stores = [ThisBuild(Own, "keys"), .. FindPeer(Rhea)];
        Add(await RunAsync([.. stores, .. FindOtherBuild("keys")], Keys), "Put", "Get");
        Add(await RunAsync(stores, ManyKeys), "Put to 1,000,000 keys", "Get");
        return $"{ResultTable.Of(_results)} {_failedRuns} failed runs are not in the table.";
    }

    private async Task<List<Measurement>> RunAsync(Contender[] contenders, int keys)
    {
        var replication = new Replication(runs, seconds, keys == Keys ? _callers : _callers[^1..])
        {
            PeerWarmUp = TimeSpan.FromSeconds(peerWarmUp),
            HasReads = keys == Keys,
        };
        var results = await replication.RunAsync([.. contenders.Select(one => one with { Keys = keys })]);
        _failedRuns += replication.FailedRuns;
        return results;
    }

    private void Add(IEnumerable<Measurement> results, string write, string read) =>
        _results.AddRange(results.Select(one => one with
        {
            Workload = one.Workload.Replace("Write,", $"{write},", StringComparison.Ordinal)
                .Replace("Read,", $"{read},", StringComparison.Ordinal),
        }));
}
