using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Runtime.Leases;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Simulation.Alarms;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Workloads;

/// <summary>
/// Clients that hold leases and use locks and elections with them. While a client keeps its lease alive, the lease must
/// exist (I-77). Without keep-alives, all leases end: each store runs <see cref="LeaseExpiry"/>.
/// </summary>
internal sealed class LeaseHolders : IPartClients
{
    private const int HoldersPerGroup = 6;
    private const long TtlSeconds = 1;

    private static readonly TimeSpan _checkInterval = TimeSpan.FromMilliseconds(50);

    private readonly SimulationWorld _world;
    private readonly RegisterClients _clients;
    private readonly Prng _prng;
    private readonly ILeaseClients _users;
    private readonly List<LeaseHolder> _holders = [];
    private long _lastLease;
    private long _lastQuery;
    private bool _hasStopped;

    /// <summary>Creates clients without leases.</summary>
    public LeaseHolders(SimulationWorld world, RegisterClients clients, AlarmChecker? alarms, Prng prng)
    {
        _world = world;
        _clients = clients;
        _prng = prng;
        _users = alarms is not null
            ? new AlarmSources(world, clients, alarms, prng.Fork())
            : new LockClients(world, clients, prng.Fork());
        foreach (var group in world.Groups.Keys.Where(group => alarms is null || group == AlarmChecker.Group))
        {
            var count = alarms is null ? HoldersPerGroup : 1;
            _holders.AddRange(Enumerable.Range(1, count).Select(number => new LeaseHolder(group, number)));
        }
    }

    /// <summary>The state machines of a run.</summary>
    public static MachineUnderTest NewMachine(SimulationWorld world, AlarmChecker? alarms)
    {
        var checkers = world.Checkers.ToDictionary(
            pair => pair.Key, pair => new LeaseEndChecker(pair.Value.History, world.Shape.ClockRatePpmMax));

        // One for all replicas of a group that a process has, one after the other.
        var runtimes = new Dictionary<(SimulatedProcess, GroupId), StoreRuntime>();
        return new MachineUnderTest
        {
            Create = () => throw new NotSupportedException("a state machine with leases needs a clock"),
            CreateReplica = (store, group) =>
            {
                var process = world.StoreOf(store).Process
                    ?? throw new InvalidOperationException("the store does not run");
                if (!runtimes.TryGetValue((process, group), out var own))
                {
                    own = new StoreRuntime(
                        process, _checkInterval, group == AlarmChecker.Group ? alarms : null);
                    runtimes.Add((process, group), own);
                }

                return new LeasedMachine(own, checkers[group], group);
            },
            NextCommand = prng => EtcdCodec.Encode(EtcdCommandKind.Put, new PutRequest
            {
                Key = ByteString.CopyFromUtf8($"k{prng.NextBelow(4)}"),
                Lease = prng.NextBelow(8),
            }.ToByteArray()),
        };
    }

    /// <summary>Begins.</summary>
    public void Start()
    {
        _holders.ForEach(PlanNext);
        _holders.ForEach(_users.Start);
    }

    /// <summary>
    /// The clients leave their locks and elections, and then no longer keep their leases alive. A client that waits has
    /// its turn before.
    /// </summary>
    public void Stop()
    {
        _hasStopped = true;
        _users.Stop();
    }

    /// <inheritdoc/>
    public void AwaitEnd(Recovery recovery)
    {
        if (_users is AlarmSources)
        {
            recovery.BeginWait(times: 10);
        }

        recovery.Await(HaveAllLeft, DescribeQueues);
        recovery.BeginWait();
    }

    /// <inheritdoc/>
    public void AwaitCleanup(Recovery recovery)
    {
        recovery.BeginWait(_users is AlarmSources ? 4 : 1);
        recovery.Await(HaveAllEnded, DescribeRest);
    }

    /// <summary>Whether all clients have left.</summary>
    public bool HaveAllLeft() => !_holders.Exists(_users.NeedsLease);

    /// <summary>Names the clients that have not left.</summary>
    public string DescribeQueues() => _users.Describe();

