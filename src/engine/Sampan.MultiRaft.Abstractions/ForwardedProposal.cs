using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// A proposal, or another request for the leader, that a follower forwards at most once; or the leader's answer. The
/// sequence numbers of one boot ID rise along a stream. A leader discards a proposal whose number is not above the last
/// one that it received.
/// </summary>
public sealed class ForwardedProposal
{
    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>
    /// Proposal: the replica that the follower considers the leader. Answer: the replica that answers.
    /// </summary>
    public required ReplicaId Replica { get; init; }

    /// <summary>The origin of the proposal.</summary>
    public required Origin Origin { get; init; }

    /// <summary>The command; empty in an answer.</summary>
    public ReadOnlyMemory<byte> Command { get; init; }

    /// <summary>The only term in which the leader may append the command; 0 for any.</summary>
    public ulong Term { get; init; }

    /// <summary>A membership change, a leadership transfer or a query; null for a proposal.</summary>
    public ControlRequest? Control { get; init; }

    /// <summary>Answer to such a request; null for a proposal.</summary>
    public ControlResult? Result { get; init; }

    /// <summary>Whether it is an answer.</summary>
    public bool IsAnswer { get; init; }

    /// <summary>Answer: the position in the leader's log; zero if the proposal was refused.</summary>
    public LogId Accepted { get; init; }

    /// <summary>Refusal: the reason.</summary>
    public RaftErrorCode Refused { get; init; }

    /// <summary>
    /// The commands of a run, instead of <see cref="Command"/>. They have consecutive sequence numbers, from that of
    /// the origin on.
    /// </summary>
    internal ReadOnlyMemory<byte>[]? Run { get; init; }

    /// <summary>Refusal of a run: the position of the command that has caused it; null for other reasons.</summary>
    internal int? RefusedCommand { get; init; }

    /// <summary>Creates the answer that this request was refused and will never take effect.</summary>
    public ForwardedProposal Refuse(RaftErrorCode code) => new()
    {
        Group = Group,
        Replica = Replica,
        Origin = Origin,
        IsAnswer = true,
        Refused = Control is null ? code : default,
        Result = Control is null
            ? null
            : new ControlResult(IsDone: false, code, RequestOutcome.NotApplied, $"the leader refused: {code}"),
    };
}
