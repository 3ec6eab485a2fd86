using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft;

/// <summary>What a store needs from outside. The simulator replaces all of these and nothing else.</summary>
internal sealed record StoreDependencies
{
    /// <summary>The log after its recovery.</summary>
    public required ILogStorage Log { get; init; }

    /// <summary>The space of the log.</summary>
    public required ILogSpace LogSpace { get; init; }

    /// <summary>The state that the log contained.</summary>
    public required RecoveredStore Recovered { get; init; }

    /// <summary>The snapshots.</summary>
    public required ISnapshotStorage Snapshots { get; init; }

    /// <summary>The connections to other stores.</summary>
    public required ITransport Transport { get; init; }

    /// <summary>Creates state machines.</summary>
    public required IStateMachineFactory Machines { get; init; }

    /// <summary>Runs the workers.</summary>
    public required IWorkerRunner Runner { get; init; }

    /// <summary>Completes the requests of callers.</summary>
    public required ICompletionQueue Completions { get; init; }

    /// <summary>Runs the reads of views that wait for the disk; null if <see cref="Completions"/> does.</summary>
    internal ICompletionQueue? DiskReads { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Random numbers. The store owns this generator from now on.</summary>
    public required Prng Prng { get; init; }

    /// <summary>Receives events of the store. It must return quickly.</summary>
    public required IStoreEvents Observer { get; init; }
}
