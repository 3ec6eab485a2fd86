using Sampan.Etcd.Machine.Watches;
using Sampan.Etcd.Runtime.Leases;
using Sampan.Etcd.Runtime.Locks;
using Sampan.Mvcc;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Workloads;

/// <summary>
/// What a process has for all replicas of a group, one after the other: the deadlines of the leases, and the calls that
/// wait for keys. It notifies those calls as events of the process, because callers never run on a worker.
/// </summary>
internal sealed class StoreRuntime : IRevisionObserver
{
    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(5);

    private readonly IRevisionObserver? _checker;

    /// <summary>Creates it for a process. Renewals get this time to arrive before a lease ends.</summary>
    public StoreRuntime(SimulatedProcess process, TimeSpan expiryDelay, IRevisionObserver? checker)
    {
        _checker = checker;
        Process = process;
        Leases = new LeaseClock(process.Clock);
        Expiry = new LeaseExpiry(Leases, expiryDelay, _requestTimeout, process.Clock);
    }

    /// <summary>The process.</summary>
    public SimulatedProcess Process { get; }

    /// <summary>The deadlines of the leases.</summary>
    public LeaseClock Leases { get; }

    /// <summary>Ends expired leases.</summary>
    public LeaseExpiry Expiry { get; }

    /// <summary>The calls. They continue on the thread of the simulation.</summary>
    public KeyWaits Calls { get; } = new(TaskCreationOptions.None);

    /// <inheritdoc/>
    public void OnReset(long revision) => Process.Post(() => Calls.OnReset(revision));

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        _checker?.OnRevision(revision, changes);
        var copy = changes.ToArray();
        Process.Post(() => Calls.OnRevision(revision, copy));
    }
}
