using System.Collections.Concurrent;
using System.Globalization;
using Sampan.Simulation.Transactions;
using Xunit.Abstractions;

namespace Sampan.Simulation.Tests;

/// <summary>Runs each workload from the seed in <c>SAMPAN_SEED</c>, which is another number each night.</summary>
[Trait("Level", "Nightly")]
[Trait("Part", "seeds")]
public sealed class NewSeedTests(ITestOutputHelper output)
{
    private const int FailuresMax = 10;

    [Theory]
    [MemberData(nameof(SeedTests.Workloads), MemberType = typeof(SeedTests))]
    public void New_seeds_keep_every_promise(string name)
    {
        var workload = Enum.Parse<SimulatedWorkload>(name);
        var first = Environment.GetEnvironmentVariable("SAMPAN_SEED") is { Length: > 0 } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : 1;
        var (seeds, events) = SizeOf(workload);
        var (reports, failures) = (new ConcurrentQueue<SimulationReport>(), new ConcurrentQueue<string>());
        Parallel.For(0, seeds, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, index =>
        {
            var options = new SimulationOptions { Seed = first + (ulong)index, Events = events, Workload = workload };
            if (failures.Count < FailuresMax
                && Record.Exception(() => reports.Enqueue(CheckedRun.Of(options))) is { } failure)
            {
                failures.Enqueue(failure.Message);
            }
        });

        output.WriteLine($"{reports.Count} seeds from {first} passed, with {reports.Sum(one => one.Events)} events");
        foreach (var situation in Enum.GetValues<RareSituation>())
        {
            var reached = reports.Where(one => one.Situations.Contains(situation)).Select(one => one.Seed).ToArray();
            if (reached.Length > 0)
            {
                output.WriteLine($"{reached.Length} seeds have reached {situation}, such as {reached.Min()}");
            }
        }

        Assert.True(failures.IsEmpty, string.Join("\n\n", failures));
        Assert.Contains(reports, report => report is { Writes: > 0, Crashes: > 0 } && workload switch
        {
            SimulatedWorkload.Regions => report is { Moves: > 0, Backups: > 0, Expiries: > 0 },
            SimulatedWorkload.Queue or SimulatedWorkload.ConsumerGroups => report.QueueSuccesses > 0,
            SimulatedWorkload.Transactions => report.Transactions.ContainsKey(nameof(TransactionEvent.RefusedByFence)),
            _ => true,
        });
    }

    // Each workload gets about three minutes of CPU time.
    private static (int Seeds, int Events) SizeOf(SimulatedWorkload workload) => workload switch
    {
        SimulatedWorkload.Registers => (1_400, 10_000),
        SimulatedWorkload.Leases => (450, 10_000),
        SimulatedWorkload.Alarms => (280, 10_000),
        SimulatedWorkload.Regions => (400, 20_000),
        SimulatedWorkload.Queue => (350, 20_000),
        SimulatedWorkload.ConsumerGroups => (500, 20_000),
        SimulatedWorkload.Transactions => (250, 40_000),
        _ => (750, 10_000),
    };
}
