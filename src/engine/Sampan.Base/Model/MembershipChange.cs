using System.Runtime.CompilerServices;

namespace Sampan.Model;

/// <summary>
/// Several changes to members that take effect together. An empty change ends a joint state that does not end
/// automatically.
/// </summary>
/// <remarks>
/// Overloads with a store have a lower priority, so that calls with <c>default</c> keep their meaning.
/// </remarks>
public sealed class MembershipChange
{
    /// <summary>Creates a change. The steps are applied in order.</summary>
    public MembershipChange(
        IEnumerable<MemberChange> steps, MembershipTransition transition = MembershipTransition.Auto)
    {
        Steps = [.. steps];
        Transition = transition;
    }

    /// <summary>The steps, in order.</summary>
    public IReadOnlyList<MemberChange> Steps { get; }

    /// <summary>How the joint state is used.</summary>
    public MembershipTransition Transition { get; }

    /// <summary>
    /// Adds a voter, or promotes a learner. If <see cref="Member.Replica"/> is <see cref="ReplicaId.None"/>, the leader
    /// chooses the replica ID.
    /// </summary>
    public static MembershipChange AddVoter(Member member) =>
        new([new MemberChange(MemberChangeKind.AddVoter, member)]);

    /// <summary>
    /// Adds a voter on a store, or promotes the learner there. The leader chooses the ID of a new replica.
    /// </summary>
    [OverloadResolutionPriority(-1)]
    public static MembershipChange AddVoter(StoreId store) => AddVoter(new Member(ReplicaId.None, store));

    /// <summary>
    /// Adds a learner, or demotes a voter. If <see cref="Member.Replica"/> is <see cref="ReplicaId.None"/>, the leader
    /// chooses the replica ID.
    /// </summary>
    public static MembershipChange AddLearner(Member member) =>
        new([new MemberChange(MemberChangeKind.AddLearner, member)]);

    /// <summary>
    /// Adds a learner on a store, or demotes the voter there. The leader chooses the ID of a new replica.
    /// </summary>
    [OverloadResolutionPriority(-1)]
    public static MembershipChange AddLearner(StoreId store) => AddLearner(new Member(ReplicaId.None, store));

    /// <summary>Makes the learner on a store a voter. Refused if the store has no member.</summary>
    public static MembershipChange Promote(StoreId store) =>
        new([new MemberChange(MemberChangeKind.Promote, new Member(ReplicaId.None, store))]);

    /// <summary>Removes a member.</summary>
    public static MembershipChange Remove(ReplicaId replica) =>
        new([new MemberChange(MemberChangeKind.Remove, new Member(replica, default))]);

    /// <summary>Removes the member on a store.</summary>
    [OverloadResolutionPriority(-1)]
    public static MembershipChange Remove(StoreId store) => new([RemoveStep(store)]);

    /// <summary>
    /// Replaces the member on one store by a new voter on another, in one change. With the same store twice, the store
    /// gets a new replica with the same priority, for example after it lost its disk.
    /// </summary>
    public static MembershipChange Replace(StoreId old, StoreId next) => new(
    [
        RemoveStep(old),
        new MemberChange(MemberChangeKind.AddVoter, new Member(ReplicaId.None, next)),
    ]);

    /// <summary>Changes the description of a member, but not its role.</summary>
    public static MembershipChange Update(Member member) => new([new MemberChange(MemberChangeKind.Update, member)]);

    /// <summary>Sets the <see cref="Member.Priority"/> of the member on a store.</summary>
    public static MembershipChange SetPriority(StoreId store, int priority)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(priority);
        return Update(new Member(ReplicaId.None, store) { Priority = priority });
    }

    private static MemberChange RemoveStep(StoreId store) =>
        new(MemberChangeKind.Remove, new Member(ReplicaId.None, store));
}