    /// <summary>Whether no replica has a lease, and no call waits for a lock.</summary>
    public bool HaveAllEnded() => _world.Groups.Keys.All(group =>
        _world.Stores.All(store => LeasedMachine.Find(store, group) is not { LeaseCount: > 0 }))
        && _users.HaveAllEnded();

    /// <summary>Names the leases and calls that have not ended.</summary>
    public string DescribeRest() => string.Join(", ", _world.Groups.Keys.SelectMany(group => _world.Stores
        .Select(store => (store, machine: LeasedMachine.Find(store, group)))
        .Where(one => one.machine is { LeaseCount: > 0 })
        .Select(one => $"store {one.store.Id} has {one.machine?.DescribeLeases()} of group {group}")))
        + (_users.HaveAllEnded() ? string.Empty : "; some call for a lock has not ended");

    /// <summary>A store runs. It checks the leases of its groups at intervals.</summary>
    public void Started(SimulatedStore store)
    {
        foreach (var group in _world.Groups.Keys)
        {
            PlanCheck(store, store.ProcessRun, group);
        }
    }

    private void PlanCheck(SimulatedStore store, ulong processRun, GroupId group) => _world.PlanAfter(
        _checkInterval,
        () =>
        {
            if (store.ProcessRun == processRun && store.Groups is { } groups)
            {
                _ = CheckAsync(store, groups, group);
            }
        });

