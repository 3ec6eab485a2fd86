using Sampan.Answers;
using Sampan.Composition;
using Sampan.Etcd.Users;
using Sampan.GroupAccess;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Regions;
using Sampan.Server.Health;

namespace Sampan.Server.KeyValues;

/// <summary>
/// The groups of the key-value store: its regions, and the placement group that knows them. The cluster creates them
/// when a client uses the store for the first time, so others pay nothing for it.
/// </summary>
internal static class KeyValueGroups
{
    /// <summary>Creates what the regions of a store share. Its database is opened with the first key.</summary>
    public static RegionStore CreateStore(MemoryBudget memory, string storeName, string zone) =>
        new(new KeyValueOptions { MemoryBytes = memory.RegionBytes, StoreName = storeName, Zone = zone });

    /// <summary>Declares the groups of a store.</summary>
    public static IReadOnlyList<HostedGroup> Create(RegionStore store)
    {
        var placement = new TypedRange<PlacementState>(
            RegionNumber.Placement.Value,
            RegionNumber.Placement.Value,
            PlacementCommands.CreateSet(),
            isDynamic: false);
        var regions = new RegionRange(store);
        return
        [
            new HostedGroup
            {
                Id = RegionNumber.Placement,
                IsOnDemand = true,
                Machines = placement.Machines,
                Kind = placement,
                StoreJob = store.DecideAsync,
                Appeared = store.Goals.Wake,
            },
            new HostedGroup
            {
                Id = new GroupId(regions.First),
                Last = new GroupId(regions.Last),
                IsOnDemand = true,
                Machines = regions.Machines,
                Kind = regions,
                CopiesMembers = false,
                Problem = store.Problem,
                StoreJob = store.ManageAsync,
            },
        ];
    }

    /// <summary>Builds the services of these groups, and of others that clients may use.</summary>
    /// <param name="host">The store.</param>
    /// <param name="queue">Its message queue.</param>
    /// <param name="rights">Checks the rights of callers.</param>
    /// <param name="users">The users, to whom sessions belong.</param>
    /// <param name="requestTimeout">How long a request may take, with all its repetitions.</param>
    public static IEnumerable<GrpcServiceDefinition> BuildServices(
        StoreHost host, QueueStore queue, KeyRights rights, UserDirectory users, TimeSpan requestTimeout)
    {
        var requests = new GroupRequests(
            host,
            queue.StoreId,
            host.Find,
            group => Has(group) ? RegionChannel.Open(group, host)
                : group == CatalogAccess.Id ? new CatalogChannel(queue, host)
                : new LocalChannel(group, host));
        Base.Invariant.Holds(host.Groups is not null);
        var parts = new ServerParts(host, host.Groups, queue);
        queue.Regions.ServerParts = parts;
        var keys = SampanKeyValueExtensions.KeyValues(host, requestTimeout);
        return
        [
            new GroupService(requests, rights, new UserSessions(users, host), parts).Build(),
            new KvService(new KeyValueRequests(keys), rights).Build(),
        ];
    }

    /// <summary>What the regions of a store share.</summary>
    public static RegionStore? StoreOf(StoreHost host) =>
        host.Find(RegionNumber.ToGroup(RegionNumber.First))?.Shared as RegionStore;

    /// <summary>
    /// Returns why this member cannot run its part of the key-value store; null if it can, or if the cluster has never
    /// used that store.
    /// </summary>
    public static string? ProblemOf(StoreHost? host) =>
        host is not null && StoreOf(host) is { } store && RegionReplicas.HasKeys(store.Replicas.State, host.Groups)
            ? store.Problem
            : null;

    /// <summary>Returns the problems of the regions on the member with this name.</summary>
    public static IEnumerable<Problem> FindProblems(StoreHost host, string name)
    {
        if (ProblemOf(host) is { } reason)
        {
            yield return new(
                "part_missing", Severity.Critical, name, $"On member {name}, {reason.TrimEnd('.')}.",
                "Then restart the member.");
        }

        if (StoreOf(host)?.Space.Warning?.Split(": ", 2) is [var warning, var advice])
        {
            yield return new(
                "disk_low", host.IsShortOfSpace ? Severity.Critical : Severity.Warning, name,
                $"On member {name}, {warning}.", $"{char.ToUpperInvariant(advice[0])}{advice[1..]}.");
        }
    }

    /// <summary>Whether a group belongs to the key-value store.</summary>
    public static bool Has(GroupId group) =>
        group.CompareTo(RegionNumber.Placement) >= 0 && !RegionNumber.IsQueue(RegionNumber.Of(group));
}
