using Google.Protobuf.Reflection;
using Sampan.Etcd.Keys;
using Sampan.Etcd.Leases;
using Sampan.Etcd.Locks;
using Sampan.Etcd.Maintenance;
using Sampan.Etcd.Members;
using Sampan.Etcd.Runtime.Locks;
using Sampan.Etcd.Users;
using Sampan.Etcd.Watches;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Protocol.Election;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Lock;

namespace Sampan.Etcd;

/// <summary>The etcd v3 services of one store.</summary>
internal static class EtcdServices
{
    /// <summary>
    /// Builds the services. The group may be created later. Until then, requests wait as they wait for a leader.
    /// </summary>
    /// <param name="options">The identity of the store and the limits.</param>
    /// <param name="groups">The groups of the store.</param>
    /// <param name="observers">The observers of the store's state machine.</param>
    /// <param name="audit">Gets the changes of users and members.</param>
    /// <param name="time">The clock of timeouts.</param>
    public static IReadOnlyList<GrpcServiceDefinition> Build(
        EtcdServiceOptions options,
        IGroupDirectory groups,
        EtcdObservers observers,
        AuditLog audit,
        TimeProvider time)
    {
        options.Validate();
        var tokens = TokensOf(options, observers.Users, time);
        var requests = new EtcdRequests(
            options, groups, new Callers(observers.Users, tokens, audit), observers.Alarms, time);
        var quota = new EtcdQuota(requests, observers, time);
        var leases = new LeaseRequests(requests.Group);
        var leader = new LeaderLoss(requests, time);
        var queues = new QueueCalls(requests, quota, new OwnerQueue(observers.Waits));
        var lag = new ApplyLag(() => requests.Status is { } now ? (now.CommitIndex, now.AppliedIndex) : default, time);
        var writes = new WriteGate(options.WaitingWrites, time) { Lag = lag };
        return
        [
            new KvService(requests, quota, writes).Build(Find("KV")),
            new ClusterService(requests, audit).Build(Find("Cluster")),
            new MaintenanceService(requests, quota, observers.Alarms, time).Build(Find("Maintenance")),
            new WatchService(requests, observers.Watches, leader, time).Build(Find("Watch")),
            new LeaseService(requests, quota, new RenewalBatches(leases, time), leases, leader).Build(Find("Lease")),
            new AuthService(requests, observers.Users, tokens, new PasswordChecks(), audit).Build(Find("Auth")),
            new LockService(requests, queues).Build(V3LockReflection.Descriptor.Services[0]),
            new ElectionService(queues, new Elections(observers.Waits), leader)
                .Build(V3ElectionReflection.Descriptor.Services[0], requests),
        ];
    }

    /// <summary>Issues and reads tokens of the kind that the options select.</summary>
    internal static ITokens TokensOf(EtcdServiceOptions options, UserDirectory users, TimeProvider time) =>
        options.Jwt is { } jwt ? new JwtTokens(jwt, time) : new SignedTokens(options, users.TokenUses, time);

    private static ServiceDescriptor Find(string name) => RpcReflection.Descriptor.Services
        .Single(service => string.Equals(service.Name, name, StringComparison.Ordinal));
}
