using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>A trust, what is wrong with the state, and what callers are told; null if they are served.</summary>
internal sealed record TrustStatus(Trust Trust, string? Detail, StateRefusal? Refusal)
{
    /// <summary>Why the replica does not serve.</summary>
    public string Cause => TrustTexts.CauseOf(Trust, Detail);
}
