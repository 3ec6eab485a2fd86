using Sampan.Base;
using Sampan.Io;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Store;

/// <summary>
/// The dependencies of a store. Servers and embedding programs pass real ones, and the simulator passes simulated ones.
/// </summary>
public sealed record StoreParts
{
    /// <summary>
    /// The settings. <see cref="StoreOptions.Incarnation"/> must be new random bits. It is used only if the data
    /// directory is empty; otherwise the incarnation in the directory replaces it.
    /// </summary>
    public required StoreOptions Options { get; init; }

    /// <summary>The numbers of workers.</summary>
    public StoreThreads Threads { get; init; } = new();

    /// <summary>The file system.</summary>
    public required IFileSystem Files { get; init; }

    /// <summary>The data directory. It is created with its parents if it does not exist.</summary>
    public required string DataPath { get; init; }

    /// <summary>The size of a log segment: at least four times the largest command.</summary>
    public int SegmentBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Whether a new store has preallocated segments before it starts. Otherwise it starts sooner, and a worker
    /// preallocates them meanwhile.
    /// </summary>
    public bool PreallocatesFirst { get; init; }

    /// <summary>Sends messages to other stores.</summary>
    public required ITransport Transport { get; init; }

    /// <summary>Creates the state machines.</summary>
    public required IStateMachineFactory Machines { get; init; }

    /// <summary>Runs the workers.</summary>
    public required IWorkerRunner Runner { get; init; }

    /// <summary>Completes requests for waiting callers.</summary>
    public required ICompletionQueue Completions { get; init; }

    /// <inheritdoc cref="StoreDependencies.DiskReads"/>
    internal ICompletionQueue? DiskReads { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>The source of randomness. The store takes ownership of it.</summary>
    public required Prng Prng { get; init; }

    /// <summary>Receives the events of the store.</summary>
    public required IStoreEvents Events { get; init; }

    /// <summary>Observes or replaces the log, for checkers; null for none.</summary>
    public ILogTap? LogTap { get; init; }
}
