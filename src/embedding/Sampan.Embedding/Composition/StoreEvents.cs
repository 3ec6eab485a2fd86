using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions;
using Sampan.Raft.Events;
using Sampan.Store;
using Sampan.Transport;

namespace Sampan.Composition;

/// <summary>
/// Receives the events of a store, its workers and its connections, counts them for metrics, and logs those that matter
/// to an operator. Any thread.
/// </summary>
internal sealed class StoreEvents : IStoreEvents, IPeerEvents, IWorkerAlarm
{
    private readonly IStoreLog _log;
    private readonly ProposalStages? _stages;
    private readonly TaskCompletionSource<string> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the fields below. Events are rare, so one lock suffices. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, (ReplicaId Leader, ulong Term)> _leaders = [];
    private readonly long[] _snapshots = new long[Enum.GetValues<SnapshotEventKind>().Length];
    private long _leaderChanges;
    private long _refusals;
    private long _peersLost;
    private long _slowCalls;
    private long _slowApplies;
    private long _damages;
    private string? _waiting;
    private string? _lastRefusal;

    /// <summary>Creates an observer that logs here, and measures these stages of proposals, if any.</summary>
    public StoreEvents(IStoreLog log, ProposalStages? stages = null)
    {
        _log = log;
        _stages = stages;
    }

    /// <summary>The groups, whose configurations name the stores of replicas; null before the start.</summary>
    public IGroupDirectory? Groups { get; set; }

    /// <summary>Reports each new leader of a group.</summary>
    public ChangeSignal Leaders { get; } = new();

    /// <summary>Completes with the reason when the store failed.</summary>
    public Task<string> Failure => _failure.Task;

    /// <summary>Whether the store failed because the cluster has removed it.</summary>
    public bool IsRemoved { get; private set; }

    /// <summary>The number of leader changes that this store saw.</summary>
    public long LeaderChanges => Read(ref _leaderChanges);

    /// <summary>
    /// The number of refused handshakes, by this store or by others, and of connections that were closed because the
    /// peer is unknown.
    /// </summary>
    public long Refusals => Read(ref _refusals);

    /// <summary>The number of connections to other stores that ended.</summary>
    public long PeersLost => Read(ref _peersLost);

    /// <summary>The number of slow calls of workers.</summary>
    public long SlowCalls => Read(ref _slowCalls);

    /// <summary>Those of them that applied commands.</summary>
    public long SlowApplies => Read(ref _slowApplies);

    /// <summary>The number of files on disk that differed from what this store had written.</summary>
    public long Damages => Read(ref _damages);

    /// <summary>
    /// Why this store may have no leader: the stores that it waits for, and the last refused handshake since a
    /// connection was opened. Null if no reason is known.
    /// </summary>
    public string? Obstacle
    {
        get
        {
            lock (_gate)
            {
                return _waiting is null || _lastRefusal is null
                    ? _waiting ?? _lastRefusal
                    : $"{_waiting}. Last refused connection: {_lastRefusal}";
            }
        }
    }

    /// <inheritdoc/>
    public bool MeasuresProposals => _stages?.AreWanted == true;

    /// <summary>Returns how often this happened to a snapshot.</summary>
    public long CountOf(SnapshotEventKind happened) => Read(ref _snapshots[(int)happened]);

    /// <summary>Reports that the store failed. Only the first reason counts.</summary>
    public void Fail(string reason)
    {
        if (_failure.TrySetResult(reason))
        {
            _log.Failed(reason);
        }
    }

    /// <summary>Reports that the cluster has removed this store.</summary>
    public void FailRemoved(string reason)
    {
        IsRemoved = true;
        Fail(reason);
    }

    /// <summary>Reports that the store failed because a group failed.</summary>
    public void FailGroup(GroupId group, string reason) =>
        Fail(_log.Translate($"The store stops because its group {group} failed: {reason}"));

    /// <summary>Reports that the store failed because a job ended with an exception.</summary>
    public void FailJob(string job, Exception cause)
    {
        _log.Trace(job, cause);
        Fail($"The store stops because its job \"{job}\" failed: {cause.Message}");
    }