    // As in the server, the next check follows after a failure too.
    private async Task CheckAsync(SimulatedStore store, IGroupDirectory groups, GroupId group)
    {
        var (processRun, check) = (store.ProcessRun, Task.CompletedTask);
        if (LeasedMachine.Find(store, group) is { } machine && groups.TryGet(group, out var raftGroup))
        {
            var status = raftGroup.Status;
            check = machine.Expiry.CheckAsync(
                status, (command, limit) => ProposeAsync(store, group, command, status.Term, limit), default);
            await check.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _world.PlanAfter(TimeSpan.Zero, () =>
        {
            if (check.Exception?.InnerException is { } failure and not RaftException)
            {
                throw new SimulationFailedException($"a check of leases failed: {failure.Message}", failure);
            }

            PlanCheck(store, processRun, group);
        });
    }

    private Task ProposeAsync(
        SimulatedStore store, GroupId group, byte[] command, ulong term, CancellationToken cancellation)
    {
        var answer = new TaskCompletionSource();
        var isSent = _clients.TrySend(store, group, command, term, call =>
        {
            if (call.Failure is not null)
            {
                answer.SetException(call.Failure);
            }
            else if (call.IsCancelled)
            {
                answer.SetCanceled(CancellationToken.None);
            }
            else
            {
                answer.SetResult();
            }
        });
        if (!isSent)
        {
            answer.SetCanceled(CancellationToken.None);
        }
        else if (LeaseCodec.CountExpired(command.AsSpan(1)) > 0)
        {
            RenewLate(group);
        }

        return answer.Task.WaitAsync(cancellation);
    }

    // Some clients keep their lease alive while its end is on its way to the log, but not after they have left: a lease
    // could then outlive the wait for its end.
    private void RenewLate(GroupId group)
    {
        foreach (var holder in _holders.Where(holder => holder.Group == group && holder.Lease != 0))
        {
            if (_prng.Chance(1, 4))
            {
                _world.PlanAfter(TimeSpan.FromMicroseconds(_prng.NextBelow(500)), () => RenewUnlessStopped(holder));
            }
        }
    }

    private void RenewUnlessStopped(LeaseHolder holder)
    {
        if (!_hasStopped)
        {
            Renew(holder);
        }
    }

    // Some pauses last about as long as a lease, so that keep-alives arrive while it ends.
    private void PlanNext(LeaseHolder holder)
    {
        var isLong = !_hasStopped && _prng.Chance(1, 6);
        _world.PlanAfter(
            TimeSpan.FromMilliseconds(isLong ? 950 + _prng.NextBelow(300) : 20 + _prng.NextBelow(250)),
            () => Act(holder));
    }

    private void Act(LeaseHolder holder)
    {
        if (_hasStopped && !_users.NeedsLease(holder))
        {
            return;
        }

        if (holder.Lease == 0 || (!_hasStopped && _prng.Chance(1, 20)))
        {
            // The former lease ends by itself.
            holder.Forget();
            Grant(holder);
        }
        else
        {
            Renew(holder);
        }

        PlanNext(holder);
    }

    private void Grant(LeaseHolder holder)
    {
        var id = ++_lastLease;
        var request = new LeaseGrantRequest { ID = id, TTL = TtlSeconds };
        Send(holder, EtcdCodec.Encode(EtcdCommandKind.LeaseGrant, request.ToByteArray()), (sentAt, _) =>
        {
            if (holder.Lease == 0)
            {
                holder.Lease = id;
                Extend(holder, sentAt);
            }
        });
    }

    // As the service does: first in the leader's memory, and in the log if that is needed or the leader runs an earlier
    // release.
    private void Renew(LeaseHolder holder)
    {
        var (lease, sentAt) = (holder.Lease, _world.Timeline.Now);

        // The second lease does not exist. It makes each query different, because the answer depends on a clock, and
        // answers to the same query are compared.
        var query = LeaseCodec.Encode(EtcdQueryKind.LeaseKeepAlive, [lease, -++_lastQuery]);
        _clients.TryAskLeader(AnyStore(), holder.Group, query, call =>
        {
            if (call.IsCancelled || (call.Failure is { } failure && failure.Code != RaftErrorCode.InvalidRequest))
            {
                return;
            }

            var ttl = call.Failure is null
                && EtcdCodec.Decode(call.Seen.Answer[RegisterCodec.PairBytes..], out var response) == EtcdError.None
                    ? LeaseCodec.DecodeRenewal(response.Span).Ttls.Span[0]
                    : LeaseRenewal.NeedsLog;
            if (ttl != LeaseRenewal.NeedsLog)
            {
                Renewed(holder, lease, ttl, sentAt);
            }
            else if (holder.Lease == lease)
            {
                RenewInLog(holder);
            }
        });
    }

    private void RenewInLog(LeaseHolder holder)
    {
        var lease = holder.Lease;
        Send(holder, LeaseCodec.EncodeRenewal([lease]), (sentAt, response) =>
            Renewed(holder, lease, LeaseCodec.DecodeRenewal(response.Span).Ttls.Span[0], sentAt));
    }

    private void Renewed(LeaseHolder holder, long lease, long ttl, Instant sentAt)
    {
        if (holder.Lease != lease)
        {
            return;
        }

        if (ttl > 0)
        {
            Extend(holder, sentAt);
            return;
        }

        if (_world.Timeline.Now < holder.ValidUntil)
        {
            Fail(holder, "has lost its lease, which it kept alive");
        }

        holder.Forget();
    }

    private static void Extend(LeaseHolder holder, Instant sentAt) => holder.ValidUntil = Instant.Max(
        holder.ValidUntil, sentAt.After(TimeSpan.FromSeconds(TtlSeconds) / 1.1));

    // Sends a command through any store. Only a success has a response.
    private void Send(LeaseHolder holder, byte[] command, Action<Instant, ReadOnlyMemory<byte>> succeeded)
    {
        var sentAt = _world.Timeline.Now;
        _clients.TrySend(AnyStore(), holder.Group, command, term: null, call =>
        {
            if (call.Failure is null && !call.IsCancelled
                && EtcdCodec.Decode(call.Written.Result[RegisterCodec.PairBytes..], out var response) == EtcdError.None)
            {
                succeeded(sentAt, response);
            }
        });
    }

    private SimulatedStore AnyStore() => _world.Stores[_prng.NextBelow(_world.Stores.Count)];

    private void Fail(LeaseHolder holder, string what) =>
        _world.Checkers[holder.Group].History.Fail("I-77", $"client {holder.Number} {what}");
}
