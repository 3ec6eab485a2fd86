using Sampan.Base;

namespace Sampan.Model;

/// <summary>
/// The members of a group. While <see cref="VotersOutgoing"/> is not empty, the configuration is joint: every quorum
/// needs a majority of both halves (dissertation, 4.3). Immutable; all lists are sorted by replica ID.
/// </summary>
/// <remarks>
/// Invariant: a replica is in at most one of <see cref="Voters"/> and <see cref="Learners"/>.
/// <see cref="LearnersNext"/> contains only outgoing voters that are not in <see cref="Voters"/>; they become learners
/// when the joint state ends. <see cref="Members"/> describes exactly the replicas in the other lists.
/// </remarks>
public sealed class Configuration
{
    /// <summary>
    /// The maximum number of members of a group, including both halves of a joint state and the learners. A larger
    /// configuration is refused when a group is created or changed, and is never written. The log reserves space for
    /// configurations of this size.
    /// </summary>
    public const int MembersMax = 32;

    /// <summary>A configuration without members. It commits everything and elects no leader.</summary>
    public static Configuration Empty { get; } = new([], [], [], [], autoLeave: false, [], recoveryGeneration: 0);

    private readonly ReplicaId[] _voters;
    private readonly ReplicaId[] _votersOutgoing;
    private readonly ReplicaId[] _learners;
    private readonly ReplicaId[] _learnersNext;
    private readonly Member[] _members;

    /// <summary>Creates a configuration. The lists are copied and sorted.</summary>
    public Configuration(
        IEnumerable<ReplicaId> voters,
        IEnumerable<ReplicaId> votersOutgoing,
        IEnumerable<ReplicaId> learners,
        IEnumerable<ReplicaId> learnersNext,
        bool autoLeave,
        IEnumerable<Member> members,
        ulong recoveryGeneration)
    {
        _voters = Sorted(voters);
        _votersOutgoing = Sorted(votersOutgoing);
        _learners = Sorted(learners);
        _learnersNext = Sorted(learnersNext);
        _members = [.. members.OrderBy(member => member.Replica)];
        AutoLeave = autoLeave;
        RecoveryGeneration = recoveryGeneration;
        Validate();
    }

    /// <summary>Creates a configuration from sorted lists. It takes ownership of them.</summary>
    internal Configuration(
        bool autoLeave,
        ulong recoveryGeneration,
        (ReplicaId[] Voters, ReplicaId[] Outgoing, ReplicaId[] Learners, ReplicaId[] LearnersNext) parts,
        Member[] members)
    {
        (_voters, _votersOutgoing, _learners, _learnersNext) = parts;
        _members = members;
        AutoLeave = autoLeave;
        RecoveryGeneration = recoveryGeneration;
        Validate();
    }

    /// <summary>Creates a configuration that is not joint. Programs call it, so it checks their members.</summary>
    /// <exception cref="ArgumentException">
    /// A member has replica ID 0 or the replica ID of another member. The message names the member.
    /// </exception>
    public static Configuration Of(IEnumerable<Member> voters, IEnumerable<Member> learners)
    {
        var voterList = voters.ToArray();
        var learnerList = learners.ToArray();
        var stores = new Dictionary<ReplicaId, StoreId>();
        RequireReplicaIds(voterList, stores, nameof(voters));
        RequireReplicaIds(learnerList, stores, nameof(learners));
        return new Configuration(
            voterList.Select(member => member.Replica),
            [],
            learnerList.Select(member => member.Replica),
            [],
            autoLeave: false,
            [.. voterList, .. learnerList],
            recoveryGeneration: 0);
    }

    /// <summary>The voters; in the joint state, those of the new half.</summary>
    public ReadOnlySpan<ReplicaId> Voters => _voters;

    /// <summary>The voters of the old half of a joint state; otherwise empty.</summary>
    public ReadOnlySpan<ReplicaId> VotersOutgoing => _votersOutgoing;

    /// <summary>Members that receive the log, but do not vote and do not count for a quorum.</summary>
    public ReadOnlySpan<ReplicaId> Learners => _learners;

    /// <summary>Outgoing voters that become learners when the joint state ends.</summary>
    public ReadOnlySpan<ReplicaId> LearnersNext => _learnersNext;

    /// <summary>Whether the leader ends the joint state automatically.</summary>
    public bool AutoLeave { get; }

    /// <summary>All members, without duplicates.</summary>
    public ReadOnlySpan<Member> Members => _members;

    /// <summary>
    /// The recovery generation: how often an administrator gave up a lost majority (docs/internals/identity.md).
    /// </summary>
    public ulong RecoveryGeneration { get; }

    /// <summary>
    /// The highest replica ID that the group ever had, also of removed members, so that no ID is used again. It is at
    /// least that of each member: a lower value is raised.
    /// </summary>
    public ReplicaId HighestReplica
    {
        get => field.CompareTo(HighestMember) > 0 ? field : HighestMember;
        init;
    }

    /// <summary>The highest replica ID of the members.</summary>
    internal ReplicaId HighestMember => _members.Length > 0 ? _members[^1].Replica : ReplicaId.None;

    /// <summary>Whether the configuration is joint.</summary>
    public bool IsJoint => _votersOutgoing.Length > 0;