    /// <inheritdoc/>
    public void OnRaftEvent(GroupId group, RaftEvent happened)
    {
        if (happened.Kind != RaftEventKind.RoleChanged || happened.Leader == ReplicaId.None)
        {
            return;
        }

        lock (_gate)
        {
            var leader = (happened.Leader, happened.Term);
            if (_leaders.TryGetValue(group, out var last) && last == leader)
            {
                return;
            }

            _leaders[group] = leader;
            _leaderChanges++;
        }

        Leaders.Raise();
        var members = Groups?.TryGet(group, out var found) == true ? found.Status.Configuration : Configuration.Empty;
        var store = StoreDescription.StoreOf(members, happened.Leader);
        _log.Leader(
            group.Value, store is { } known ? _log.NameOf(known) : $"replica {happened.Leader}", happened.Term);
    }

    /// <summary>This store transferred the leadership of a group.</summary>
    public void OnHandedOver(GroupId group) => _log.HandedOver(group.Value);

    /// <summary>Other stores take over from this store for this reason; null when that has ended.</summary>
    public void OnDiverted(string? reason)
    {
        if (reason is null)
        {
            _log.DiversionEnded();
        }
        else
        {
            _log.Diverted(reason);
        }
    }

    /// <inheritdoc cref="IStoreLog.DiskSpace"/>
    public void OnDiskSpace(string? warning) => _log.DiskSpace(warning);

    /// <inheritdoc/>
    public void OnSnapshot(GroupId group, SnapshotEventKind happened) => Count(ref _snapshots[(int)happened]);

    /// <inheritdoc/>
    public void OnApplied(ProposalTimes times) => _stages?.Record(times);

    /// <inheritdoc/>
    public void OnRemark(string remark) => _log.StoreWarning(_log.Translate(remark));

    /// <inheritdoc/>
    public void OnGroupStopped(string remark, Exception? cause) => _log.StoreWarning(_log.Translate(remark), cause);

    /// <inheritdoc/>
    public void OnWaiting(string? reason)
    {
        var translated = reason is null ? null : _log.Translate(reason);
        lock (_gate)
        {
            _waiting = translated;
        }

        if (translated is null)
        {
            _log.Active();
        }
        else
        {
            _log.Waiting(translated);
        }
    }

    /// <inheritdoc/>
    public void OnDamage(string found)
    {
        Count(ref _damages);
        _log.Damage(found);
    }

    /// <inheritdoc/>
    public void OnConnected(StoreId store, string address)
    {
        lock (_gate)
        {
            _lastRefusal = null;
        }

        _log.Connected(store, AddressText.Plain(address));
    }

    /// <inheritdoc/>
    public void OnLost(StoreId store, string reason)
    {
        Count(ref _peersLost);
        _log.Lost(store, reason);
    }

    /// <inheritdoc/>
    public void OnRefused(string whom, string reason)
    {
        var translated = _log.Translate(reason);
        lock (_gate)
        {
            _lastRefusal = translated;
            _refusals++;
        }

        if (Groups?.List().Count == 0)
        {
            _log.WaitingToJoin(_log.Translate(whom), translated);
        }
        else
        {
            _log.Refused(_log.Translate(whom), translated);
        }
    }

    /// <inheritdoc/>
    public void OnSuppressed(string origin, long count)
    {
        Count(ref _refusals, count);
        _log.Suppressed(origin, count);
    }

    /// <inheritdoc/>
    public void OnIntruder(string address, string reason)
    {
        Count(ref _refusals);
        _log.UnknownPeer(AddressText.Plain(address), reason);
    }

    /// <inheritdoc/>
    public void OnCertificatesChanged(string? problem) => _log.Certificates(problem);

    /// <inheritdoc/>
    public void WorkerFailed(string worker, Exception cause)
    {
        if (cause is not FileSystemException)
        {
            _log.Trace(worker, cause);
        }

        Fail(FailureTexts.OfWorker(worker, cause, _log.AfterDamage, _log.AfterMemory));
    }

    /// <inheritdoc/>
    public void WorkerSlow(string worker)
    {
        Count(ref _slowCalls);
        if (worker.StartsWith("apply-worker", StringComparison.Ordinal))
        {
            Count(ref _slowApplies);
        }

        _log.Slow(worker);
    }

    /// <inheritdoc/>
    public void WorkerStalled(string worker) => _log.Stalled(worker);

    private void Count(ref long counter, long count = 1)
    {
        lock (_gate)
        {
            counter += count;
        }
    }

    private long Read(ref long counter)
    {
        lock (_gate)
        {
            return counter;
        }
    }
}
