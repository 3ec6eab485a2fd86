using Quartz;
using Quartz.Extensibility;
using Sampan.Connections;
using Sampan.JobHistories;
using Sampan.JobStorage;
using Sampan.JobTenants;

namespace Sampan.Jobs;

/// <summary>
/// A job store of Quartz whose data is in a cluster. The nodes divide the triggers between them, without locks: each
/// change is a transaction that requires that what it was computed from is unchanged.
/// </summary>
internal sealed partial class EtcdJobStore : IJobStore, IDisposable
{
    // A node that ends tells the others. If the cluster does not answer, they notice it by the end of the session.
    private static readonly TimeSpan _leaveTimeout = TimeSpan.FromSeconds(2);

    // After this time, the program starts without its jobs.
    private static readonly TimeSpan _loadTimeout = TimeSpan.FromSeconds(10);

    private readonly EtcdConnection _connection;
    private readonly SchedulerServices _scheduler;
    private readonly CheckedTime _time;
    private readonly JobDatabase _jobs;
    private readonly RunningJobs _running = new();
    private readonly JobNode _node;
    private readonly Misfires _misfires;
    private readonly TriggerShares _shares;
    private readonly FiringPlans _plans;
    private readonly ClockCheck _clock;
    private readonly WakeUp _wakeUp;
    private readonly JobEndings _endings;
    private readonly JobHistory _history;
    private readonly RunReports _reports;
    private readonly ScheduleOpening _opening;
    private readonly CancellationTokenSource _stop = new();
    private readonly BackgroundLoops _loops;

    // The application builds its triggers at about this time. It may wait long for the cluster before it stores them.
    private readonly DateTimeOffset _createdAt;

    /// <summary>Creates a store that is not connected.</summary>
    public EtcdJobStore(
        EtcdConnection connection,
        EtcdSharedSession session,
        SampanJobStoreOptions options,
        SchedulerServices scheduler)
    {
        (_connection, _scheduler, _time) = (connection, scheduler, new CheckedTime(scheduler.Time));
        _createdAt = scheduler.Time.GetUtcNow();
        var logger = scheduler.Logger;
        _jobs = new JobDatabase(connection, new JobPaths(connection.Root, scheduler.Name), scheduler.Json);
        _history = new JobHistory(connection, _jobs, scheduler.Time, logger);
        var alarms = options.RaiseAlarms ? new JobAlarms(connection, scheduler.Start, logger) : null;
        _reports = new RunReports(_jobs, _history, alarms, connection.Meter);
        _opening = new ScheduleOpening(connection, scheduler, _jobs);
        var held = new HeldTriggers(alarms, options.MisfireThreshold, _time);
        _node = new JobNode(_jobs, session, _running, _reports, held, _time, scheduler);
        _misfires = new Misfires(options.MisfireThreshold, _time);
        _shares = new TriggerShares(options.TakeOverDelay);
        _plans = new FiringPlans(
            _misfires, _shares, new TenantAdmission(scheduler, options.MisfireThreshold), _time, logger);
        _clock = new ClockCheck(connection, _time, logger);
        _wakeUp = new WakeUp(_jobs, _node, _shares, scheduler.Signaler, _time);
        _endings = new JobEndings(EndAsync);
        _loops = new BackgroundLoops(scheduler.Time, logger);
    }

    /// <inheritdoc/>
    public bool SupportsPersistence => true;

    /// <inheritdoc/>
    public bool SupportsStoringPaused => true;

    /// <inheritdoc/>
    public bool Clustered => true;

    /// <inheritdoc/>
    public TimeSpan EstimatedTimeToReleaseAndAcquireTrigger => TimeSpan.FromMilliseconds(5);

    /// <summary>The runs of all instances.</summary>
    public JobHistory History => _history;

    /// <summary>Why jobs do not start on this node although its scheduler runs; null if all of them start.</summary>
    public string? Problem => _clock.Excess is { } excess
        ? $"The clock differs by {excess.TotalSeconds:0} s from those of the stores; with more than "
            + $"{ClockCheck.DifferenceMax.TotalSeconds:0} s no job starts. Correct the clock."
        : _node.Failure ?? _loops.Failure ?? _jobs.Read(_plans.Left.Describe);