    /// <summary>Whether the replica is a voter in any half.</summary>
    public bool IsVoter(ReplicaId replica) =>
        Array.BinarySearch(_voters, replica) >= 0 || Array.BinarySearch(_votersOutgoing, replica) >= 0;

    /// <summary>Whether the replica is a voter in the new half.</summary>
    public bool IsIncomingVoter(ReplicaId replica) => Array.BinarySearch(_voters, replica) >= 0;

    /// <summary>Whether the replica is a learner and not a voter in any half.</summary>
    public bool IsLearner(ReplicaId replica) => Array.BinarySearch(_learners, replica) >= 0 && !IsVoter(replica);

    /// <summary>Whether the replica is a member.</summary>
    public bool Contains(ReplicaId replica) => TryGetMember(replica, out _);

    /// <summary>Finds the description of a member.</summary>
    public bool TryGetMember(ReplicaId replica, out Member member)
    {
        var (first, end) = (0, _members.Length);
        while (first < end)
        {
            var middle = (first + end) / 2;
            if (_members[middle].Replica.CompareTo(replica) < 0)
            {
                first = middle + 1;
            }
            else
            {
                end = middle;
            }
        }

        var isThere = first < _members.Length && _members[first].Replica == replica;
        member = isThere ? _members[first] : default;
        return isThere;
    }

    /// <summary>The highest priority of the voters in the new half; 0 if none of them may be elected.</summary>
    public int HighestPriority()
    {
        var highest = 0;
        foreach (var member in _members)
        {
            if (IsIncomingVoter(member.Replica))
            {
                highest = Math.Max(highest, member.Priority);
            }
        }

        return highest;
    }

    /// <summary>Whether both configurations have the same members in the same roles, and all else is equal.</summary>
    public bool SameAs(Configuration other) =>
        _voters.AsSpan().SequenceEqual(other._voters)
        && _votersOutgoing.AsSpan().SequenceEqual(other._votersOutgoing)
        && _learners.AsSpan().SequenceEqual(other._learners)
        && _learnersNext.AsSpan().SequenceEqual(other._learnersNext)
        && AutoLeave == other.AutoLeave
        && RecoveryGeneration == other.RecoveryGeneration
        && HighestReplica == other.HighestReplica
        && _members.AsSpan().SequenceEqual(other._members);

    /// <summary>Asserts the type's invariants. Called for new and for decoded configurations.</summary>
    public void Validate()
    {
        foreach (var learner in _learners)
        {
            Invariant.Holds(Array.BinarySearch(_voters, learner) < 0);
            Invariant.Holds(Array.BinarySearch(_votersOutgoing, learner) < 0);
        }

        foreach (var next in _learnersNext)
        {
            Invariant.Holds(Array.BinarySearch(_votersOutgoing, next) >= 0);
            Invariant.Holds(Array.BinarySearch(_learners, next) < 0);
            Invariant.Holds(Array.BinarySearch(_voters, next) < 0);
        }

        Invariant.Holds(IsJoint || (_learnersNext.Length == 0 && !AutoLeave));
        for (var i = 0; i < _members.Length; i++)
        {
            var replica = _members[i].Replica;
            Invariant.Holds(replica != ReplicaId.None);
            Invariant.Holds(i == 0 || _members[i - 1].Replica.CompareTo(replica) < 0);
            Invariant.Holds(IsVoter(replica) || Array.BinarySearch(_learners, replica) >= 0);
        }

        Invariant.Holds(AllDescribed(_voters) && AllDescribed(_votersOutgoing) && AllDescribed(_learners));
    }

    /// <inheritdoc/>
    public override string ToString()
    {
        var text = $"voters=({string.Join(' ', _voters)})";
        text += IsJoint ? $"&&({string.Join(' ', _votersOutgoing)})" : string.Empty;
        text += _learners.Length > 0 ? $" learners=({string.Join(' ', _learners)})" : string.Empty;
        text += _learnersNext.Length > 0 ? $" learners_next=({string.Join(' ', _learnersNext)})" : string.Empty;
        return AutoLeave ? text + " autoleave" : text;
    }

    private static void RequireReplicaIds(Member[] members, Dictionary<ReplicaId, StoreId> stores, string parameter)
    {
        foreach (var member in members)
        {
            if (member.Replica == ReplicaId.None)
            {
                throw new ArgumentException(
                    $"the member on store {member.Store} has replica ID 0; replica IDs begin at 1", parameter);
            }

            if (!stores.TryAdd(member.Replica, member.Store))
            {
                throw new ArgumentException(
                    $"the member on store {member.Store} has replica ID {member.Replica}, as the member on store "
                    + $"{stores[member.Replica]}; each member needs its own",
                    parameter);
            }
        }
    }

    private bool AllDescribed(ReplicaId[] replicas)
    {
        foreach (var replica in replicas)
        {
            if (!TryGetMember(replica, out _))
            {
                return false;
            }
        }

        return true;
    }

    private static ReplicaId[] Sorted(IEnumerable<ReplicaId> replicas)
    {
        var sorted = replicas.ToArray();
        Array.Sort(sorted);
        for (var i = 1; i < sorted.Length; i++)
        {
            Invariant.Holds(sorted[i - 1] != sorted[i]);
        }

        return sorted;
    }
}
