using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Runtime.Locks;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Election;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Workloads;

/// <summary>
/// Clients of etcd's services for locks and elections, which run at the simulated stores. Each queue has one owner at a
/// time, in the order of the create revisions, and an owner keeps its place while its lease lives (I-78). At the end,
/// each client that waits has its turn.
/// </summary>
internal sealed class LockClients : ILeaseClients
{
    private static readonly ByteString _lock = ByteString.CopyFromUtf8("lock");
    private static readonly ByteString _election = ByteString.CopyFromUtf8("election");

    private readonly SimulationWorld _world;
    private readonly RegisterClients _clients;
    private readonly Prng _prng;
    private readonly Dictionary<(GroupId Group, ByteString Queue), OwnerChecker> _owners = [];
    private readonly Dictionary<GroupId, QueueCall> _observers = [];
    private readonly List<LeaseHolder> _holders = [];
    private readonly List<(QueueCall Call, Task Task)> _open = [];
    private bool _hasStopped;

    /// <summary>Creates clients without calls.</summary>
    public LockClients(SimulationWorld world, RegisterClients clients, Prng prng)
    {
        _world = world;
        _clients = clients;
        _prng = prng;
        foreach (var (group, checker) in world.Checkers)
        {
            _owners.Add((group, _lock), new OwnerChecker(checker.History, "lock"));
            _owners.Add((group, _election), new OwnerChecker(checker.History, "election"));
        }
    }

    /// <inheritdoc/>
    public void Start(LeaseHolder holder)
    {
        _holders.Add(holder);
        PlanNext(holder);
    }

    /// <summary>
    /// Clients leave their queues. Those that wait do so when they have had their turn, but observers at once.
    /// </summary>
    public void Stop()
    {
        _hasStopped = true;
        foreach (var observer in _observers.Values)
        {
            observer.Cancel();
        }
    }

    /// <inheritdoc/>
    public bool NeedsLease(LeaseHolder holder) => holder.Queue is not null;

    /// <inheritdoc/>
    public string Describe() => string.Join(
        ", ",
        _holders.Where(NeedsLease)
            .Select(holder => $"client {holder.Number} of group {holder.Group} with lease {holder.Lease} is in the "
                + $"queue {holder.Queue?.Queue.ToStringUtf8()}"));

    /// <inheritdoc/>
    public bool HaveAllEnded()
    {
        Sweep();
        return !_open.Exists(one => one.Call.IsAtMember);
    }

    private void PlanNext(LeaseHolder holder) =>
        _world.PlanAfter(TimeSpan.FromMilliseconds(1 + _prng.NextBelow(20)), () => Next(holder));

    private void Next(LeaseHolder holder)
    {
        if (!_hasStopped && holder.Lease != 0)
        {
            Act(holder);
        }

        if (!_hasStopped || !TryLeave(holder))
        {
            PlanNext(holder);
        }
    }

    private void Act(LeaseHolder holder)
    {
        Sweep();
        if (_prng.Chance(1, 8))
        {
            Observe(holder.Group);
        }

        if (holder.Queue is not { } user)
        {
            Enter(holder, holder.Lease % 2 == 0 ? _lock : _election);
        }
        else if (user.Leaving is { } leaving)
        {
            // Without an answer, the client may still have its place. So it lets its lease end.
            if (!leaving.IsConnected)
            {
                holder.Forget();
            }
        }
        else if (user.Place is { } place)
        {
            Use(holder, user, place);
        }
        else if (!user.Call.IsConnected)
        {
            Enter(holder, user.Queue);
        }
        else if (_prng.Chance(1, 6))
        {
            user.Call.Cancel();
            holder.Queue = null;
        }
    }

    // Returns false while the client waits. A store that is no member may never answer.
    private bool TryLeave(LeaseHolder holder)
    {
        if (holder.Queue is { Leaving: null, Place: { } place } user && NewCall(holder.Group) is { } call)
        {
            Leave(holder, user, place, call);
        }
        else if (holder.Queue is { } other && !(other.Leaving ?? other.Call).IsAtMember)
        {
            holder.Queue = null;
        }

        return holder.Queue is null;
    }

    private void Use(LeaseHolder holder, QueueUser user, QueuePlace place)
    {
        if (NewCall(holder.Group) is not { } call)
        {
            return;
        }

        if (_prng.Chance(1, 3))
        {
            Begin(call, ConfirmAsync(holder, user, place, call));
        }
        else if (user.Queue == _election && _prng.Chance(1, 2))
        {
            Begin(call, ProclaimAsync(holder, user, KeyOf(user, place), call));
        }
        else
        {
            Leave(holder, user, place, call);
        }
    }

    private void Leave(LeaseHolder holder, QueueUser user, QueuePlace place, QueueCall call)
    {
        user.Leaving = call;
        Begin(call, LeaveAsync(holder, user, KeyOf(user, place), call));
    }

    private void Enter(LeaseHolder holder, ByteString queue)
    {
        holder.Queue = null;
        if (NewCall(holder.Group) is { } call)
        {
            var user = new QueueUser(queue, holder.Lease, call);
            holder.Queue = user;
            Begin(call, EnterAsync(holder, user));
        }
    }

