namespace Sampan.Guarding;

/// <summary>How far a replica trusts its state (docs/internals/trust.md). Stores exchange the values.</summary>
internal enum TrustState : byte
{
    /// <summary>Nothing speaks against the state.</summary>
    Serving,

    /// <summary>A doubt has ended, and no command from before the start can raise another one.</summary>
    Confirmed,

    /// <summary>A new build applies commands that the replica's record covers.</summary>
    Replaying,

    /// <summary>The replica has doubts, and compares its state with the other replicas.</summary>
    Comparing,

    /// <summary>The same, but no running replica can end the doubts.</summary>
    Unverifiable,

    /// <summary>The state is wrong, and the replica waits for the snapshot of a serving leader.</summary>
    AwaitingCopy,

    /// <summary>The same, but no running replica serves.</summary>
    Unrepairable,
}
