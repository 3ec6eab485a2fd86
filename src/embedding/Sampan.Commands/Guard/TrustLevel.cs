namespace Sampan.Guard;

/// <summary>How far a replica trusts its state. Only a trusted one serves. Stores exchange the values.</summary>
internal enum TrustLevel : byte
{
    /// <summary>Nothing speaks against the state.</summary>
    Trusted = 0,

    /// <summary>It has applied commands that other replicas may have applied earlier, with other code.</summary>
    Late = 1,

    /// <summary>New code has applied commands again, and no record shows what they did before.</summary>
    Unverified = 2,

    /// <summary>The state contradicts the replica's own record, or the majority.</summary>
    Wrong = 3,
}