    private async Task EnterAsync(LeaseHolder holder, QueueUser user)
    {
        var value = user.Queue == _election ? ByteString.CopyFromUtf8($"{holder.Number}") : null;
        QueuePlace? place = null;
        try
        {
            place = await new OwnerQueue(user.Call.Waits).EnterAsync(user.Queue, user.Lease, value, user.Call)
                .ConfigureAwait(false);
        }
        finally
        {
            Then(() => Entered(holder, user, place));
        }
    }

    private void Entered(LeaseHolder holder, QueueUser user, QueuePlace? place)
    {
        user.Place = place;
        if (place is not null)
        {
            _owners[(holder.Group, user.Queue)].Owned(place.Header.Revision, place.CreateRevision);
        }
        else if (holder.Queue == user)
        {
            holder.Queue = null;
        }
    }

    private async Task ConfirmAsync(LeaseHolder holder, QueueUser user, QueuePlace place, QueueCall call)
    {
        var found = await OwnerQueue.FirstAsync(place.Prefix, ReadConsistency.Linearizable, call).ConfigureAwait(false);
        Then(() =>
        {
            var created = found.Kvs.Count > 0 ? found.Kvs[0].CreateRevision : 0;
            if (created > 0)
            {
                _owners[(holder.Group, user.Queue)].Owned(found.Header.Revision, created);
            }

            Judge(holder, user, created == place.CreateRevision);
        });
    }

    private async Task ProclaimAsync(LeaseHolder holder, QueueUser user, LeaderKey leader, QueueCall call)
    {
        var response = await Elections.ProclaimAsync(leader, ByteString.CopyFromUtf8("new"), call)
            .ConfigureAwait(false);
        Then(() =>
        {
            if (response.Succeeded)
            {
                _owners[(holder.Group, user.Queue)].Owned(response.Header.Revision, leader.Rev);
            }

            Judge(holder, user, response.Succeeded);
        });
    }

    // The service for locks deletes the key without a condition, so it does not repeat the command.
    private async Task LeaveAsync(LeaseHolder holder, QueueUser user, LeaderKey leader, QueueCall call)
    {
        var deletion = new DeleteRangeRequest { Key = leader.Key };
        TxnResponse? response = null;
        try
        {
            response = user.Queue == _election
                ? await Elections.ResignAsync(leader, call).ConfigureAwait(false)
                : await call.SendOnceAsync(
                    new TxnRequest { Success = { new RequestOp { RequestDeleteRange = deletion } } })
                    .ConfigureAwait(false);
        }
        finally
        {
            Then(() => Left(holder, user, leader, response));
        }
    }

    private void Left(LeaseHolder holder, QueueUser user, LeaderKey leader, TxnResponse? response)
    {
        if (response is { Succeeded: true } && response.Responses[0].ResponseDeleteRange.Deleted == 1)
        {
            _owners[(holder.Group, user.Queue)].Owned(response.Header.Revision - 1, leader.Rev);
        }

        if (holder.Queue == user)
        {
            holder.Queue = null;
            if (response is null)
            {
                holder.Forget();
            }
        }
    }

    // An owner keeps its place until it leaves or its lease ends.
    private void Judge(LeaseHolder holder, QueueUser user, bool isOwned)
    {
        var mayHaveLeft = holder.Queue != user || user.Leaving is not null;
        if (!isOwned && !mayHaveLeft && _world.Timeline.Now < holder.ValidUntil)
        {
            _owners[(holder.Group, user.Queue)].Lost(user.Place?.CreateRevision ?? 0);
        }
    }

    // The observer of an election continues at another store.
    private void Observe(GroupId group)
    {
        if (_observers.Remove(group, out var former))
        {
            former.Cancel();
        }

        if (NewCall(group) is { } call)
        {
            _observers.Add(group, call);
            Begin(call, new Elections(call.Waits).ObserveAsync(
                _election, (header, leader) => Seen(group, header, leader), call));
        }
    }

    private Task Seen(GroupId group, ResponseHeader header, Protocol.Mvcc.KeyValue leader)
    {
        Then(() => _owners[(group, _election)].Owned(header.Revision, leader.CreateRevision));
        return Task.CompletedTask;
    }

    private static LeaderKey KeyOf(QueueUser user, QueuePlace place) => new()
    {
        Name = user.Queue,
        Key = place.Key,
        Rev = place.CreateRevision,
        Lease = user.Lease,
    };

    private QueueCall? NewCall(GroupId group)
    {
        var store = _world.Stores[_prng.NextBelow(_world.Stores.Count)];
        return LeasedMachine.Find(store, group) is { } machine
            ? new QueueCall(_world, _clients, store, group, machine.Waits)
            : null;
    }

    // A separate event, because an exception of a check must not end in the task of a call.
    private void Then(Action action) => _world.PlanAfter(TimeSpan.Zero, action);

    private void Begin(QueueCall call, Task task) => _open.Add((call, task));

    // The errors of the group are expected, and those of a client that left.
    private void Sweep() => _open.RemoveAll(one =>
    {
        if (one.Task.Exception?.InnerException is { } failure and not RaftException)
        {
            throw new SimulationFailedException($"a lock or an election failed: {failure.Message}", failure);
        }

        return one.Task.IsCompleted || !one.Call.IsConnected;
    });
}
