using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Runtime.Leases;
using Sampan.Etcd.Runtime.Locks;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Workloads;

/// <summary>
/// etcd's state machine with leases. It reports their grants, renewals and ends to the checker and then to the clock of
/// its store.
/// </summary>
internal sealed class LeasedMachine : IStateMachine, ILeaseClock
{
    private readonly SimulatedProcess _process;
    private readonly LeaseEndChecker _checker;
    private readonly IStateMachine _machine;
    private readonly ApplyContext _apply = new();
    private readonly ReadContext _read = new();
    private readonly StoreRuntime _runtime;

    // Each lease with the index of its last renewal in the log, whatever the state machine remembers.
    private readonly SortedDictionary<long, (LeaseRecord Lease, ulong RenewedIndex)> _leases = [];
    private LogId _position;

    /// <summary>Creates an empty state machine for a process run of a store.</summary>
    public LeasedMachine(StoreRuntime runtime, LeaseEndChecker checker, GroupId group)
    {
        _runtime = runtime;
        _process = runtime.Process;
        _checker = checker;

        // Equal on all stores, because their results are compared.
        _machine = new EtcdMachineFactory(new EtcdMachineOptions { ClusterId = 1, MemberId = 1 }, runtime, leases: this)
            .Create(group);
    }

    /// <summary>Ends expired leases while this store leads.</summary>
    public LeaseExpiry Expiry => _runtime.Expiry;

    /// <summary>The calls that wait for changed keys at this store.</summary>
    public KeyWaits Waits => _runtime.Calls;

    /// <summary>The number of leases.</summary>
    public int LeaseCount => _leases.Count;

    /// <summary>Names the leases, with the index of their last renewal.</summary>
    public string DescribeLeases() => string.Join(" ", _leases.Select(
        lease => $"lease {lease.Key} ({lease.Value.Lease}, renewed at {lease.Value.RenewedIndex})"));

    /// <inheritdoc/>
    public ulong AppliedIndex => 0;

    /// <summary>The state machine of a group at a store; null if it has none.</summary>
    public static LeasedMachine? Find(SimulatedStore store, GroupId group) =>
        (store.Machines?.Find(group) as CheckedMachine)?.Tested as LeasedMachine;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        for (var i = 0; i < commands.Length; i++)
        {
            _position = commands[i].Position;
            _apply.Begin(_position.Index, commands[i].TimeTicks);
            _apply.Add(context.IsResultWanted(i));
            _machine.Apply(_apply, commands[i..(i + 1)]);
            context.SetResult(i, _apply.ResultOf(0));
        }

        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query)
    {
        _read.Begin(context.Applied);
        _machine.Read(_read, query);
        using var view = _read.View;
        context.Return(view is DeferredAnswer deferred ? deferred.Read() : _read.Answer);
    }

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => _machine.BeginSnapshot();

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot) => _machine.Install(snapshot);

    /// <inheritdoc/>
    public void OnReset(IReadOnlyList<LeaseRecord> leases)
    {
        _leases.Clear();
        foreach (var lease in leases)
        {
            _leases.Add(lease.Id, (lease, lease.RenewedAt));
        }

        _runtime.Leases.OnReset(leases);
    }

    /// <inheritdoc/>
    public void OnGranted(LeaseRecord lease)
    {
        _leases.Add(lease.Id, (lease, _position.Index));
        _checker.Renewed(lease.Id, _position.Index, _process.Now);
        _runtime.Leases.OnGranted(lease);
    }

    /// <inheritdoc/>
    public void OnRenewed(ReadOnlySpan<long> leases, ulong index)
    {
        foreach (var lease in leases)
        {
            if (_leases.TryGetValue(lease, out var found))
            {
                _leases[lease] = (found.Lease, _position.Index);
                _checker.Renewed(lease, _position.Index, _process.Now);
            }
        }

        _runtime.Leases.OnRenewed(leases, index);
    }

    /// <inheritdoc/>
    public void OnEnded(long lease, bool hasExpired)
    {
        Invariant.Holds(_leases.Remove(lease, out var ended));
        if (hasExpired)
        {
            _checker.Expired(ended.Lease, ended.RenewedIndex, _position, _process.Now);
        }

        _runtime.Leases.OnEnded(lease, hasExpired);
    }

    /// <inheritdoc/>
    public long[] KeepAlive(ReadOnlySpan<long> leases) => _runtime.Leases.KeepAlive(leases);

    /// <inheritdoc/>
    public TimeSpan? RemainingOf(long lease, ulong term) => _runtime.Leases.RemainingOf(lease, term);
}
