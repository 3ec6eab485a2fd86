using Sampan.Base;
using Sampan.Queue.Catalog.Commands;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>
/// A consumer group in the memory of the coordinator. A rebalance has three steps: all members join, the first member
/// brings the assignments, and the catalog stores them. Only then does a member learn its partitions, so a later
/// coordinator knows every assignment that is in use.
/// </summary>
internal sealed partial class LiveGroup : ILiveGroup
{
    private readonly string _name;
    private readonly CoordinatorOutput _output;

    // In the order in which they first joined, so the member that assigns changes only when it is removed.
    private readonly List<LiveMember> _members = [];

    // IDs that consumers were given and have not joined with yet.
    private readonly List<(string Id, Instant ExpiresAt)> _offeredIds = [];

    // Answers that are sent when the catalog has stored the revision.
    private readonly List<(long Revision, ConsumerAnswer Answer)> _held = [];
    private string _protocolType;
    private string _protocol;
    private int _generation;

    // Whether the catalog is storing the result of this generation.
    private bool _isAssigned;

    // When a rebalance stops waiting for members.
    private Instant _deadline;

    // Until when the first rebalance of an empty group waits for further consumers; null if it does not wait.
    private Instant? _gathersUntil;

    /// <summary>Continues a stored membership. Each member has its whole session timeout.</summary>
    public LiveGroup(string name, Membership stored, CoordinatorOutput output, Instant now)
    {
        (_name, _output) = (name, output);
        (Revision, SavedRevision, _generation) = (stored.Revision, stored.Revision, stored.Generation);
        (_protocolType, _protocol) = (stored.ProtocolType, stored.Protocol);
        _members.AddRange(stored.Members.Select(consumer => new LiveMember(consumer) { IsOnlyStored = true }));
        _members.ForEach(member => member.Renew(now));
        Phase = _members.Count == 0 ? GroupPhase.Empty : GroupPhase.Stable;
        if (_members.Find(member => member.Consumer.Share is not null) is { } first)
        {
            // Until a member has joined again, it keeps the share and the epoch that the coordinator gave it.
            BeginRebalance(first.Consumer, "remains after the members of the consumer protocol", now);
        }
    }

    /// <summary>What the group is doing.</summary>
    public GroupPhase Phase { get; private set; }

    /// <summary>The revision of the latest membership that was loaded or given to the catalog.</summary>
    public long Revision { get; private set; }

    /// <summary>The highest revision that the catalog is known to have applied.</summary>
    public long SavedRevision { get; private set; }

    /// <summary>Whether no consumer is a member or about to become one.</summary>
    public bool IsIdle => Phase == GroupPhase.Empty && _offeredIds.Count == 0;

    /// <summary>The size of the members and of the offered IDs, for the limits.</summary>
    public long Bytes => _members.Sum(member => member.Bytes) + ((long)_offeredIds.Count * Consumer.FixedBytes);

    /// <summary>Returns the present members, whether or not the catalog has them.</summary>
    public Membership ToMembership() =>
        new(Revision, _generation, _protocolType, _protocol, [.. _members.Select(member => member.Consumer)]);

    /// <inheritdoc/>
    public Consumer? FindConsumer(string id) => FindMember(id)?.Consumer;

    /// <summary>Answers the members that wait for others, and returns the answers that wait for the catalog.</summary>
    public List<(long Revision, ConsumerAnswer Answer)> End(Instant now)
    {
        // A join succeeds, because a new member must learn its ID. Its sync goes to the group that continues.
        AnswerWaiting(
            (member, ticket) => Phase == GroupPhase.PreparingRebalance
                ? AssignmentOf(member, ticket) with { Protocol = member.Consumer.Protocols[0].Name }
                : new ConsumerAnswer(ticket, ConsumerError.RebalanceInProgress),
            now);
        return _held;
    }

    /// <summary>Renews the session of a member, and tells it whether it must join again.</summary>
    public ConsumerError Heartbeat(MemberClaim claim, Instant now) =>
        Admit(claim, now) is var error and not ConsumerError.None ? error
        : Phase == GroupPhase.PreparingRebalance ? ConsumerError.RebalanceInProgress
        : ConsumerError.None;

