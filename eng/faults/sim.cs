#:project ../../src/testing/Sampan.Simulation/Sampan.Simulation.csproj
#:project ../../tests/Sampan.Simulation.Workloads/Sampan.Simulation.Workloads.csproj
#:project ../../src/engine/Sampan.Base/Sampan.Base.csproj
#:property PublishAot=false
#:property ConcurrentGarbageCollection=false

// Runs seeds of the simulation. `eng/sim --help` describes the options. The exit code is 1 if a seed failed. Prints the
// failure, the number of faults of each kind, and the kinds that never happened.

using System.Diagnostics;
using System.Globalization;
using Sampan.Simulation;
using Sampan.Simulation.Faults;

var seed = (ulong)Read("--seed", 1);
var total = Read("--total-events", long.MaxValue);
var count = Read("--count", total == long.MaxValue ? 1 : long.MaxValue);
var jobs = (int)Read("--jobs", 1);
var isQuiet = count > 20;
var goesOn = args.Contains("--go-on");
var everything = new object();
var faults = new SortedDictionary<FaultKind, long>();
var transactions = new SortedDictionary<string, long>(StringComparer.Ordinal);
var (begun, done, failed, unjudged, events, moves) = (0L, 0L, 0L, 0L, 0L, 0L);
var watch = Stopwatch.StartNew();
var lastStatus = TimeSpan.Zero;

// Each run uses one thread, and runs share no data.
var threads = Enumerable.Range(0, jobs).Select(_ => new Thread(Work)).ToList();
threads.ForEach(thread => thread.Start());
threads.ForEach(thread => thread.Join());

if (faults.Count > 0)
{
    var never = Enum.GetValues<FaultKind>().Where(kind => !faults.ContainsKey(kind)).ToArray();
    Console.WriteLine("\nfaults: " + string.Join(", ", faults.Select(pair => $"{pair.Key} {pair.Value}")));
    Console.WriteLine(never.Length == 0 ? "every kind of fault happened" : "never: " + string.Join(", ", never));
}

if (transactions.Count > 0)
{
    Console.WriteLine("transactions: " + string.Join(", ", transactions.Select(pair => $"{pair.Key} {pair.Value}")));
}

Console.WriteLine(Status());
return failed == 0 ? 0 : 1;

void Work()
{
    while (Interlocked.Increment(ref begun) is var next && next <= count && Volatile.Read(ref events) < total
        && (goesOn || Volatile.Read(ref failed) == 0))
    {
        var one = seed + (ulong)next - 1;
        try
        {
            var report = ClusterSimulation.Run(Options(one));
            lock (everything)
            {
                Take(report);
            }
        }
        catch (SimulationFailedException exception)
        {
            lock (everything)
            {
                PrintFailure(one, exception);
            }
        }
    }
}

void Take(SimulationReport report)
{
    done++;
    events += report.Events;
    moves += report.Moves;
    if (!report.IsJudged)
    {
        (failed, unjudged) = (failed + 1, unjudged + 1);
        Console.WriteLine($"seed {report.Seed}: its history was too long to check");
    }

    foreach (var (kind, times) in report.Faults)
    {
        faults[kind] = faults.GetValueOrDefault(kind) + times;
    }

    foreach (var (kind, times) in report.Transactions)
    {
        transactions[kind] = transactions.GetValueOrDefault(kind) + times;
    }

    if (!isQuiet)
    {
        Console.WriteLine(
            $"seed {report.Seed}: {report.Shape}; {report.Events} events in {report.Elapsed.TotalSeconds:F1} simulated "
            + $"seconds; {report.Writes} writes, {report.Reads} reads, {report.Failures} refused or lost, "
            + $"{report.Crashes} crashes{(report.Moves > 0 ? $", {report.Moves} moves" : "")}; hash {report.Hash:x16}");
    }
    else if (watch.Elapsed - lastStatus > TimeSpan.FromSeconds(10))
    {
        lastStatus = watch.Elapsed;
        Console.Error.WriteLine($"{watch.Elapsed:hh\\:mm\\:ss} {Status()}");
    }
}

void PrintFailure(ulong one, SimulationFailedException exception)
{
    done++;
    failed++;
    Console.Write(args.Contains("--trace") ? exception.Trace : goesOn ? string.Empty : exception.LastEvents);
    Console.WriteLine(exception.Message.Replace("eng/sim ", Program(), StringComparison.Ordinal));
    if (exception.HistoryPage.Length > 0)
    {
        var page = Path.GetFullPath(Path.Combine("artifacts", $"history-{one}.html"));
        Directory.CreateDirectory(Path.GetDirectoryName(page)!);
        File.WriteAllText(page, exception.HistoryPage);
        Console.WriteLine($"calls of the clients: {page}");
    }
}

string Status() =>
    $"{done}{(count == long.MaxValue ? "" : $" of {count}")} seeds, {failed} failed, "
    + $"{unjudged} histories too long to check, {events} events, {moves} moves, "
    + $"{events / watch.Elapsed.TotalSeconds:F0} events/s";

SimulationOptions Options(ulong one) => NamedWorkload.Choose(Text("--workload"), new()
{
    Seed = one,
    Events = Read("--events", 5000),
    Stores = Number("--stores"),
    Voters = Number("--voters"),
    Learners = Number("--learners"),
    Groups = Number("--groups"),
    Clients = Number("--clients"),
    HasFaults = !args.Contains("--calm"),
    ElectionTimeout = TimeSpan.FromMilliseconds(Read("--timeout", 300)),
});

// A build with seeded bugs (eng/faults/seeded-bugs.cs) replays its own seeds.
static string Program() => Environment.GetEnvironmentVariable("SAMPAN_SEEDED_BUG") is { } bug
    ? $"SAMPAN_SEEDED_BUG={bug} dotnet {Environment.GetCommandLineArgs()[0]} "
    : "eng/sim ";

string? Text(string name)
{
    var at = Array.IndexOf(args, name);
    return at < 0 || at + 1 == args.Length ? null : args[at + 1];
}

int? Number(string name) =>
    Text(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

long Read(string name, long otherwise) =>
    Text(name) is { } text ? long.Parse(text, CultureInfo.InvariantCulture) : otherwise;
