using Sampan.Base;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The first step of a rebalance: consumers join, and a new generation begins.</summary>
internal sealed partial class LiveGroup
{
    /// <summary>Adds or updates a member, and answers when its generation has begun.</summary>
    /// <param name="ticket">The number of the request.</param>
    /// <param name="request">The request.</param>
    /// <param name="newId">The ID for a consumer that has none.</param>
    /// <param name="freeBytes">By how much all consumer groups together may still grow.</param>
    /// <param name="now">The present instant.</param>
    public void Join(long ticket, JoinRequest request, string newId, long freeBytes, Instant now)
    {
        var consumer = request.Consumer;
        var known = consumer.Id.Length == 0 ? FindInstance(consumer.InstanceId) : FindMember(consumer.Id);
        if (CheckJoin(request, known, freeBytes) is var error and not ConsumerError.None)
        {
            _output.RefuseJoin(ticket, request, error);
            return;
        }

        if (consumer is { Id.Length: 0, InstanceId: null } && request.GetsIdFirst)
        {
            _offeredIds.Add((newId, now.After(TimeSpan.FromMilliseconds(consumer.SessionTimeoutMs))));
            _output.Answers.Add(new ConsumerAnswer(ticket, ConsumerError.MemberIdRequired) { MemberId = newId });
            return;
        }

        _offeredIds.RemoveAll(offered => Equal(offered.Id, consumer.Id));
        consumer = consumer with
        {
            Id = consumer.Id.Length == 0 ? newId : consumer.Id,
            InstanceId = known is null ? consumer.InstanceId : known.Consumer.InstanceId,
            Assignment = known?.Consumer.Assignment ?? [],
        };
        if (known is not null && Equal(request.ProtocolType, _protocolType)
            && MaybeRejoin(ticket, known, consumer, now))
        {
            return;
        }

        var reason = ReasonOfJoin(known?.Consumer, consumer);
        var member = known ?? new LiveMember(consumer);
        var isReplaced = !Equal(member.Consumer.Id, consumer.Id);
        Refuse(member, isReplaced ? ConsumerError.FencedInstanceId : ConsumerError.RebalanceInProgress);
        (member.Consumer, member.IsOnlyStored, _protocolType) = (consumer, false, request.ProtocolType);
        if (known is null)
        {
            _members.Add(member);
        }

        if (known is null && (_members.Count == 1 || _gathersUntil is not null))
        {
            _gathersUntil = now.After(request.InitialDelay);
        }

        BeginRebalance(consumer, string.IsNullOrEmpty(request.Reason) ? reason : $"{reason} ({request.Reason})", now);
        member.Ticket = ticket;
        MaybeBeginGeneration(now);
    }

    private string ReasonOfJoin(Consumer? before, Consumer after) => before switch
    {
        null => "joined",
        _ when !Equal(before.Id, after.Id) => "restarted",
        _ when !ReadSameTopics(before, after) => "changed its subscription",
        _ => "asked for a new assignment",
    };

    private static bool HaveSameMetadata(Consumer left, Consumer right) =>
        left.Protocols.Length == right.Protocols.Length && left.Protocols.Zip(right.Protocols).All(pair =>
            Equal(pair.First.Name, pair.Second.Name) && pair.First.Metadata.SequenceEqual(pair.Second.Metadata));

    private ConsumerError CheckJoin(JoinRequest request, LiveMember? known, long freeBytes)
    {
        var consumer = request.Consumer;
        var isOffered = consumer.InstanceId is null && _offeredIds.Exists(offered => Equal(offered.Id, consumer.Id));
        if (consumer.Id.Length > 0 && !isOffered
            && Identify(consumer.Id, consumer.InstanceId) is var error and not ConsumerError.None)
        {
            return error;
        }

        var others = _members.FindAll(member => member != known);
        if ((others.Count > 0 && !Equal(request.ProtocolType, _protocolType))
            || !consumer.Protocols.Any(protocol => AllSupport(others, protocol.Name)))
        {
            return ConsumerError.InconsistentGroupProtocol;
        }

        var isFull = known is null && !isOffered && _members.Count + _offeredIds.Count >= ConsumerLimits.MembersMax;
        var before = known is not null ? (known.Consumer with { Assignment = [] }).CountBytes()
            : isOffered ? Consumer.FixedBytes
            : 0;
        return isFull || !Fits(consumer.CountBytes() - before, freeBytes)
            ? ConsumerError.GroupMaxSizeReached
            : ConsumerError.None;
    }

