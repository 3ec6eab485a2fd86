namespace Sampan.Guarding;

/// <summary>What a replica knows about its state, beside its <see cref="Trust"/>.</summary>
internal sealed record ReplicaFacts
{
    private const int ChecksMax = 4;

    /// <summary>Whether values come from initializers instead of a snapshot. Another version may have others.</summary>
    public bool HasInitialValues { get; init; } = true;

    /// <summary>Whether the replica should ask its leader for a snapshot.</summary>
    public bool WantsCopy { get; init; }

    /// <summary>Whether its store is about to stop.</summary>
    public bool IsClosing { get; init; }

    /// <summary>The last index at which a majority had the same state. It is stored.</summary>
    public ulong AgreedIndex { get; init; }

    /// <summary>The index of the last snapshot that came from another store. It is stored.</summary>
    public ulong CopiedIndex { get; init; }

    /// <summary>Whether a state on disk has never had a checkpoint that could be opened. It is stored.</summary>
    public bool IsCheckpointUntried { get; init; }

    /// <summary>Why a state on disk has no usable checkpoint; null if none has failed.</summary>
    public string? CheckpointFailure { get; init; }

    /// <summary>The latest checks, the newest last.</summary>
    public IReadOnlyList<StateCheck> Checks { get; init; } = [];

    /// <summary>What JSON cannot restore; null if it restores the state exactly.</summary>
    public string? Loss { get; init; }

    /// <summary>The first finding about the classes or commands of the application; null if there is none.</summary>
    public string? Mismatch { get; init; }

    /// <summary>Adds a check, and forgets old ones, except the latest that this replica has proposed.</summary>
    public ReplicaFacts With(StateCheck check) => this with
    {
        Checks = [.. Checks.Where((one, i) => i > Checks.Count - ChecksMax || (one.IsOwn && !check.IsOwn)), check],
    };
}
