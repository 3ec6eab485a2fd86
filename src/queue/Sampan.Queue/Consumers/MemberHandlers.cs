using Sampan.Base;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Kafka;

namespace Sampan.Queue.Consumers;

/// <summary>The requests with which consumers become and remain members of a consumer group.</summary>
internal sealed class MemberHandlers(CoordinatorHost host, TimeSpan initialDelay)
{
    /// <summary>Answers JoinGroup.</summary>
    public async Task JoinGroupAsync(KafkaCall call, CancellationToken cancellation)
    {
        var join = ReadJoin(call);
        join = join with { IsCatalogFull = await host.IsFullForAsync(join.Group, cancellation).ConfigureAwait(false) };
        var answer = await AskAsync(
            call, join.Group, (coordinator, ticket, now) => coordinator.Join(ticket, join, now), cancellation)
            .ConfigureAwait(false);
        if (call.Version < 9 && answer.FormerLeader is { } former)
        {
            // Only a member that does not know that it leads skips the assignment in these versions. Java's client
            // then ignores new partitions until the next rebalance (KIP-814).
            answer = answer with { Leader = former, Members = [] };
        }

        var response = call.Response;
        call.WriteThrottleTime(from: 2);
        response.WriteError(answer.Error);
        response.WriteInt32(answer.Generation);
        call.WriteString(answer.ProtocolType, from: 7);
        response.WriteString(answer.Protocol ?? (call.Version >= 7 ? null : string.Empty));
        response.WriteString(answer.Leader);
        if (call.Version >= 9)
        {
            response.WriteBool(answer.FormerLeader is not null);
        }

        response.WriteString(answer.MemberId.Length > 0 ? answer.MemberId : join.Consumer.Id);
        response.WriteStructs(answer.Members, member =>
        {
            response.WriteString(member.Id);
            call.WriteString(member.InstanceId, from: 5);
            response.WriteBytes(member.FindProtocol(answer.Protocol ?? string.Empty)?.Metadata);
        });
    }

    /// <summary>Answers SyncGroup.</summary>
    public async Task SyncGroupAsync(KafkaCall call, CancellationToken cancellation)
    {
        var request = call.Request;
        var member = call.ReadMember(instanceFrom: 3);
        var protocolType = call.Version >= 5 ? request.ReadNullableString() : null;
        var protocol = call.Version >= 5 ? request.ReadNullableString() : null;
        var assignments = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (var (id, bytes) in request.ReadStructs(() => (request.ReadString(), request.ReadBytes())))
        {
            assignments[id] = bytes.ToArray();
        }

        var sync = new SyncRequest(member, protocolType, protocol, assignments);
        var answer = await AskAsync(
            call, member.Group, (coordinator, ticket, now) => coordinator.Sync(ticket, sync, now), cancellation)
            .ConfigureAwait(false);
        call.WriteThrottleTime(from: 1);
        call.Response.WriteError(answer.Error);
        call.WriteString(answer.ProtocolType, from: 5);
        call.WriteString(answer.Protocol, from: 5);
        call.Response.WriteBytes(answer.Assignment);
    }

    /// <summary>Answers Heartbeat.</summary>
    public async Task HeartbeatAsync(KafkaCall call, CancellationToken cancellation)
    {
        var member = call.ReadMember(instanceFrom: 3);
        var term = await host.FindAsync(cancellation).ConfigureAwait(false);
        var error = call.CheckUse(member.Group, term);
        if (error == ConsumerError.None && term is not null)
        {
            error = term.Call((coordinator, now) => coordinator.Heartbeat(member, now));
        }

        call.WriteThrottleTime(from: 1);
        call.Response.WriteError(error);
    }

    /// <summary>Answers LeaveGroup.</summary>
    public async Task LeaveGroupAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var group = request.ReadString();
        var members = call.Version >= 3
            ? request.ReadStructs(() => new MemberClaim(group, -1, request.ReadString(), call.ReadInstanceId(from: 3)))
            : [new MemberClaim(group, -1, request.ReadString())];
        var error = call.CheckUse(group, await host.FindAsync(cancellation).ConfigureAwait(false));
        var outcomes = new List<(MemberClaim Member, ConsumerError Error)>();
        foreach (var member in members.TakeWhile(_ => error == ConsumerError.None))
        {
            var answer = await AskAsync(
                call, group, (coordinator, ticket, now) => coordinator.Leave(ticket, member, now), cancellation)
                .ConfigureAwait(false);
            outcomes.Add((member, answer.Error));
            error = call.Version < 3 || answer.Error == ConsumerError.NotCoordinator ? answer.Error : error;
        }

        call.WriteThrottleTime(from: 1);
        response.WriteError(error);
        if (call.Version >= 3)
        {
            response.WriteStructs(outcomes, outcome =>
            {
                response.WriteString(outcome.Member.MemberId);
                response.WriteString(outcome.Member.InstanceId);
                response.WriteError(outcome.Error);
            });
        }
    }

    private JoinRequest ReadJoin(KafkaCall call)
    {
        var request = call.Request;
        var group = request.ReadString();
        var sessionMs = request.ReadInt32();
        var rebalanceMs = call.Version >= 1 ? request.ReadInt32() : 0;
        var id = request.ReadString();
        var instance = call.ReadInstanceId(from: 5);
        var protocolType = request.ReadString();
        var protocols = request.ReadStructs(
            () => new ConsumerProtocol(request.ReadString(), request.ReadBytes().ToArray()));
        var reason = call.Version >= 8 ? request.ReadNullableString() : null;
        var consumer = new Consumer(
            id,
            instance,
            call.ClientId,
            call.ClientHost,
            sessionMs,
            rebalanceMs > 0 ? rebalanceMs : sessionMs,
            [.. protocols],
            []);
        return new JoinRequest(group, protocolType, consumer, GetsIdFirst: call.Version >= 4)
        {
            InitialDelay = initialDelay,
            Reason = reason,
        };
    }

    private async Task<ConsumerAnswer> AskAsync(
        KafkaCall call, string group, Action<ConsumerCoordinator, long, Instant> ask, CancellationToken cancellation)
    {
        var term = await host.FindAsync(cancellation).ConfigureAwait(false);
        var error = call.CheckUse(group, term);
        return error == ConsumerError.None && term is not null
            ? await term.AskAsync(ask, cancellation).ConfigureAwait(false)
            : new ConsumerAnswer(0, error);
    }
}
