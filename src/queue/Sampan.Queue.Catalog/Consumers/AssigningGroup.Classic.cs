using Sampan.Base;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>
/// The classic members, while a deployment changes the protocol. Each rebalances alone: its heartbeat tells it to join,
/// its join says which partitions it still has, and its sync gets the next ones. None of them assigns.
/// </summary>
internal sealed partial class AssigningGroup
{
    /// <summary>
    /// Returns a group with the members of a classic one, or null if they use their own assignor. The classic group is
    /// unchanged until <see cref="Replace"/>.
    /// </summary>
    public static AssigningGroup? TryConvert(string name, LiveGroup group, ConsumerCoordinator coordinator, Instant now)
    {
        var (classic, view) = (group.ToMembership(), coordinator.View);
        var members = new List<Consumer>();
        foreach (var member in classic.Members)
        {
            if (ReadSubscription(classic.ProtocolType, member) is not var (_, topics, owned)
                || ClassicFormat.ReadAssignment(member.Assignment) is not { } assigned)
            {
                return null;
            }

            // A cooperative member may still be reading what it had before its last assignment.
            var share = member.Share ?? new MemberShare
            {
                Epoch = classic.Generation,
                Topics = topics,
                Assigned = AssignedTopic.Pack(Resolve(assigned, view)),
                Revoking = AssignedTopic.Pack(Resolve(owned, view).Except(Resolve(assigned, view))),
            };
            members.Add(member with { Share = share });
        }

        var converted = new AssigningGroup(name, classic with { Members = [.. members] }, coordinator, now);
        converted.SavedRevision = group.SavedRevision;
        converted._members.ForEach(member => member.Revision = classic.Revision + 1);
        return converted;
    }

    /// <summary>Takes the place of the classic group, if a member of the consumer protocol has joined.</summary>
    public ILiveGroup Replace(LiveGroup group, Instant now)
    {
        if (_members.TrueForAll(member => member.Consumer.IsClassic()))
        {
            return group;
        }

        _held.AddRange(group.End(now));
        return this;
    }

    /// <inheritdoc/>
    public void Join(long ticket, JoinRequest request, string newId, long freeBytes, Instant now)
    {
        var (sent, isNew) = (request.Consumer, request.Consumer.Id.Length == 0);
        var (known, error) = isNew ? FindPredecessor(newId, sent.InstanceId) : Identify(sent.Id, sent.InstanceId);
        if (error != ConsumerError.None)
        {
            // A classic client does not know this error. It retries until the earlier process has stopped.
            var isEarly = error == ConsumerError.UnreleasedInstanceId;
            Output.RefuseJoin(ticket, request, isEarly ? ConsumerError.CoordinatorLoadInProgress : error);
            return;
        }

        // The classic members need a common protocol when the last other member has left.
        var others = _members.FindAll(member => member != known && member.Consumer.IsClassic());
        if (ReadSubscription(request.ProtocolType, sent) is not var (protocol, topics, owned)
            || !sent.Protocols.Any(
                one => others.TrueForAll(other => other.Consumer.FindProtocol(one.Name) is not null)))
        {
            Output.RefuseJoin(ticket, request, ConsumerError.InconsistentGroupProtocol);
            return;
        }

        var reading = Resolve(owned, _coordinator.View).Select(one => (one.Topic, one.Number));
        var kept = known?.Share.ListOwned().IntersectBy(reading, one => (one.Topic, one.Number)) ?? [];
        var consumer = sent with
        {
            Id = isNew ? newId : sent.Id,
            InstanceId = known is null ? sent.InstanceId : known.Consumer.InstanceId,
            Share = new MemberShare { Topics = topics, Assigned = AssignedTopic.Pack(kept) },
        };
        var (previousEpoch, bytesMax) = (isNew ? null : known?.Share.Epoch, GetBytesMax(freeBytes));
        var member = Fits(known, consumer, bytesMax) ? Admit(known, consumer) : null;
        if (member is null || !TryAdvance(member, PlanStep(member), previousEpoch, bytesMax))
        {
            Output.RefuseJoin(ticket, request, ConsumerError.GroupMaxSizeReached);
            return;
        }

        Answer(member, ClassicAnswerOf(member, ticket, protocol), now);
    }

    /// <inheritdoc/>
    public void Sync(long ticket, SyncRequest request, long freeBytes, Instant now)
    {
        var (member, error) = IdentifyClassic(request.Member);
        if (member is null)
        {
            Output.Answers.Add(new ConsumerAnswer(ticket, error));
            return;
        }

        var answer = ClassicAnswerOf(member, ticket, request.Protocol);
        Answer(member, answer with { Assignment = ClassicFormat.WriteAssignment(member.Share.Assigned) }, now);
    }

    /// <inheritdoc/>
    public ConsumerError Heartbeat(MemberClaim claim, Instant now)
    {
        var (member, error) = IdentifyClassic(claim);
        member?.Renew(now);
        if (member is null || (member.Share.Revoking.Length == 0 && PlanStep(member) == member.Share
            && member.Deadline is null))
        {
            return error;
        }

        member.EnsureDeadline(now);
        return ConsumerError.RebalanceInProgress;
    }

    // Other assignors, such as that of Kafka Streams, expect their own data in an assignment.
    private static (string Protocol, string[] Topics, TopicPartitions[] Owned)? ReadSubscription(
        string type, Consumer consumer) =>
        type is ConsumerProtocol.ConsumerType
        && consumer.Protocols is [{ Metadata.Length: <= ConsumerLimits.GroupBytesMax } first, ..]
        && first.Name is "range" or "roundrobin" or "RoundRobinAssigner" or "sticky" or "cooperative-sticky"
        && first.FindTopics() is { } topics && ClassicFormat.ReadOwned(first.Metadata) is { } owned
            ? (first.Name, [.. topics.Where(topic => topic.Length <= Topic.NameLengthMax)], owned)
            : null;

    private static IEnumerable<AssignedPartition> Resolve(TopicPartitions[] topics, CatalogView view) =>
        AssignedTopic.Unpack(topics.Select(
            topic => new AssignedTopic(topic.Topic, view.FindTopic(topic.Topic)?.Id ?? 0, topic.Partitions)));

    private static ConsumerAnswer ClassicAnswerOf(AssignedMember member, long ticket, string? protocol) =>
        new(ticket, ConsumerError.None)
        {
            Generation = member.Share.Epoch,
            ProtocolType = ConsumerProtocol.ConsumerType,
            Protocol = protocol,
        };

    private (AssignedMember? Member, ConsumerError Error) IdentifyClassic(MemberClaim claim) =>
        Identify(claim.MemberId, claim.InstanceId) switch
        {
            ({ } member, _) when !member.Consumer.IsClassic() => (null, ConsumerError.UnknownMemberId),
            ({ } member, _) when claim.Generation != member.Share.Epoch => (null, ConsumerError.IllegalGeneration),
            var found => found,
        };
}
