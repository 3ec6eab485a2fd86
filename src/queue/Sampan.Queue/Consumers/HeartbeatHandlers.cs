using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;

namespace Sampan.Queue.Consumers;

/// <summary>The requests of the consumer protocol (KIP-848), in which the coordinator assigns the partitions.</summary>
internal sealed class HeartbeatHandlers(QueueStore store)
{
    // A member learns of a change only with its next heartbeat, so one that expects a change asks sooner.
    private const int SettledIntervalMs = 1000, MovingIntervalMs = 250;

    /// <summary>Answers ConsumerGroupHeartbeat.</summary>
    public async Task HeartbeatAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (ReadHeartbeat(call), call.Response);
        var term = await store.Consumers.FindAsync(cancellation).ConfigureAwait(false);
        var error = call.CheckUse(request.Group, term);
        var answer = error == ConsumerError.None && term is not null
            ? await AskAsync(term, request, call.Rights, cancellation).ConfigureAwait(false)
            : new ConsumerAnswer(0, error);
        response.WriteThrottleTime();
        response.WriteError(answer.Error);
        response.WriteMessage(answer.Message);
        response.WriteString(answer.Error == ConsumerError.None ? answer.MemberId : null);
        response.WriteInt32(answer.Generation);
        response.WriteInt32(answer.IsSettled ? SettledIntervalMs : MovingIntervalMs);
        response.WriteInt8(answer.Assigned is null ? (sbyte)-1 : (sbyte)1);
        if (answer.Assigned is { } assigned)
        {
            WriteAssignment(response, assigned, hasNames: false);
        }
    }

    /// <summary>Answers ConsumerGroupDescribe. Clients use DescribeGroups for a group that it does not find.</summary>
    public async Task DescribeAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var names = request.ReadValues(request.ReadString).Distinct(StringComparer.Ordinal).ToList();
        var wantsOperations = request.ReadBool();
        var term = await store.Consumers.FindAsync(cancellation).ConfigureAwait(false);
        response.WriteThrottleTime();
        response.WriteStructs(names, name =>
        {
            var found = term?.Call((coordinator, _) => coordinator.FindAssigning(name) is { } group
                ? new Description(group.ListTargets(), group.ToMembership(), $"{group.Phase}")
                : null);
            var error = !call.Rights.MaySeeGroup(name) ? ConsumerError.GroupAuthorizationFailed
                : term is null ? ConsumerError.NotCoordinator
                : found is null ? ConsumerError.GroupIdNotFound
                : !call.MaySeeShares(found.Membership) ? ConsumerError.TopicAuthorizationFailed
                : ConsumerError.None;
            var (targets, membership, state) =
                error == ConsumerError.None && found is not null ? found : new([], Membership.None, string.Empty);
            response.WriteError(error);
            response.WriteMessage(null);
            response.WriteString(name);
            response.WriteString(state);

            // The targets are never behind the group's epoch.
            response.WriteInt32(membership.Generation);
            response.WriteInt32(membership.Generation);
            response.WriteString(membership.Protocol);
            response.WriteStructs(
                [.. membership.Members.Zip(targets)], one => WriteMember(call, one.First, one.Second));
            call.WriteOperations(name, wantsOperations && error == ConsumerError.None);
        });
    }

    private MemberHeartbeat ReadHeartbeat(KafkaCall call)
    {
        var request = call.Request;
        var (group, id, epoch) = (request.ReadString(), request.ReadString(), request.ReadInt32());
        var (instance, rack) = (call.ReadInstanceId(from: 0), request.ReadNullableString());
        var (sessionMs, rebalanceMs) = ((int)store.Options.SessionTimeout.TotalMilliseconds, request.ReadInt32());
        var consumer = new Consumer(id, instance, call.ClientId, call.ClientHost, sessionMs, rebalanceMs, [], []);
        return new MemberHeartbeat(group, consumer, epoch)
        {
            Rack = rack,
            Topics = request.ReadNullableValues(request.ReadString)?.Order(StringComparer.Ordinal).ToArray(),
            Pattern = call.Version >= 1 ? request.ReadNullableString() : null,
            Assignor = request.ReadNullableString(),
            Owned = request
                .ReadNullableStructs(() => (Id: request.ReadUuid(), Numbers: request.ReadValues(request.ReadInt32)))
                ?.SelectMany(topic => topic.Numbers.Select(number => (long.CreateTruncating(topic.Id), number)))
                .ToHashSet(),
        };
    }

    private async Task<ConsumerAnswer> AskAsync(
        CoordinatorTerm term, MemberHeartbeat request, KafkaRights rights, CancellationToken cancellation)
    {
        var problem = request.FindProblem();
        if (request.Epoch >= 0 && Array.Find(request.Topics ?? [], topic => !rights.MaySee(topic)) is { } denied)
        {
            problem = (ConsumerError.TopicAuthorizationFailed, $"the user may not read /sampan/messages/{denied}");
        }

        if (problem is null && request.Epoch == MemberHeartbeat.Joins)
        {
            var isFull = await store.Consumers.IsFullForAsync(request.Group, cancellation).ConfigureAwait(false);
            request = request with { IsCatalogFull = isFull };
        }

        // Matching takes time, so it happens outside the lock that all consumer groups share.
        if (problem is null && request.Epoch >= 0 && (request.Pattern ?? term.Call((coordinator, now) =>
            coordinator.FindAssigning(request.Group)?.FindPatternToMatch(request.Consumer.Id, now))) is { } pattern)
        {
            var view = store.Catalog.View;
            (var matches, problem) = TopicPattern.Match(pattern, view.Topics.Select(topic => topic.Name), store.Time);
            request = request with { Matches = (Array.FindAll(matches, rights.MaySee), view.Version) };
        }

        return await term.AskAsync(
            problem is var (error, message)
                ? (coordinator, ticket, _) => coordinator.Output.Refuse(ticket, request, error, message)
                : (coordinator, ticket, now) => coordinator.Heartbeat(ticket, request, now),
            cancellation).ConfigureAwait(false);
    }

    private void WriteMember(KafkaCall call, Consumer member, AssignedTopic[] target)
    {
        var (response, share) = (call.Response, member.Share ?? new MemberShare());
        response.WriteString(member.Id);
        response.WriteString(member.InstanceId);
        response.WriteString(share.Rack);
        response.WriteInt32(share.IsAway ? MemberHeartbeat.Pauses : share.Epoch);
        response.WriteString(member.ClientId);
        response.WriteString(member.ClientHost);
        response.WriteValues(share.Topics, response.WriteString);
        response.WriteString(share.Pattern.Length > 0 ? share.Pattern : null);
        WriteAssignment(response, share.Assigned, hasNames: true);
        WriteAssignment(response, target, hasNames: true);
        if (call.Version >= 1)
        {
            response.WriteInt8(member.IsClassic() ? (sbyte)0 : (sbyte)1);
        }
    }

    private void WriteAssignment(KafkaWriter response, AssignedTopic[] topics, bool hasNames)
    {
        response.WriteStructs(topics, topic =>
        {
            response.WriteUuid(new UInt128(store.Options.ClusterId, (ulong)topic.Id));
            if (hasNames)
            {
                response.WriteString(topic.Topic);
            }

            response.WriteValues(topic.Partitions, response.WriteInt32);
        });
        response.WriteTags();
    }

    private sealed record Description(AssignedTopic[][] Targets, Membership Membership, string State);
}
