using Sampan.Base;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The members that use the consumer protocol.</summary>
internal sealed partial class AssigningGroup
{
    // An expression is also matched again without a new topic, because the rights of its user can change.
    private static TimeSpan MatchInterval => TimeSpan.FromMinutes(1);

    /// <summary>Returns the expression of a member if its next heartbeat should bring the matches, or null.</summary>
    public string? FindPatternToMatch(string id, Instant now) =>
        FindMember(id) is { Share.Pattern: { Length: > 0 } pattern, Matched: var matched }
            && (matched.Version != _coordinator.View.Version || matched.Until <= now) ? pattern : null;

    /// <summary>Handles a valid ConsumerGroupHeartbeat that has a member ID.</summary>
    public void Heartbeat(long ticket, MemberHeartbeat request, long freeBytes, Instant now)
    {
        var (id, instance) = (request.Consumer.Id, request.Consumer.InstanceId);
        var (member, error) = request.Epoch == MemberHeartbeat.Joins ? FindPredecessor(id, instance)
            : FindConsumer(id)?.IsClassic() == true ? (null, ConsumerError.UnknownMemberId)
            : Identify(id, instance);
        if (request.Epoch > 0 && member?.Share is { } share
            && (share.IsAway || (request.Epoch != share.Epoch && request.Epoch != share.PreviousEpoch)))
        {
            error = ConsumerError.FencedMemberEpoch;
        }

        if (error != ConsumerError.None)
        {
            Output.Refuse(ticket, request, error);
        }
        else if (request.Epoch == MemberHeartbeat.Leaves)
        {
            Leave(ticket, new MemberClaim(_name, request.Epoch, id, instance), now);
        }
        else if (request.Epoch == MemberHeartbeat.Pauses && member is not null)
        {
            // The share does not grow.
            _ = TryAdvance(member, member.Share with { IsAway = true, Revoking = [] }, null, long.MaxValue);
            Answer(member, new ConsumerAnswer(ticket, error) { Generation = request.Epoch }, now);
        }
        else if (!TryContinue(ticket, member, request, GetBytesMax(freeBytes), now))
        {
            Output.Refuse(ticket, request, ConsumerError.GroupMaxSizeReached);
        }
    }

    // Returns a member with the fields of its request. The result equals the member if the request changes nothing.
    private static Consumer Merge(AssignedMember? known, MemberHeartbeat request)
    {
        var (consumer, share) = known is null || request.Epoch == MemberHeartbeat.Joins
            ? (request.Consumer, new MemberShare { Assigned = known?.Share.Assigned ?? [] })
            : (known.Consumer, known.Share);
        var timeoutMs = request.Consumer.RebalanceTimeoutMs;
        return consumer with
        {
            SessionTimeoutMs = request.Consumer.SessionTimeoutMs,
            RebalanceTimeoutMs = timeoutMs > 0 ? timeoutMs : consumer.RebalanceTimeoutMs,
            Share = share with
            {
                Topics = Choose(share.Topics, request.Topics),
                Matches = Choose(share.Matches, request.Matches?.Topics),
                Pattern = request.Pattern ?? share.Pattern,
                Assignor = request.Assignor ?? share.Assignor,
                Rack = request.Rack ?? share.Rack,
            },
        };

        static string[] Choose(string[] stored, string[]? sent) =>
            sent is null || sent.SequenceEqual(stored, StringComparer.Ordinal) ? stored : sent;
    }

    // Returns null if the request does not tell.
    private static bool? HasGivenUp(MemberHeartbeat request, MemberShare share) => request.Owned is { } owned
        ? !AssignedTopic.Unpack(share.Revoking).Any(one => owned.Contains((one.TopicId, one.Number)))
        : null;

    // Returns the member whose place a join takes. A classic static member does not say when it stops.
    private (AssignedMember? Member, ConsumerError Error) FindPredecessor(string id, string? instance) =>
        (FindMember(id), FindInstance(instance)) switch
        {
            ({ } same, _) when Equal(same.Consumer.InstanceId, instance) => (same, ConsumerError.None),
            ({ }, _) => (null, ConsumerError.FencedInstanceId),
            (_, { Share.IsAway: false } other) when !other.Consumer.IsClassic() =>
                (null, ConsumerError.UnreleasedInstanceId),
            (_, var other) => (other, ConsumerError.None),
        };

    private bool TryContinue(long ticket, AssignedMember? member, MemberHeartbeat request, long bytesMax, Instant now)
    {
        var (consumer, before) = (Merge(member, request), member?.Share);
        if (member is null || consumer != member.Consumer)
        {
            if (!Fits(member, consumer, bytesMax))
            {
                return false;
            }

            member = Admit(member, consumer);
        }

        if (request.Matches is { } matches)
        {
            member.Matched = (matches.Version, now.After(MatchInterval));
            if (before is not null && Equal(before.Pattern, member.Share.Pattern))
            {
                ShareMatches(member, [.. matches.Topics.Except(before.Matches, StringComparer.Ordinal)], bytesMax);
            }
        }

        // A member with the previous epoch has missed an answer, and first gets that answer again.
        if (request.Epoch == member.Share.Epoch && !TryStep(member, request, bytesMax))
        {
            return false;
        }

        var answer = new ConsumerAnswer(ticket, ConsumerError.None)
        {
            Generation = member.Share.Epoch,
            Assigned = request.Epoch != member.Share.Epoch || request.Owned is not null ? member.Share.Assigned : null,
            IsSettled = member.IsSettled,
        };
        Answer(member, answer, now);
        return true;
    }

    // Otherwise the first member would get a new topic entirely, and would then have to give up a part. Each of the
    // others matches again, with the rights of its own user, before it gets a partition.
    private void ShareMatches(AssignedMember first, string[] added, long bytesMax)
    {
        var others = _members.Where(
            one => Equal(one.Share.Pattern, first.Share.Pattern) && one.Matched.Version < first.Matched.Version);
        foreach (var other in added.Length > 0 ? others : [])
        {
            string[] all = [.. other.Share.Matches.Union(added, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
            var consumer = other.Consumer with { Share = other.Share with { Matches = all } };
            if (Fits(other, consumer, bytesMax))
            {
                Admit(other, consumer);
            }
        }
    }

    private bool TryStep(AssignedMember member, MemberHeartbeat request, long bytesMax)
    {
        // A client reports its partitions only when they change, so it does not confirm the loss of partitions that it
        // never took. That includes a topic that was deleted before the client learned its name.
        var before = member.Share;
        if (before.Revoking.Length > 0)
        {
            member.RevokesUnread = HasGivenUp(request, before) ?? member.RevokesUnread;
            if (member.RevokesUnread || before.Revoking.All(topic => _coordinator.View.FindTopic(topic.Id) is null))
            {
                Store(member, member.Consumer with { Share = before with { Revoking = [] } });
            }
        }

        var (next, isJoin) = (PlanStep(member), request.Epoch == MemberHeartbeat.Joins);
        if (next == before && !isJoin)
        {
            return true;
        }

        member.RevokesUnread = HasGivenUp(request, next) ?? isJoin;
        return TryAdvance(member, next, isJoin ? null : request.Epoch, bytesMax);
    }
}
