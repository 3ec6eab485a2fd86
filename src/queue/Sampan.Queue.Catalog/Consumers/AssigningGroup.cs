using Sampan.Base;
using Sampan.Queue.Catalog.Commands;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>
/// A consumer group whose partitions the coordinator assigns, because a member uses the consumer protocol (KIP-848).
/// Each member moves to its target on its own, so a slow one delays only the partitions that it must give up.
/// </summary>
/// <remarks>
/// A partition never has two owners (I-96):
/// <list type="number">
/// <item>A member gets only partitions that are in the share of no member.</item>
/// <item>A partition leaves a share when its member confirms that it has stopped reading, or is removed.</item>
/// <item>A member learns its share only after the catalog has stored it, so each later coordinator knows it.</item>
/// </list>
/// </remarks>
internal sealed partial class AssigningGroup : ILiveGroup
{
    private readonly string _name;
    private readonly ConsumerCoordinator _coordinator;

    // In the order in which they first joined. A static member keeps its place, and so its range of partitions.
    private readonly List<AssignedMember> _members;

    // Answers to former members, which are sent when the catalog has stored the revision.
    private readonly List<(long Revision, ConsumerAnswer Answer)> _held = [];

    // Invariant: no member has had a higher epoch.
    private int _epoch;

    // Only one revision is on its way to the catalog. The changes in the meantime share the next one.
    private bool _hasUnsavedChanges;
    private bool _isRebalancing;

    // The topics for which the targets were computed; null after a change of the members or their subscriptions.
    private CatalogView? _assignedView;

    // The partitions in all shares; null after a change. Clients fetch by name, so the ID of a topic does not count.
    private HashSet<(string Topic, int Number)>? _owned;

    /// <summary>Continues a membership in which each member has a share.</summary>
    public AssigningGroup(string name, Membership stored, ConsumerCoordinator coordinator, Instant now)
    {
        (_name, _coordinator) = (name, coordinator);
        (Revision, SavedRevision, _epoch) = (stored.Revision, stored.Revision, stored.Generation);
        _members = [.. stored.Members.Select(consumer => new AssignedMember(consumer))];
        _members.ForEach(member => member.Renew(now));
    }

    /// <inheritdoc/>
    public GroupPhase Phase => _assignedView is not null && IsSaved && _members.TrueForAll(member => member.IsSettled)
        ? GroupPhase.Stable
        : GroupPhase.Reconciling;

    /// <inheritdoc/>
    public long Revision { get; private set; }

    /// <inheritdoc/>
    public long SavedRevision { get; private set; }

    /// <summary>Never, because an empty group continues as a <see cref="LiveGroup"/>.</summary>
    public bool IsIdle => false;

    /// <inheritdoc/>
    public long Bytes => _members.Sum(member => member.Bytes);

    /// <summary>Whether the catalog knows that no member uses the consumer protocol.</summary>
    public bool HasEnded => IsSaved && _members.TrueForAll(member => member.Consumer.IsClassic());

    private bool IsSaved => !_hasUnsavedChanges && SavedRevision == Revision;

    private CoordinatorOutput Output => _coordinator.Output;

    /// <inheritdoc/>
    public Membership ToMembership() => new(
        Revision,
        _epoch,
        ConsumerProtocol.ConsumerType,
        _members.Count == 0 ? string.Empty : Assignors.Choose(_members),
        [.. _members.Select(member => member.Consumer)]);

    /// <summary>Returns the partitions that each member is to get, in the order of the members.</summary>
    public AssignedTopic[][] ListTargets()
    {
        EnsureTargets();
        return [.. _members.Select(member => AssignedTopic.Pack(member.Target))];
    }

    /// <inheritdoc/>
    public Consumer? FindConsumer(string id) => FindMember(id)?.Consumer;

