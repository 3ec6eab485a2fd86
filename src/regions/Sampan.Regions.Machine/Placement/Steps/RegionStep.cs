using Sampan.Model;

namespace Sampan.Placement.Steps;

/// <summary>
/// The next action for the goal of a region. It can be repeated, and is found anew from the present state after each
/// one, so nothing has to be remembered. If it fails, the store ends the goal with the reason, and the placement leader
/// decides again.
/// </summary>
internal sealed class RegionStep
{
    /// <summary>The kind, which decides about the meaning of the others.</summary>
    public required StepKind Kind { get; init; }

    /// <summary>Why, in plain English; for <see cref="StepKind.Impossible"/> and <see cref="StepKind.Wait"/>.</summary>
    public string Reason { get; init; } = string.Empty;

    /// <summary>The change, for <see cref="StepKind.ChangeMembers"/>.</summary>
    public MembershipChange? Change { get; init; }

    /// <summary>
    /// The next leader, for <see cref="StepKind.TransferLeadership"/>. None means the most suitable voter.
    /// </summary>
    public ReplicaId NextLeader { get; init; }

    /// <summary>The region that gets the chunk, for <see cref="StepKind.MoveChunk"/>.</summary>
    public ulong Target { get; init; }

    /// <summary>Whether the chunk is at the end of the range; otherwise it is at its start.</summary>
    public bool IsAtEnd { get; init; }

    /// <summary>The chunk may not contain a key before this one; null if any is allowed.</summary>
    public byte[]? FirstKey { get; init; }

    /// <summary>
    /// Whether the chunk may be the whole range. If a split has no smaller one, because all keys stay together, it is
    /// impossible.
    /// </summary>
    public bool MayEmptyRegion { get; init; }

    /// <summary>
    /// The chunk begins and ends between groups of keys that stay together (<see cref="Rules.KeyGroups"/>): the number
    /// of their first parts.
    /// </summary>
    public int KeepTogether { get; init; }
}
