using Sampan.Etcd.Keys;
using Sampan.Etcd.Machine.Watches;
using Sampan.Etcd.Maintenance;
using Sampan.Etcd.Runtime.Leases;
using Sampan.Etcd.Runtime.Locks;
using Sampan.Etcd.Runtime.Maintenance;
using Sampan.Etcd.Runtime.Watches;
using Sampan.Etcd.Users;

namespace Sampan.Etcd;

/// <summary>What the services of a store learn from its state machine and its process.</summary>
internal sealed record EtcdObservers
{
    /// <summary>The deadlines of the leases.</summary>
    public required LeaseClock Leases { get; init; }

    /// <summary>The watchers. Their owner runs them.</summary>
    public required EtcdWatches Watches { get; init; }

    /// <summary>The hashes of the members' data; null if they are not compared.</summary>
    public HashComparison? Hashes { get; init; }

    /// <summary>Calls that wait for a lock or an election.</summary>
    public KeyWaits Waits { get; } = new();

    /// <summary>The numbers of written and deleted keys.</summary>
    public ChangeCounts Changes { get; } = new();

    /// <summary>Whether the quota refuses requests.</summary>
    public QuotaAlarm Quota { get; } = new();

    /// <summary>Whether the process has too little memory for more data.</summary>
    public MemoryAlarm Memory { get; } = new();

    /// <summary>The alarms that requests have activated.</summary>
    public ActivatedAlarms Alarms { get; } = new();

    /// <summary>All observers of revisions.</summary>
    public IRevisionObserver Revisions => new RevisionObservers(Waits, Watches, Changes);

    /// <summary>The users and roles.</summary>
    public UserDirectory Users { get; } = new();
}