    /// <summary>Whether a caller may commit offsets. Members may do so before they join again.</summary>
    public ConsumerError CheckCommit(MemberClaim claim, Instant now) =>
        claim.Generation < 0 && Phase == GroupPhase.Empty ? ConsumerError.None
        : Admit(claim, now) is var error and not ConsumerError.None ? error
        : Phase == GroupPhase.CompletingRebalance ? ConsumerError.RebalanceInProgress
        : ConsumerError.None;

    /// <summary>Answers with the assignment of a member, as soon as the catalog has stored it.</summary>
    public void Sync(long ticket, SyncRequest request, long freeBytes, Instant now)
    {
        var error = Heartbeat(request.Member, now);
        if (error == ConsumerError.None && !(Equal(request.ProtocolType ?? _protocolType, _protocolType)
            && Equal(request.Protocol ?? _protocol, _protocol)))
        {
            error = ConsumerError.InconsistentGroupProtocol;
        }

        if (error != ConsumerError.None || FindMember(request.Member.MemberId) is not { } member)
        {
            _output.Answers.Add(new ConsumerAnswer(ticket, error));
            return;
        }

        if (Phase == GroupPhase.Stable)
        {
            _output.Answers.Add(AssignmentOf(member, ticket));
            return;
        }

        Refuse(member, ConsumerError.RebalanceInProgress);
        member.Ticket = ticket;
        if (member == _members[0] && !_isAssigned)
        {
            Assign(request.Assignments, freeBytes, now);
        }
    }

    /// <summary>Removes a member. The last one is answered when the catalog knows that the group is empty.</summary>
    public void Leave(long ticket, MemberClaim claim, Instant now)
    {
        // An administrator removes a static member by its instance ID alone.
        var id = claim.MemberId.Length == 0 ? FindInstance(claim.InstanceId)?.Consumer.Id : claim.MemberId;
        var error = _offeredIds.RemoveAll(offered => Equal(offered.Id, id)) > 0
            ? ConsumerError.None
            : Identify(id, claim.InstanceId);
        var answer = new ConsumerAnswer(ticket, error);
        if (error == ConsumerError.None && FindMember(id) is { } member)
        {
            Remove([member], "left", now);
            if (_members.Count == 0)
            {
                _held.Add((Revision, answer));
                return;
            }
        }

        _output.Answers.Add(answer);
    }

    /// <summary>Removes members whose session has expired, or for which a rebalance has waited too long.</summary>
    public void Tick(Instant now)
    {
        _offeredIds.RemoveAll(offered => offered.ExpiresAt <= now);
        var isOverdue = Phase != GroupPhase.Stable && !_isAssigned && _deadline <= now;
        if (_members.FindAll(member => member.Ticket is null && (isOverdue || member.ExpiresAt <= now))
            is { Count: > 0 } late)
        {
            Expel(late, member => member.Consumer.DescribeTimeout(isSilent: member.ExpiresAt <= now), now);
        }

        if (_gathersUntil is not null)
        {
            MaybeBeginGeneration(now);
        }
    }

    /// <summary>Continues after the catalog has stored a revision or a later one.</summary>
    public void Saved(long revision, Instant now)
    {
        SavedRevision = Math.Max(SavedRevision, revision);
        _output.Answers.AddRange(_held.Where(held => held.Revision <= revision).Select(held => held.Answer));
        _held.RemoveAll(held => held.Revision <= revision);
        if (!_isAssigned || revision != Revision)
        {
            return;
        }

        _isAssigned = false;
        Phase = _members.Count == 0 ? GroupPhase.Empty : GroupPhase.Stable;
        var result = $"generation {_generation}, members: {_members.Count}";
        _output.Events.Add(new(ConsumerGroupEventKind.RebalanceEnded, _name, Consumer: null, result));
        AnswerWaiting(AssignmentOf, now);
    }

    private static bool Equal(string? left, string? right) => string.Equals(left, right, StringComparison.Ordinal);

