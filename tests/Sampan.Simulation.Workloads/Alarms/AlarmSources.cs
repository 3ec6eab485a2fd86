using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Protocol.Etcd;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Alarms;

/// <summary>
/// Clients that raise and resolve alarms while the leaders send them. At the end all receivers work, and must learn of
/// an alarm that lasts, and then of its end (I-84).
/// </summary>
internal sealed class AlarmSources(SimulationWorld world, RegisterClients clients, AlarmChecker checker, Prng prng)
    : ILeaseClients
{
    // After the faults of the cluster, so many changes still meet those of leaders and receivers.
    private const int ChangesAfterFaults = 30;

    // The end of an alarm that often returns is reported after 32 minutes of the leader's clock.
    private static readonly TimeSpan _deliveryLimit = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(5);

    private readonly AlarmLeaders _leaders = new(world, clients, checker, prng.Fork());
    private int _changesLeft = int.MaxValue;
    private bool _hasEnded;

    /// <inheritdoc/>
    public void Start(LeaseHolder holder)
    {
        if (_leaders.TryStart())
        {
            Next();
        }
    }

    /// <inheritdoc/>
    public void Stop() => _changesLeft = ChangesAfterFaults;

    /// <inheritdoc/>
    public bool NeedsLease(LeaseHolder holder) => !_hasEnded;

    /// <inheritdoc/>
    public bool HaveAllEnded() => _hasEnded;

    /// <inheritdoc/>
    public string Describe() => $"{_changesLeft} changes of alarms are left; {_leaders.Describe()}";

    private void Next()
    {
        if (_changesLeft == 0)
        {
            _leaders.Repair();
            Deliver(isRaised: true, then: () => Deliver(isRaised: false, then: () => _hasEnded = true));
            return;
        }

        _changesLeft--;
        var key = $"{AlarmChecker.Keys.ItemsOf($"disk{prng.NextBelow(4)}")}{prng.NextBelow(2)}";
        Change(key, isRaised: prng.Chance(1, 2), answered: _ => { });
        world.PlanAfter(TimeSpan.FromMilliseconds(prng.NextBelow(200)), Next);
    }

    // Retries the change until the cluster has stored it, and waits until all receivers know of it.
    private void Deliver(bool isRaised, Action then) =>
        Change($"{AlarmChecker.Keys.ItemsOf("backup")}default", isRaised, isStored => world.PlanAfter(_interval, () =>
        {
            if (isStored)
            {
                AwaitReceivers(world.Timeline.Now.After(_deliveryLimit), then);
            }
            else
            {
                Deliver(isRaised, then);
            }
        }));

    private void AwaitReceivers(Instant deadline, Action then)
    {
        var missing = _leaders.Describe();
        if (missing.Length == 0)
        {
            then();
        }
        else if (world.Timeline.Now > deadline)
        {
            throw new SimulationFailedException($"{missing} (I-84)");
        }
        else
        {
            world.PlanAfter(_interval, () => AwaitReceivers(deadline, then));
        }
    }

    private void Change(string key, bool isRaised, Action<bool> answered)
    {
        var bytes = ByteString.CopyFromUtf8(key);
        var put = new PutRequest { Key = bytes, Value = ByteString.CopyFromUtf8("It needs attention") };
        var command = isRaised
            ? EtcdCodec.Encode(EtcdCommandKind.Put, put.ToByteArray())
            : EtcdCodec.Encode(EtcdCommandKind.DeleteRange, new DeleteRangeRequest { Key = bytes }.ToByteArray());
        var store = world.Stores[prng.NextBelow(world.Stores.Count)];
        var isSent = clients.TrySend(
            store, AlarmChecker.Group, command, term: null,
            call => answered(call.Failure is null && !call.IsCancelled));
        if (!isSent)
        {
            answered(false);
        }
    }
}
