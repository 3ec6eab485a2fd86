using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Membership;

/// <summary>A membership change that its leader has not finished.</summary>
internal sealed class OpenChange
{
    /// <summary>Creates a change that has not started.</summary>
    public OpenChange(ControlCall call, MembershipChange change)
    {
        Call = call;
        Change = change;
    }

    /// <summary>The request, which gets the result.</summary>
    public ControlCall Call { get; }

    /// <summary>What remains to be changed. When the new members are learners, it names their replicas.</summary>
    public MembershipChange Change { get; set; }

    /// <summary>Its state.</summary>
    public OpenChangeState State { get; set; }

    /// <summary>The index of its last entry; the state ends when that is committed.</summary>
    public ulong Index { get; set; }

    /// <summary>Whether a part of it is committed that is more than a new learner: a removed member.</summary>
    public bool HasEffect { get; set; }

    /// <summary>The new voters that are learners now.</summary>
    public IReadOnlyList<Member> Learners { get; set; } = [];

    /// <summary>The sum of the indexes up to which these learners have the log.</summary>
    public ulong Progress { get; set; }

    /// <summary>The open question whether the learners that it promotes can serve; null if there is none.</summary>
    public Task<ServingAnswer>? Question { get; set; }

    /// <summary>When to continue at the latest.</summary>
    public Instant Due { get; set; }

    /// <summary>When it fails if there is no progress before.</summary>
    public Instant TimeLimit { get; set; }
}