    /// <summary>Checks the member. <see cref="CommitMemberOffsets"/> checks its epoch.</summary>
    public ConsumerError CheckCommit(MemberClaim claim, Instant now) =>
        claim.Generation < 0 ? ConsumerError.UnknownMemberId : Identify(claim.MemberId, claim.InstanceId).Error;

    /// <inheritdoc/>
    public void Leave(long ticket, MemberClaim claim, Instant now)
    {
        // An administrator removes a static member by its instance ID alone.
        var id = claim.MemberId.Length == 0 ? FindInstance(claim.InstanceId)?.Consumer.Id : claim.MemberId;
        var (member, error) = Identify(id, claim.InstanceId);
        if (member is null)
        {
            Output.Answers.Add(new ConsumerAnswer(ticket, error));
            return;
        }

        Remove(member, "left");
        _held.Add((Revision + 1, new ConsumerAnswer(ticket, error) { MemberId = claim.MemberId }));
    }

    /// <inheritdoc/>
    public void Tick(Instant now)
    {
        foreach (var late in _members.FindAll(one => one.Held is null && (one.ExpiresAt <= now || one.Deadline <= now)))
        {
            Expel(late, late.Consumer.DescribeTimeout(isSilent: late.ExpiresAt <= now));
        }

        EnsureTargets();
    }

    /// <inheritdoc/>
    public void Saved(long revision, Instant now)
    {
        SavedRevision = Math.Max(SavedRevision, revision);
        Output.Answers.AddRange(_held.Where(held => held.Revision <= revision).Select(held => held.Answer));
        _held.RemoveAll(held => held.Revision <= revision);
        _members.ForEach(member => SendIfSaved(member, now));
    }

    /// <summary>Gives the changes to the catalog. The coordinator calls it after each other call.</summary>
    public void Flush()
    {
        if (_hasUnsavedChanges && SavedRevision == Revision)
        {
            (_hasUnsavedChanges, Revision) = (false, Revision + 1);
            Output.Saves.Add(new SaveMembership(_name, ToMembership()));
        }

        if (_isRebalancing && (Phase == GroupPhase.Stable || (IsSaved && _members.Count == 0)))
        {
            _isRebalancing = false;
            var result = $"epoch {_epoch}, members: {_members.Count}";
            Output.Events.Add(new(ConsumerGroupEventKind.RebalanceEnded, _name, Consumer: null, result));
        }
    }

    private static bool Equal(string? left, string? right) => string.Equals(left, right, StringComparison.Ordinal);

    private AssignedMember? FindMember(string? id) => _members.Find(member => Equal(member.Consumer.Id, id));

    private AssignedMember? FindInstance(string? instance) =>
        instance is null ? null : _members.Find(member => Equal(member.Consumer.InstanceId, instance));

    private (AssignedMember? Member, ConsumerError Error) Identify(string? id, string? instance) =>
        (instance is null ? FindMember(id) : FindInstance(instance)) switch
        {
            null => (null, ConsumerError.UnknownMemberId),
            var member when Equal(member.Consumer.Id, id) => (member, ConsumerError.None),
            _ => (null, ConsumerError.FencedInstanceId),
        };

    private void EnsureTargets()
    {
        if (_assignedView != _coordinator.View)
        {
            Assignors.Assign(_members, _assignedView = _coordinator.View);
            _members.ForEach(member => member.CompareWithTarget());
        }
    }

    // Returns the next step to the member's target, or the same object if it must wait or has arrived.
    private MemberShare PlanStep(AssignedMember member)
    {
        EnsureTargets();
        var share = member.Share;
        if (member.IsSettled || share.Revoking.Length > 0)
        {
            return share;
        }

        var assigned = share.ListOwned().ToList();
        if (AssignedTopic.Pack(assigned.Except(member.Target)) is { Length: > 0 } surplus)
        {
            return share with { Assigned = AssignedTopic.Pack(assigned.Intersect(member.Target)), Revoking = surplus };
        }

        _owned ??= [.. _members.SelectMany(one => one.Share.ListOwned()).Select(one => (one.Topic, one.Number))];
        var free = member.Target.FindAll(one => !_owned.Contains((one.Topic, one.Number)));
        return free.Count == 0 ? share : share with { Assigned = AssignedTopic.Pack(assigned.Concat(free)) };
    }

