namespace Sampan.Guard;

/// <summary>What a replica knows about its state.</summary>
internal sealed record TrustState
{
    /// <summary>How far it trusts the state.</summary>
    public TrustLevel Level { get; init; }

    /// <summary>Whether new code is applying recorded commands again, and has not reached the record.</summary>
    public bool IsReplaying { get; init; }

    /// <summary>Why it does not serve, as sentences.</summary>
    public string Reason { get; init; } = string.Empty;

    /// <summary>What an operator must do, because no other replica can help; null if one may.</summary>
    public string? Remedy { get; init; }

    /// <summary>Whether the majority has another state. It is stored.</summary>
    public bool IsOutvoted { get; init; }

    /// <summary>Whether the replicas differ, although this one serves. It is stored.</summary>
    public bool Differs { get; init; }

    /// <summary>Whether a doubt has ended, after which no command counts as late.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Whether values come from initializers instead of a snapshot. Another version may have others.</summary>
    public bool HasInitialValues { get; init; }

    /// <summary>Whether the replica should ask its leader for a snapshot.</summary>
    public bool WantsSnapshot { get; init; }

    /// <summary>Whether its store is about to stop.</summary>
    public bool IsClosing { get; init; }

    /// <summary>The last index at which a majority had the same state. It is stored.</summary>
    public ulong AgreedIndex { get; init; }

    /// <summary>The index of the last snapshot that came from another store. It is stored.</summary>
    public ulong CopiedIndex { get; init; }

    /// <summary>The latest checks, the newest last.</summary>
    public IReadOnlyList<StateCheck> Checks { get; init; } = [];

    /// <summary>What JSON cannot restore; null if it restores the state exactly.</summary>
    public string? Loss { get; init; }

    /// <summary>The first finding about the classes or commands of the application; null if there is none.</summary>
    public string? Mismatch { get; init; }

    /// <summary>Whether callers may use the state.</summary>
    public bool Serves => Level == TrustLevel.Trusted && !IsReplaying;
}