    private static bool AllSupport(List<LiveMember> members, string protocol) =>
        members.TrueForAll(member => member.Consumer.FindProtocol(protocol) is not null);

    // Returns whether the member continues in the present generation, without a rebalance.
    private bool MaybeRejoin(long ticket, LiveMember member, Consumer consumer, Instant now)
    {
        var isRestart = !Equal(member.Consumer.Id, consumer.Id);

        // The first member joins a stable group in order to assign again, for example after a topic has grown. Any
        // other unchanged join is the retry of a request whose answer was lost.
        var continues = isRestart
            ? Phase == GroupPhase.Stable && ReadSameTopics(member.Consumer, consumer)
            : HaveSameMetadata(member.Consumer, consumer)
                && (Phase == GroupPhase.CompletingRebalance || (Phase == GroupPhase.Stable && member != _members[0]));
        if (!continues)
        {
            return false;
        }

        var formerLeader = member == _members[0] ? member.Consumer.Id : null;
        (member.Consumer, member.IsOnlyStored) = (consumer, false);
        member.Renew(now);
        if (isRestart)
        {
            Save();
            _held.Add((Revision, GenerationOf(member, ticket) with { FormerLeader = formerLeader }));
        }
        else
        {
            _output.Answers.Add(GenerationOf(member, ticket));
        }

        return true;
    }

    // The rest of a consumer's metadata, such as the partitions that it owned, differs after each restart.
    private bool ReadSameTopics(Consumer before, Consumer after) => HaveSameMetadata(before, after)
        || (_protocolType is ConsumerProtocol.ConsumerType
            && before.FindProtocol(_protocol)?.FindTopics() is { } earlier
            && after.FindProtocol(_protocol)?.FindTopics() is { } later
            && earlier.SetEquals(later));

    private void BeginRebalance(Consumer cause, string reason, Instant now)
    {
        if (Phase == GroupPhase.PreparingRebalance)
        {
            return;
        }

        _output.Events.Add(new(ConsumerGroupEventKind.RebalanceBegan, _name, cause, reason));
        AnswerWaiting((_, ticket) => new ConsumerAnswer(ticket, ConsumerError.RebalanceInProgress), now);
        Enter(GroupPhase.PreparingRebalance, now);
    }

    private void Enter(GroupPhase phase, Instant now)
    {
        var timeoutMs = _members.Select(member => member.Consumer.RebalanceTimeoutMs).DefaultIfEmpty().Max();
        (Phase, _isAssigned, _deadline) = (phase, false, now.After(TimeSpan.FromMilliseconds(timeoutMs)));
    }

    private void MaybeBeginGeneration(Instant now)
    {
        var isGathering = _members.Count > 0 && now < _gathersUntil && now < _deadline;
        if (isGathering || _members.Exists(member => member.Ticket is null))
        {
            return;
        }

        _gathersUntil = null;
        _generation++;
        Enter(GroupPhase.CompletingRebalance, now);
        if (_members.Count == 0)
        {
            (_protocol, _isAssigned) = (string.Empty, true);
            Save();
            return;
        }

        // Each member votes for its first protocol that all support. A join is refused if there would be none.
        var common = _members[0].Consumer.Protocols.Select(protocol => protocol.Name)
            .Where(name => AllSupport(_members, name))
            .ToList();
        var votes = _members.ConvertAll(
            member => member.Consumer.Protocols.Select(protocol => protocol.Name).First(common.Contains));
        _protocol = common.OrderByDescending(name => votes.Count(vote => Equal(vote, name))).First();
        AnswerWaiting(GenerationOf, now);
    }

    private ConsumerAnswer GenerationOf(LiveMember member, long ticket) => AssignmentOf(member, ticket) with
    {
        Assignment = default,
        Leader = _members[0].Consumer.Id,
        Members = member == _members[0] ? _members.ConvertAll(one => one.Consumer) : [],
    };
}
