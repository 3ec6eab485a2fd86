using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Etcd;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.Etcd.Runtime.Leases;
using Sampan.Etcd.Runtime.Maintenance;
using Sampan.Etcd.Runtime.Members;
using Sampan.Etcd.Runtime.Watches;
using Sampan.Etcd.Users;
using Sampan.Server.Options;

namespace Sampan.Server.Stores;

/// <summary>
/// The group that stores etcd's keys, its services, and what this store knows of its leases, watchers and users.
/// </summary>
internal sealed class EtcdHosting : IRecordObserver
{
    /// <summary>
    /// Creates the group of a store, whose data is compared with that of the others at this interval, if any. The
    /// observer gets the changes of keys.
    /// </summary>
    public EtcdHosting(
        EtcdServiceOptions options,
        TimeSpan? hashInterval,
        IRevisionObserver changes,
        ILoggerFactory logs,
        TimeProvider time)
    {
        var observers = new EtcdObservers
        {
            Leases = new LeaseClock(time),
            Hashes = hashInterval is { } interval
                ? new HashComparison(options.MemberId, interval, options.RequestTimeout, time)
                : null,
            Watches = new EtcdWatches(new WatchOptions { Seed = RandomBits.Next() }),
        };
        var audit = new AuditLog(logs.CreateLogger("Sampan.Audit"), time);
        (Observers, Audit) = (observers, audit);
        Expiry = new LeaseExpiry(observers.Leases, options.RequestTimeout, time);
        Group = new HostedGroup
        {
            Id = EtcdGroup.Id,
            Machines = new EtcdMachineFactory(
                new EtcdMachineOptions { ClusterId = options.ClusterId, MemberId = options.MemberId },
                new RevisionObservers(observers.Revisions, changes),
                observers.Leases,
                observers.Users,
                observers.Hashes,
                observers.Alarms)
            { MoreGroups = options.MoreGroups, Records = this },
            BuildServices = groups => EtcdServices.Build(options, groups, observers, audit, time),
            LeaderJob = new VoterPromotion(time).RunAsync,
        };
    }

    /// <summary>The group with its services.</summary>
    public HostedGroup Group { get; }

    /// <summary>The leases, watchers and users of this store.</summary>
    public EtcdObservers Observers { get; }

    /// <summary>Gets the changes of users and members, and refused passwords.</summary>
    public AuditLog Audit { get; }

    /// <summary>Ends expired leases.</summary>
    public LeaseExpiry Expiry { get; }

    /// <summary>Reports each new record of a member or a group.</summary>
    public ChangeSignal Records { get; } = new();

    /// <inheritdoc/>
    public void OnRecord() => Records.Raise();

    /// <summary>Returns the options of etcd's services.</summary>
    public static EtcdServiceOptions ServiceOptionsOf(ServerOptions options) => new()
    {
        ClusterId = options.ClusterId,
        MemberId = options.Self.Id,
        Address = StoreSettings.AddressOf(options),
        PeerUrls = options.Members.ToDictionary(
            member => member.Id,
            IReadOnlyList<string> (member) => [ClusterMember.Text(member.PeerUrl)]),
        IsStrict = options.IsStrict,
        RequestBytesMax = options.RequestBytesMax,
        TxnOperationsMax = options.TxnOperationsMax,
        QuotaBytes = options.QuotaBytes,
        TokenLifetime = options.TokenLifetime,
        Jwt = options.Jwt?.Open(),
        RequestTimeout = TimeSpan.FromSeconds(5) + (2 * options.ElectionTimeout),
        WatchProgressInterval = options.WatchProgressInterval,
        LeaderLossTimeout = 3 * options.ElectionTimeout,
        LeaseTtlMin = (long)Math.Ceiling(1.5 * options.ElectionTimeout.TotalSeconds),
    };
}
