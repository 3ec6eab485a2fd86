using System.Collections.ObjectModel;
using Sampan.Simulation.Faults;

namespace Sampan.Simulation;

/// <summary>Result of a successful simulation.</summary>
public sealed record SimulationReport
{
    /// <summary>The seed.</summary>
    public required ulong Seed { get; init; }

    /// <summary>A hash of all events. Two runs of a seed have the same one.</summary>
    public required ulong Hash { get; init; }

    /// <summary>Events in all.</summary>
    public required long Events { get; init; }

    /// <summary>Simulated time.</summary>
    public required TimeSpan Elapsed { get; init; }

    /// <summary>Whether the linearizability check finished within its limits.</summary>
    public required bool IsJudged { get; init; }

    /// <summary>The properties of the cluster.</summary>
    public required string Shape { get; init; }

    /// <summary>The faults that occurred, and their numbers.</summary>
    public required IReadOnlyDictionary<FaultKind, long> Faults { get; init; }

    /// <summary>Writes that were acknowledged.</summary>
    public required int Writes { get; init; }

    /// <summary>Reads that were answered.</summary>
    public required int Reads { get; init; }

    /// <summary>Requests that failed in an allowed way.</summary>
    public required int Failures { get; init; }

    /// <summary>Chunks that moved to another region.</summary>
    public int Moves { get; init; }

    /// <summary>The number of backups of regions that were checked.</summary>
    public int Backups { get; init; }

    /// <summary>The number of keys of regions that a client saw expire.</summary>
    public int Expiries { get; init; }

    /// <summary>What happened to writes across regions, such as <c>AbortedByMember</c>, and how often.</summary>
    public IReadOnlyDictionary<string, long> Transactions { get; init; } = ReadOnlyDictionary<string, long>.Empty;

    /// <summary>Acknowledged batches of idempotent producers, or generations of the consumer group.</summary>
    internal int QueueSuccesses { get; init; }

    /// <summary>The rare situations that occurred.</summary>
    internal IReadOnlyCollection<RareSituation> Situations { get; init; } = [];

    /// <summary>Crashes of stores.</summary>
    public required int Crashes { get; init; }
}
