using Grpc.Core;
using Quartz;
using Sampan.Connections;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>
/// This process as a node: its record in the cluster, which ends with its session, and its part in the recovery of
/// other nodes.
/// </summary>
internal sealed class JobNode(
    JobDatabase jobs,
    EtcdSharedSession sessions,
    RunningJobs running,
    RunReports reports,
    HeldTriggers held,
    TimeProvider time,
    SchedulerServices scheduler)
{
    private readonly Signal _work = new(time);
    private readonly Signal _interrupts = new(time);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private string _instance = string.Empty;
    private EtcdSession? _session;
    private long _lostLease;
    private bool _isStarted;
    private bool _isAllowed;
    private bool _isDraining;
    private string? _failure;

    /// <summary>What this node declares.</summary>
    public Declarations Declarations { get; } = new(scheduler);

    /// <summary>Why the node cannot start jobs at the moment; null if it can or need not.</summary>
    public string? Failure
    {
        get
        {
            lock (_gate)
            {
                return _failure;
            }
        }
    }

    /// <summary>The instance ID of the scheduler.</summary>
    public string Instance
    {
        get
        {
            lock (_gate)
            {
                return _instance;
            }
        }

        set
        {
            lock (_gate)
            {
                _instance = value;
            }
        }
    }

    // Whether jobs start here. Call it with the lock.
    private bool IsActive => _isStarted && _isAllowed && !_isDraining;

    /// <summary>Sets whether the scheduler of this process runs. In standby, other nodes start its jobs.</summary>
    public void SetStarted(bool isStarted)
    {
        lock (_gate)
        {
            _isStarted = isStarted;
        }

        _work.Set();
    }

    /// <summary>
    /// Leaves all further jobs to other nodes, and waits for the running ones. They can still use the scheduler, which
    /// refuses all calls during its own shutdown.
    /// </summary>
    public async Task DrainAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            _isDraining = true;
        }

        _work.Set();
        await running.WhenIdleAsync().WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Lets jobs start here only while this instance may work. Before and afterwards, other nodes start them. Without
    /// a lifetime, the instance may always work.
    /// </summary>
    public async Task FollowAsync(InstanceLifetime? lifetime, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            stop, lifetime?.Stopping ?? CancellationToken.None);
        await (lifetime?.Ready ?? Task.CompletedTask).WaitAsync(end.Token).ConfigureAwait(false);
        SetAllowed(true);
        await Task.Delay(Timeout.InfiniteTimeSpan, time, end.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        SetAllowed(false);
    }

    /// <summary>Publishes the declared triggers as soon as they are known.</summary>
    public async Task DeclareAsync(CancellationToken stop)
    {
        await scheduler.Start.Completion.WaitAsync(stop).ConfigureAwait(false);
        _work.Set();
    }

    /// <summary>Looks for work, because documents have changed.</summary>
    public void Changed()
    {
        _work.Set();
        _interrupts.Set();
    }

    /// <summary>The record of this node, or null if it may not start jobs. Call it in a transaction.</summary>
    public StoredNode? Find(JobTables tables)
    {
        lock (_gate)
        {
            return IsActive && _session is { IsLost: false } session
                ? tables.Find(jobs.Paths.OfNode(session.LeaseId)) as StoredNode
                : null;
        }
    }

    /// <summary>The session of this node; 0 without one.</summary>
    public long Lease
    {
        get
        {
            lock (_gate)
            {
                return _session?.LeaseId ?? 0;
            }
        }
    }

    /// <summary>Whether the session with which a job has started is lost.</summary>
    public bool IsLost(long lease)
    {
        lock (_gate)
        {
            return _session?.LeaseId != lease || _session.IsLost;
        }
    }

    /// <summary>Keeps the record of the node, and recovers jobs of failed nodes.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await jobs.Loaded.WaitAsync(stop).ConfigureAwait(false);
        var delay = new RetryDelay(time);
        while (true)
        {
            try
            {
                await JoinAsync(stop).ConfigureAwait(false);
                await RecoverAsync(stop).ConfigureAwait(false);
                var limit = await ReportHeldAsync(stop).ConfigureAwait(false);
                SetFailure(null);
                delay.Reset();
                await _work.WaitAsync(limit, stop).ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                SetFailure(exception.Message);
                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
            catch (SchedulerException exception)
            {
                // A job of a failed node cannot be stored again, for example because its trigger cannot be read.
                SetFailure(exception.Message);
                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Interrupts the jobs of a lost session, and those for which another node asks it. A job that has not begun yet
    /// cannot be interrupted, so this is repeated.
    /// </summary>
    public async Task InterruptAsync(Func<string, ValueTask<bool>> interrupt, CancellationToken stop)
    {
        var delay = new RetryDelay(time);
        while (true)
        {
            var isDone = true;
            foreach (var id in FindInterrupted())
            {
                // Before the call, because the job can end at once.
                running.SetInterrupted(id, isInterrupted: true);
                var isInterrupted = false;
                try
                {
                    isInterrupted = await interrupt(id).ConfigureAwait(false);
                }
                catch (SchedulerException)
                {
                    // The scheduler is stopping, or could not ask for the job.
                }

                if (!isInterrupted)
                {
                    running.SetInterrupted(id, isInterrupted: false);
                    isDone = false;
                }
            }

            if (isDone)
            {
                delay.Reset();
                await _interrupts.WaitAsync(stop).ConfigureAwait(false);
            }
            else
            {
                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Deletes the record of this node, so that others take over its triggers at once. If jobs still run, the record
    /// only says that no further ones start here.
    /// </summary>
    public async Task LeaveAsync(CancellationToken cancellation)
    {
        if (Lease is not 0 and var lease)
        {
            await jobs.ChangeAsync(
                transaction =>
                {
                    if (transaction.Find<StoredNode>(jobs.Paths.OfNode(lease)) is not { } node)
                    {
                        return false;
                    }

                    if (transaction.Tables.Firings.Any(firing => firing.NodeLease == lease))
                    {
                        transaction.Put(CreateRecord(lease, node.Instance, isStandby: true));
                    }
                    else
                    {
                        transaction.Delete(node);
                    }

                    return true;
                },
                isVerified: false,
                cancellation).ConfigureAwait(false);
        }
    }

    // Returns when to look again. An instance that has not joined with its declarations cannot judge the triggers.
    private async Task<TimeSpan> ReportHeldAsync(CancellationToken stop)
    {
        var hasJoined = Lease != 0 && Declarations.Own is not null;
        var triggers = jobs.Read(Declarations.FindHeld);
        return hasJoined ? await held.ReportAsync(triggers, stop).ConfigureAwait(false) : Timeout.InfiniteTimeSpan;
    }

    private StoredNode CreateRecord(long lease, string instance, bool isStandby) =>
        StoredNode.Create(jobs.Paths, lease, instance, isStandby, scheduler.Application, Declarations.Own);

    private void SetAllowed(bool isAllowed)
    {
        lock (_gate)
        {
            _isAllowed = isAllowed;
        }

        _work.Set();
    }

    private List<string> FindInterrupted()
    {
        long lost;
        lock (_gate)
        {
            lost = _session is { IsLost: true } session ? session.LeaseId : _lostLease;
        }

        var lease = Lease;
        var requested = jobs.Read(tables => tables.Firings
            .Where(firing => firing.NodeLease == lease && firing.InterruptRequested is not null)
            .Select(firing => firing.Id).ToList());
        return
        [
            .. running.NotInterrupted(lost),
            .. running.NotInterrupted(lease).Intersect(requested, StringComparer.Ordinal),
        ];
    }

    private async Task JoinAsync(CancellationToken stop)
    {
        bool isActive;
        string instance;
        EtcdSession? before;
        lock (_gate)
        {
            (isActive, instance, before) = (IsActive, _instance, _session);
        }

        if (!isActive && before is null)
        {
            return;
        }

        var session = before is { IsLost: false } ? before : await OpenAsync(before, stop).ConfigureAwait(false);
        try
        {
            var path = jobs.Paths.OfNode(session.LeaseId);
            await jobs.ChangeAsync(
                transaction =>
                {
                    if (transaction.Find<StoredNode>(path) is not { } node || node.IsStandby == isActive
                        || (node.Declared is null && Declarations.Own is not null))
                    {
                        transaction.Put(CreateRecord(session.LeaseId, instance, !isActive));
                    }

                    Declarations.Mark(transaction);
                    return 0;
                },
                isVerified: false,
                stop).ConfigureAwait(false);
        }
        catch (EtcdException exception) when (exception.Code == StatusCode.NotFound)
        {
            session.Lose("the cluster has ended its lease");
            throw;
        }
    }

    private async Task<EtcdSession> OpenAsync(EtcdSession? before, CancellationToken stop)
    {
        if (before is not null && running.NotInterrupted(before.LeaseId).Count is > 0 and var count)
        {
            Log.JobsInterrupted(scheduler.Logger, count, before.LeaseId);
        }

        var session = await sessions.GetAsync(stop).ConfigureAwait(false);
        lock (_gate)
        {
            (_session, _lostLease) = (session, before?.LeaseId ?? 0);
        }

        // Not disposed, because the session ends with the process.
        session.Lost.Register(Changed);
        Log.NodeJoined(scheduler.Logger, session.LeaseId);
        return session;
    }

    private async Task RecoverAsync(CancellationToken stop)
    {
        var lease = Lease;
        if (lease == 0 || IsLost(lease))
        {
            return;
        }

        var found = jobs.Read(tables => RecoveryPlans.Find(tables, jobs.Paths)
            .Concat(tables.Firings.Where(firing => firing.NodeLease == lease && running.IsForgotten(firing))).ToList());
        foreach (var firing in found)
        {
            var isOwn = firing.NodeLease == lease;
            if (!isOwn && !await reports.TryRaiseLostAsync(firing, stop).ConfigureAwait(false))
            {
                _work.Set();
                continue;
            }

            var lost = reports.DescribeLost(firing);
            var (_, isRestarted) = await jobs.ChangeAsync(
                transaction => RecoveryPlans.Recover(transaction, firing, isOwn, time), isVerified: false, stop)
                .ConfigureAwait(false);
            if (isRestarted is not null && !isOwn)
            {
                reports.AddLost(lost, isRestarted.Value);
            }

            if (isRestarted == true)
            {
                Log.JobRecovered(scheduler.Logger, PlainText.Name($"{firing.JobKey}"), PlainText.Name(firing.Instance));
            }
            else if (isRestarted == false)
            {
                Log.JobLost(scheduler.Logger, PlainText.Name($"{firing.JobKey}"), PlainText.Name(firing.Instance));
            }
        }
    }

    /// <summary>Sets why the node cannot start jobs at the moment; null if it can.</summary>
    public void SetFailure(string? failure)
    {
        string? before;
        lock (_gate)
        {
            (before, _failure) = (_failure, failure);
        }

        if (failure is not null && before is null)
        {
            Log.NodeFailed(scheduler.Logger, PlainText.Line(failure));
        }
    }
}