    private LiveMember? FindMember(string? id) => _members.Find(member => Equal(member.Consumer.Id, id));

    private LiveMember? FindInstance(string? instance) =>
        instance is null ? null : _members.Find(member => Equal(member.Consumer.InstanceId, instance));

    private ConsumerError Identify(string? id, string? instance)
    {
        var member = instance is null ? FindMember(id) : FindInstance(instance);
        if (member is not null && Equal(member.Consumer.Id, id))
        {
            member.IsOnlyStored = false;
            return ConsumerError.None;
        }

        // Fencing stops a consumer for good. An earlier coordinator may have given the caller its ID without storing
        // it, so the caller is fenced only if the other consumer is known to be alive.
        return member is { IsOnlyStored: false } ? ConsumerError.FencedInstanceId : ConsumerError.UnknownMemberId;
    }

    private ConsumerError Admit(MemberClaim claim, Instant now)
    {
        if (Identify(claim.MemberId, claim.InstanceId) is var error and not ConsumerError.None)
        {
            return error;
        }

        if (claim.Generation != (FindConsumer(claim.MemberId)?.Share?.Epoch ?? _generation))
        {
            return ConsumerError.IllegalGeneration;
        }

        FindMember(claim.MemberId)?.Renew(now);
        return ConsumerError.None;
    }

    private void Assign(IReadOnlyDictionary<string, byte[]> assignments, long freeBytes, Instant now)
    {
        var assigned = _members.ConvertAll(
            member => member.Consumer with { Assignment = assignments.GetValueOrDefault(member.Consumer.Id, []) });
        if (!Fits(assigned.Sum(consumer => consumer.CountBytes()) - _members.Sum(member => member.Bytes), freeBytes))
        {
            Refuse(_members[0], ConsumerError.GroupMaxSizeReached);
            Expel([_members[0]], _ => "sent assignments that are too large", now);
            return;
        }

        for (var i = 0; i < assigned.Count; i++)
        {
            _members[i].Consumer = assigned[i];
        }

        _isAssigned = true;
        Save();
    }

    private bool Fits(long addedBytes, long freeBytes) =>
        addedBytes <= 0 || (addedBytes <= freeBytes && Bytes + addedBytes <= ConsumerLimits.GroupBytesMax);

    private void Save()
    {
        Revision++;
        _output.Saves.Add(new SaveMembership(_name, ToMembership()));
    }

    private void Expel(List<LiveMember> members, Func<LiveMember, string> reason, Instant now)
    {
        members.ForEach(
            member => _output.Events.Add(new(ConsumerGroupEventKind.Expelled, _name, member.Consumer, reason(member))));
        Remove(members, "was expelled", now);
    }

    private void Remove(List<LiveMember> members, string reason, Instant now)
    {
        foreach (var member in members)
        {
            Refuse(member, ConsumerError.UnknownMemberId);
            _members.Remove(member);
        }

        BeginRebalance(members[0].Consumer, reason, now);
        MaybeBeginGeneration(now);
    }

    private void Refuse(LiveMember member, ConsumerError error)
    {
        if (member.Ticket is { } ticket)
        {
            _output.Answers.Add(new ConsumerAnswer(ticket, error) { MemberId = member.Consumer.Id });
            member.Ticket = null;
        }
    }

    // A consumer sends no heartbeats while it waits, so its session begins again with the answer.
    private void AnswerWaiting(Func<LiveMember, long, ConsumerAnswer> answer, Instant now)
    {
        foreach (var member in _members)
        {
            if (member.Ticket is { } ticket)
            {
                _output.Answers.Add(answer(member, ticket));
                member.Ticket = null;
                member.Renew(now);
            }
        }
    }

    private ConsumerAnswer AssignmentOf(LiveMember member, long ticket) => new(ticket, ConsumerError.None)
    {
        MemberId = member.Consumer.Id,
        Generation = _generation,
        ProtocolType = _protocolType,
        Protocol = _protocol,
        Assignment = member.Consumer.Assignment,
    };
}