    /// <summary>
    /// Reads all jobs. If the cluster does not answer, this continues in the background, and other calls wait for it.
    /// </summary>
    /// <exception cref="JobPersistenceException">The cluster refused the request, or the name is unclear.</exception>
    public async ValueTask Initialize(SchedulerIdentity identity, CancellationToken cancellationToken = default)
    {
        _node.Instance = identity.InstanceId;
        var isOpen = false;
        try
        {
            await _opening.ClaimAndOpenAsync(cancellationToken).ConfigureAwait(false);
            isOpen = true;
        }
        catch (EtcdException exception) when (exception.IsRetryable)
        {
            Detach(exception.Message);
        }
        catch (EtcdException exception)
        {
            throw new JobPersistenceException(exception.Message, exception);
        }

        _ = _loops.Start("jobs", stop => FollowAsync(isOpen, stop));
        _ = _loops.Start("first start", _opening.RecordStartAsync);
        _ = _loops.Start("history", _history.RunAsync);
        _ = _loops.Start("node", _node.RunAsync);
        _ = _loops.Start("declarations", _node.DeclareAsync);
        _ = _loops.Start("lifetime", stop => _node.FollowAsync(_scheduler.Lifetime, stop));
        _ = _loops.Start("interrupts", stop => _node.InterruptAsync(_scheduler.Interrupt, stop));
        try
        {
            await (isOpen ? _jobs.Loaded : Task.CompletedTask).WaitAsync(_loadTimeout, _time, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Detach("the jobs are not read yet");
        }
    }

    /// <inheritdoc/>
    public ValueTask SchedulerStarted(CancellationToken cancellationToken = default)
    {
        _opening.SetStarted();
        return SetActive(true);
    }

    /// <inheritdoc/>
    public ValueTask SchedulerPaused(CancellationToken cancellationToken = default) => SetActive(false);

    /// <inheritdoc/>
    public ValueTask SchedulerResumed(CancellationToken cancellationToken = default) => SetActive(true);

    /// <inheritdoc cref="JobNode.DrainAsync"/>
    public Task DrainAsync(CancellationToken cancellation) => _node.DrainAsync(cancellation);

    /// <summary>
    /// Lets other nodes take over the triggers at once. If jobs still run here, the node remains until the session of
    /// the process ends: then other nodes recover them.
    /// </summary>
    public async ValueTask Shutdown(CancellationToken cancellationToken = default)
    {
        _running.EndWaits();
        await _stop.CancelAsync().ConfigureAwait(false);
        await _loops.DisposeAsync().ConfigureAwait(false);
        _wakeUp.Dispose();
        using var limit = new CancellationTokenSource(_leaveTimeout, _time);
        try
        {
            await _node.LeaveAsync(limit.Token).ConfigureAwait(false);
            await _history.FlushAsync(limit.Token).ConfigureAwait(false);
        }
        catch (EtcdException)
        {
            // The record ends with the session.
        }
        catch (OperationCanceledException)
        {
            // The same.
        }
    }

    /// <summary>Ends the loops, if the scheduler was not shut down.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        _ = _loops.DisposeAsync().AsTask();
        _wakeUp.Dispose();
        _stop.Dispose();
    }

    /// <inheritdoc/>
    public TimeSpan GetAcquireRetryDelay(int failureCount) => RetryDelay.AverageOf(failureCount);

    private async Task FollowAsync(bool isOpen, CancellationToken stop)
    {
        var delay = new RetryDelay(_time);
        while (!isOpen)
        {
            await delay.WaitAsync(stop).ConfigureAwait(false);
            try
            {
                await _opening.ClaimAndOpenAsync(stop).ConfigureAwait(false);
                isOpen = true;
            }
            catch (EtcdException exception)
            {
                _node.SetFailure(exception.Message);
            }
            catch (JobPersistenceException refusal)
            {
                // The application has started already. The health check shows the remedy.
                _node.SetFailure(refusal.Message);
            }
        }

        await _jobs.FollowAsync(
            () =>
            {
                _node.Changed();
                _wakeUp.Update();
            },
            stop).ConfigureAwait(false);
    }

    private ValueTask SetActive(bool isActive)
    {
        _node.SetStarted(isActive);
        return ValueTask.CompletedTask;
    }

    // The program starts without its jobs. They follow when the cluster answers.
    private void Detach(string reason)
    {
        _node.SetFailure(reason);
        _scheduler.Start.Detach();
    }

    /// <summary>Reads what this node knows about the jobs of the cluster. Only at the start, this waits.</summary>
    public async ValueTask<T> ReadAsync<T>(Func<JobTables, T> read, CancellationToken cancellation)
    {
        if (!_jobs.Loaded.IsCompleted)
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stop.Token);
            await _jobs.Loaded.WaitAsync(end.Token).ConfigureAwait(false);
        }

        return _jobs.Read(read);
    }

    // Writes a change that the program wants, and then notifies the listeners. The change knows what other instances
    // have done before. While the scheduler starts, this waits for the cluster: Quartz ends a scheduler whose first
    // jobs cannot be stored.
    private async ValueTask<T> ChangeAsync<T>(Func<JobTransaction, T> change, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stop.Token);
        var delay = new RetryDelay(_time);
        while (true)
        {
            await ReadAsync(tables => tables, end.Token).ConfigureAwait(false);
            try
            {
                await _opening.AdmitChangeAsync(end.Token).ConfigureAwait(false);
                return await ChangeAsync(jobs => _node.Declarations.Plan(jobs, change), isVerified: true, end.Token)
                    .ConfigureAwait(false);
            }
            catch (JobPersistenceException exception)
                when (JobEndings.IsTemporary(exception) && !_scheduler.Start.IsComplete)
            {
                Detach(exception.Message);
                await delay.WaitAsync(end.Token).ConfigureAwait(false);
            }
        }
    }

    private async ValueTask<T> ChangeAsync<T>(
        Func<JobTransaction, T> change, bool isVerified, CancellationToken cancellation)
    {
        try
        {
            var (transaction, result) = await _jobs.ChangeAsync(change, isVerified, cancellation)
                .ConfigureAwait(false);
            foreach (var notify in transaction.Notifications)
            {
                await notify(_scheduler.Signaler).ConfigureAwait(false);
            }

            return result;
        }
        catch (EtcdException exception)
        {
            throw new JobPersistenceException(exception.Message, exception);
        }
    }

    // Makes the same change for many items, with as few transactions as possible. Returns the items that were changed.
    private async ValueTask<List<T>> ChangeEachAsync<T>(
        IReadOnlyCollection<T> items, Func<JobTransaction, T, bool> change, CancellationToken cancellation)
    {
        var changed = new List<T>();
        var rest = items.ToList();
        while (rest.Count > 0)
        {
            var (seen, matching) = await ChangeAsync(
                jobs =>
                {
                    var part = rest.TakeWhile(_ => !jobs.IsFull).Select(item => (item, change(jobs, item))).ToList();
                    return (part.Count, part.Where(item => item.Item2).Select(item => item.item).ToList());
                },
                cancellation).ConfigureAwait(false);
            changed.AddRange(matching);
            rest.RemoveRange(0, seen);
        }

        return changed;
    }
}
