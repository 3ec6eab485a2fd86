using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Kafka;

namespace Sampan.Queue.Consumers;

/// <summary>The requests that find the coordinator, and that list, describe and delete consumer groups.</summary>
internal sealed class GroupHandlers(CoordinatorHost host)
{
    private const sbyte GroupKey = 0;
    private const sbyte TransactionKey = 1;

    /// <summary>Answers FindCoordinator with the leader of the catalog.</summary>
    public async Task FindCoordinatorAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var key = call.Version < 4 ? request.ReadString() : string.Empty;
        var type = call.Version >= 1 ? request.ReadInt8() : GroupKey;
        var keys = call.Version >= 4 ? request.ReadValues(request.ReadString) : [key];
        var leader = type == GroupKey && keys.Exists(call.Rights.MaySeeGroup)
            ? (await host.FindCoordinatorAsync(cancellation).ConfigureAwait(false))?.Through(call.Listener)
            : null;
        call.WriteThrottleTime(from: 1);
        if (call.Version < 4)
        {
            var (error, message) = CheckKey(call, type, key, leader);
            response.WriteError(error);
            call.WriteString(message, from: 1);
            WriteAddress(response, error == KafkaError.None ? leader : null);
            return;
        }

        response.WriteStructs(keys, one =>
        {
            var (error, message) = CheckKey(call, type, one, leader);
            response.WriteString(one);
            WriteAddress(response, error == KafkaError.None ? leader : null);
            response.WriteError(error);
            response.WriteString(message);
        });
    }

    /// <summary>Answers DescribeGroups. As in Kafka, an unknown group is "Dead" and has no error.</summary>
    public async Task DescribeGroupsAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var names = request.ReadValues(request.ReadString).Distinct(StringComparer.Ordinal).ToList();
        var wantsOperations = call.Version >= 3 && request.ReadBool();
        var term = await host.FindAsync(cancellation).ConfigureAwait(false);
        var stored = term is null ? null : await ReadStoredAsync(cancellation).ConfigureAwait(false);
        call.WriteThrottleTime(from: 1);
        response.WriteStructs(names, name =>
        {
            var error = !call.Rights.MaySeeGroup(name) ? ConsumerError.GroupAuthorizationFailed
                : stored is null ? ConsumerError.NotCoordinator
                : ConsumerError.None;
            var (phase, members) = error == ConsumerError.None && term is not null
                ? term.Call((coordinator, _) => (
                    coordinator.GetPhase(name), coordinator.FindMembers(name) ?? stored?.GetValueOrDefault(name)))
                : default;
            response.WriteError(error);
            response.WriteString(name);
            response.WriteString(error != ConsumerError.None ? string.Empty : members is null ? "Dead" : $"{phase}");
            WriteMembers(call, phase, members ?? Membership.None);
            if (call.Version >= 3)
            {
                call.WriteOperations(name, wantsOperations && error == ConsumerError.None);
            }
        });
    }

    /// <summary>Answers ListGroups. Clients ask all members, so only the coordinator lists groups.</summary>
    public async Task ListGroupsAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var states = (call.Version >= 4 ? request.ReadValues(request.ReadString) : [])
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var types = (call.Version >= 5 ? request.ReadValues(request.ReadString) : [])
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var stored = await ReadStoredAsync(cancellation).ConfigureAwait(false);
        var term = await host.FindAsync(cancellation).ConfigureAwait(false);
        var groups = stored is null || term is null ? [] : term.Call((coordinator, _) => stored.Keys
            .Union(coordinator.ListActive(), StringComparer.Ordinal)
            .Select(name => (
                Name: name,
                (coordinator.FindMembers(name) ?? stored[name]).ProtocolType,
                Type: coordinator.FindAssigning(name) is null ? "classic" : "consumer",
                State: coordinator.GetPhase(name).ToString()))
            .ToList());
        groups.RemoveAll(group => (types.Count > 0 && !types.Contains(group.Type))
            || !call.Rights.MaySeeGroup(group.Name)
            || (states.Count > 0 && !states.Contains(group.State)));
        call.WriteThrottleTime(from: 1);
        response.WriteError(stored is null ? KafkaError.CoordinatorNotAvailable
            : term is null && host.Catalog.Status is { IsLeader: true } ? KafkaError.CoordinatorLoadInProgress
            : KafkaError.None);
        response.WriteStructs(groups, group =>
        {
            response.WriteString(group.Name);
            response.WriteString(group.ProtocolType);
            call.WriteString(group.State, from: 4);
            call.WriteString(group.Type, from: 5);
        });
    }

    /// <summary>Answers DeleteGroups.</summary>
    public async Task DeleteGroupsAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var names = request.ReadValues(request.ReadString);
        var term = await host.FindAsync(cancellation).ConfigureAwait(false);
        response.WriteThrottleTime();
        response.WriteLength(names.Count);
        foreach (var name in names)
        {
            var error = call.CheckUse(name, term);
            if (error == ConsumerError.None && term is not null)
            {
                var command = new DeleteConsumerGroup(name);
                call.Audit("delete-consumer-group", command);
                error = await term.DeleteAsync(command, cancellation).ConfigureAwait(false);

                // After one timeout, the other groups are refused at once instead of waiting one after the other.
                term = error == ConsumerError.CoordinatorNotAvailable ? null : term;
            }

            response.WriteString(name);
            response.WriteError(error);
            response.WriteTags();
        }
    }

    // After any other error for a transaction, librdkafka would retry without end.
    private static (KafkaError Error, string? Message) CheckKey(
        KafkaCall call, sbyte type, string key, KafkaMember? leader) => type switch
        {
            TransactionKey => (KafkaError.TransactionalIdAuthorizationFailed, "Sampan has no Kafka transactions"),
            not GroupKey => (KafkaError.InvalidRequest, "the type of the key is unknown"),
            _ when !call.Rights.MaySeeGroup(key) => (
                KafkaError.GroupAuthorizationFailed,
                "a consumer needs the right to write the key /sampan/consumers/ followed by the name of its group"),
            _ when leader is null => (
                KafkaError.CoordinatorNotAvailable, "the catalog has no leader with an address for Kafka's clients"),
            _ => (KafkaError.None, null),
        };

    private static void WriteAddress(KafkaWriter response, KafkaMember? member)
    {
        response.WriteInt32(member?.KafkaId ?? -1);
        response.WriteString(member?.Host ?? string.Empty);
        response.WriteInt32(member?.Port ?? -1);
    }

    // During a classic rebalance, the protocol and the assignments are not settled, so they are left empty.
    private static void WriteMembers(KafkaCall call, GroupPhase phase, Membership membership)
    {
        var response = call.Response;
        var isStable = phase is GroupPhase.Stable or GroupPhase.Reconciling && call.MaySeeShares(membership);
        response.WriteString(membership.ProtocolType);
        response.WriteString(isStable ? membership.Protocol : string.Empty);
        response.WriteStructs(phase == GroupPhase.Empty ? [] : membership.Members, member =>
        {
            response.WriteString(member.Id);
            call.WriteString(member.InstanceId, from: 4);
            response.WriteString(member.ClientId);
            response.WriteString(member.ClientHost);
            var (subscription, assignment) = member.Share is { } share
                ? (ClassicFormat.WriteSubscription(share.ListTopics()), ClassicFormat.WriteAssignment(share.Assigned))
                : (member.FindProtocol(membership.Protocol)?.Metadata, member.Assignment);
            response.WriteBytes(isStable ? subscription : null);
            response.WriteBytes(isStable ? assignment : null);
        });
    }

    // Returns null if the catalog does not answer.
    private async Task<Dictionary<string, Membership>?> ReadStoredAsync(CancellationToken cancellation)
    {
        try
        {
            await host.Catalog.EnsureAsync(cancellation).ConfigureAwait(false);
            var stored = await host.Catalog
                .ReadAsync(ConsumerCoordinator.CopyMemberships, ReadConsistency.Linearizable, cancellation)
                .ConfigureAwait(false);
            return new Dictionary<string, Membership>(stored, StringComparer.Ordinal);
        }
        catch (RaftException)
        {
            return null;
        }
    }
}
