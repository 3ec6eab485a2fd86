using Sampan.Base;

namespace Sampan.Io;

/// <summary>
/// Runs workers on threads. Each worker runs once at the start. After that it runs when it was woken, when its
/// requested instant has come or, if it has remaining work, after the other workers of its thread. Instants are elapsed
/// times of the passed clock since its timestamp 0 (<see cref="TimeProvider.GetElapsedTime(long)"/>), and a worker
/// never runs too early.
/// <para>
/// An exception of a worker stops all workers. When the last thread ends, the runner notifies the owner. If a round
/// takes too long, another thread runs the other workers of its thread, and the slow worker follows when its round
/// ends. So workers must not depend on the thread on which they run. A worker still never runs twice at the same time,
/// and the workers of a thread never run at the same time as each other, except for the slow one.
/// </para>
/// </summary>
public sealed class WorkerThreadRunner : IWorkerRunner
{
    private readonly TimeProvider _time;
    private readonly WorkerThreadOptions _options;
    private readonly IWorkerAlarm _alarm;
    private readonly List<WorkerThread> _threads = [];

    // Guards the fields below. No other code is called while it is held.
    private readonly Lock _guard = new();
    private IWorkerOwner? _owner;
    private bool _hasFailed;

    // The number of threads that may still run workers, plus one while Start creates the threads.
    private int _running;

    /// <summary>Creates a runner without workers.</summary>
    public WorkerThreadRunner(TimeProvider time, WorkerThreadOptions options, IWorkerAlarm alarm)
    {
        options.Validate();
        _time = time;
        _options = options;
        _alarm = alarm;
    }

    /// <inheritdoc/>
    public IWorkerHandle Add(IWorker worker, string thread) => Add(worker, thread, isLate: false);

    /// <inheritdoc/>
    public IWorkerHandle AddLate(IWorker worker, string thread) => Add(worker, thread, isLate: true);

    /// <inheritdoc/>
    public void Start(IWorkerOwner owner)
    {
        lock (_guard)
        {
            Invariant.Holds(_owner is null);
            _owner = owner;
            _running = 1;
        }

        var watch = new WorkerThread(_time, _options, _alarm, this);
        watch.Add(new Watchdog(this, _threads.Count), "watchdog");
        _threads.Add(watch);
        foreach (var thread in _threads)
        {
            thread.Start();
        }

        ThreadEnded();
    }

    /// <inheritdoc/>
    public void Stop()
    {
        QuitAll();
        foreach (var thread in _threads)
        {
            thread.Join();
        }
    }

    /// <summary>
    /// Runs one check of the watchdog for the first <paramref name="threads"/> threads; returns the time until the next
    /// one. While no call is running, this time is twice as long: an idle store then wakes up half as often, and a slow
    /// call is still found within twice the limit.
    /// </summary>
    internal TimeSpan Check(int threads)
    {
        var isRunning = false;
        for (var i = 0; i < threads; i++)
        {
            isRunning |= _threads[i].Check();
        }

        return isRunning ? _options.SlowCallLimit / WorkerThread.ChecksUntilSlow : _options.SlowCallLimit;
    }

    /// <summary>A thread is about to start. Called by a running thread or by <see cref="Start"/>.</summary>
    internal void ThreadBegins()
    {
        lock (_guard)
        {
            Invariant.Holds(_running > 0);
            _running++;
        }
    }

    /// <summary>A thread runs no more workers.</summary>
    internal void ThreadEnded()
    {
        IWorkerOwner? owner;
        lock (_guard)
        {
            _running--;
            owner = _running == 0 ? _owner : null;
        }

        try
        {
            owner?.WorkersEnded();
        }
        catch (Exception exception)
        {
            // The exception would end the process, which belongs to the embedding program. All workers have already
            // stopped.
            _alarm.WorkerFailed("the notification of the end", exception);
        }
    }

    /// <summary>A worker threw an exception. Called on its thread.</summary>
    internal void WorkerFailed(string worker, Exception cause)
    {
        IWorkerOwner? owner;
        lock (_guard)
        {
            if (_hasFailed)
            {
                return;
            }

            _hasFailed = true;
            owner = _owner;
        }

        QuitAll();
        _alarm.WorkerFailed(worker, cause);
        owner?.WorkerFailed(worker, cause);
    }

    private IWorkerHandle Add(IWorker worker, string thread, bool isLate)
    {
        lock (_guard)
        {
            Invariant.Holds(_owner is null);
        }

        var found = _threads.Find(known => known.Has(thread)) ?? _threads.Find(known => isLate && known.IsLate);
        if (found is null)
        {
            found = new WorkerThread(_time, _options, _alarm, this) { IsLate = isLate };
            _threads.Add(found);
        }

        return found.Add(worker, thread);
    }

    private void QuitAll()
    {
        foreach (var thread in _threads)
        {
            thread.Quit();
        }
    }

    // The watchdog is a worker on its own thread.
    private sealed class Watchdog(WorkerThreadRunner runner, int threads) : IWorker
    {
        public string Name => "watchdog";

        public Instant RunOnce()
        {
            var wait = runner.Check(threads);
            return new Instant(runner._time.GetElapsedTime(0).Ticks).After(wait);
        }
    }
}
