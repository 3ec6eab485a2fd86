using Sampan.Linearizability;
using Sampan.Linearizability.Models;
using Sampan.Linearizability.Transactions;

namespace Sampan.Simulation.Regions;

/// <summary>
/// What clients of the key-value store saw, whichever region answered. At the end, an order of all calls must explain
/// it (I-24).
/// </summary>
internal sealed class RegionHistory
{
    private static readonly CheckOptions _bounds = new() { StepsMax = 20_000_000 };

    private readonly HashSet<long> _sums = [];
    private int _unknownSums;
    private int _processes;

    /// <summary>The calls to keys with one value; null for an absent one.</summary>
    public History<RegisterInput<string>, RegisterOutput<string>> Registers { get; } = new();

    /// <summary>The writes that append to lists, and the reads of them.</summary>
    public History<Transaction, Transaction> Lists { get; } = new();

    /// <summary>Begins a sequence of calls, one after the other.</summary>
    public int NextProcess() => ++_processes;

    /// <summary>A client added 1 to the counter, and got the sum.</summary>
    public void Counted(long sum)
    {
        if (!_sums.Add(sum))
        {
            throw new SimulationFailedException($"the counter had the value {sum} twice (I-17)");
        }
    }

    /// <summary>An addition has no answer.</summary>
    public void MayHaveCounted() => _unknownSums++;

    /// <summary>Compares the counter with all additions, when none can arrive anymore.</summary>
    public void CheckCounter(long value)
    {
        if (value < _sums.Count || value > _sums.Count + _unknownSums || _sums.Any(sum => sum > value))
        {
            throw new SimulationFailedException(
                $"the counter is {value} after {_sums.Count} additions and {_unknownSums} without an answer (I-17)");
        }
    }

    /// <summary>Throws if no order explains the answers. Returns false if the search reached its limits.</summary>
    public bool Check()
    {
        var result = LinearizabilityChecker.Check(new RegisterModel<string>(), Registers, _bounds);
        if (result.Failure is { } failure)
        {
            throw new SimulationFailedException(
                $"no order of the calls to the key {failure.Key} explains the answers; the first without a place is "
                + $"{(failure.Unplaced is { } unplaced ? Registers[unplaced] : null)} (I-24)");
        }

        var lists = ListAppendChecker.Check(Lists);
        return lists.OutcomeAt(ConsistencyLevel.StrictSerializable) switch
        {
            ConsistencyResult.Violated => throw new SimulationFailedException(
                $"the lists contradict each other: {lists.Anomalies[0]} (I-105)"),
            ConsistencyResult.Holds => result.Outcome == CheckOutcome.Linearizable,
            _ => false,
        };
    }
}