    // Gives the member its next epoch with these partitions, or expels it if the group would be too large.
    private bool TryAdvance(AssignedMember member, MemberShare share, int? previousEpoch, long bytesMax)
    {
        var next = member.Consumer with
        {
            Share = share with { Epoch = ++_epoch, PreviousEpoch = previousEpoch },
            Assignment = member.Consumer.IsClassic() ? ClassicFormat.WriteAssignment(share.Assigned) : [],
        };
        if (!Fits(member, next, bytesMax))
        {
            Expel(member, "would have an assignment that is too large");
            return false;
        }

        Store(member, next);
        member.Deadline = null;
        return true;
    }

    private long GetBytesMax(long freeBytes) => Math.Min(ConsumerLimits.GroupBytesMax, Bytes + Math.Max(0, freeBytes));

    private bool Fits(AssignedMember? replaced, Consumer consumer, long bytesMax) =>
        (replaced is not null || _members.Count < ConsumerLimits.MembersMax)
        && Bytes - (replaced?.Bytes ?? 0) + consumer.CountBytes() <= bytesMax;

    // Adds a member or updates it, with what its request says.
    private AssignedMember Admit(AssignedMember? known, Consumer consumer)
    {
        var (member, before) = (known ?? new AssignedMember(consumer), known?.Share);
        Store(member, consumer);
        if (before is null)
        {
            _members.Add(member);
            BeginRebalance(member, "joined");
        }
        else if (!before.ListTopics().SequenceEqual(member.Share.ListTopics(), StringComparer.Ordinal)
            || !Equal(before.Assignor, member.Share.Assignor))
        {
            BeginRebalance(member, "changed its subscription");
        }

        return member;
    }

    private void Store(AssignedMember member, Consumer consumer)
    {
        (member.Consumer, member.Revision) = (consumer, Revision + 1);
        (_hasUnsavedChanges, _owned) = (true, null);
        member.CompareWithTarget();
    }

    private void BeginRebalance(AssignedMember cause, string reason)
    {
        if (!_isRebalancing)
        {
            Output.Events.Add(new(ConsumerGroupEventKind.RebalanceBegan, _name, cause.Consumer, reason));
        }

        (_isRebalancing, _assignedView) = (true, null);
    }

    private void Expel(AssignedMember member, string reason)
    {
        Output.Events.Add(new(ConsumerGroupEventKind.Expelled, _name, member.Consumer, reason));
        Remove(member, "was expelled");
    }

    private void Remove(AssignedMember member, string reason)
    {
        RefuseHeld(member, ConsumerError.UnknownMemberId);
        _members.Remove(member);
        (_epoch, _hasUnsavedChanges, _owned) = (_epoch + 1, true, null);
        BeginRebalance(member, reason);
    }

    private void Answer(AssignedMember member, ConsumerAnswer answer, Instant now)
    {
        RefuseHeld(member, ConsumerError.CoordinatorLoadInProgress);
        member.Held = answer with { MemberId = member.Consumer.Id };
        SendIfSaved(member, now);
    }

    private void RefuseHeld(AssignedMember member, ConsumerError error)
    {
        if (member.Held is { } held)
        {
            Output.Answers.Add(new ConsumerAnswer(held.Ticket, error));
            member.Held = null;
        }
    }

    private void SendIfSaved(AssignedMember member, Instant now)
    {
        if (member.Held is { } answer && member.Revision <= SavedRevision)
        {
            Output.Answers.Add(answer);
            member.Held = null;
            member.Renew(now);
            if (member.Share.Revoking.Length > 0)
            {
                member.EnsureDeadline(now);
            }
        }
    }
}
