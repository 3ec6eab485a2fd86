using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Wire;

namespace Sampan.Answers;

/// <summary>Decodes changes of a group.</summary>
internal static class Changes
{
    /// <summary>Decodes a change of the members. Throws a <see cref="RaftException"/> if it is invalid.</summary>
    public static MembershipChange Decode(MemberSteps? members)
    {
        if (members is null || members.Transition > (uint)MembershipTransition.JointExplicit)
        {
            throw Refuse("This store does not know this kind of change. Update the store.");
        }

        return new MembershipChange(members.Steps.Select(Decode), (MembershipTransition)members.Transition);
    }

    /// <summary>Finds the replica that shall lead; none if the caller leaves the choice to the group.</summary>
    public static ReplicaId TargetOf(LeadershipTransfer transfer, Configuration members)
    {
        if (transfer.Store == 0)
        {
            return ReplicaId.None;
        }

        foreach (var member in members.Members)
        {
            if (member.Store.Value == transfer.Store)
            {
                return member.Replica;
            }
        }

        throw new RaftException(
            RaftErrorCode.BadTarget,
            RequestOutcome.NotApplied,
            $"Store {new StoreId(transfer.Store)} is not a member of the group.");
    }

    private static MemberChange Decode(MemberStep step)
    {
        if (step.Kind > byte.MaxValue || !Enum.IsDefined((MemberChangeKind)step.Kind))
        {
            throw Refuse("This store does not know this kind of change. Update the store.");
        }

        if (step.HasAddress && !StoreAddress.TryParse(step.Address, out _))
        {
            throw Refuse($"'{step.Address}' is not an address; it must be host:port.");
        }

        var member = new Member(
            new ReplicaId(step.Replica),
            new StoreId(step.Store),
            new Incarnation(step.IncarnationHigh, step.IncarnationLow),
            step.Priority)
        {
            Address = step.HasAddress ? step.Address : null,
        };
        return new MemberChange((MemberChangeKind)step.Kind, member);
    }

    private static RaftException Refuse(string reason) =>
        new(RaftErrorCode.InvalidChange, RequestOutcome.NotApplied, reason);
}
