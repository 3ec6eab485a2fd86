using Sampan.Base;
using Sampan.Testing.Files;

namespace Sampan.Testing.Workers;

/// <summary>
/// The workers that share a thread, and the thread's local time. Each round of a worker is an event on the timeline,
/// which runs when the thread is free and the worker is woken or due.
/// </summary>
internal sealed class SimulatedThread
{
    private readonly SimulatedProcess _process;
    private readonly int _index;
    private readonly List<SimulatedSlot> _slots = [];
    private readonly SimulatedOrders _orders = new();
    private Instant _planned = Instant.Never;
    private SimulatedSlot? _current;
    private Instant _roundStart;

    // When the running round has left its call behind, and the orders of that call's output; null if it has not.
    private (Instant At, SimulatedOrders Orders)? _detached;
    private ulong _plan;
    private int _next;
    private bool _isInRound;

    /// <summary>Creates a thread without workers.</summary>
    public SimulatedThread(SimulatedProcess process, string name, int index)
    {
        _process = process;
        Name = name;
        _index = index;
    }

    /// <summary>The name that the code uses which composes the store.</summary>
    public string Name { get; }

    /// <summary>The local time, which is ahead of the timeline while the thread is busy.</summary>
    public Instant LocalTime { get; private set; }

    /// <summary>The latest local time that any of its workers has seen, including slow rounds.</summary>
    public Instant SeenUntil
    {
        get
        {
            var seen = LocalTime;
            _slots.ForEach(slot => seen = Instant.Max(seen, slot.EndedAt));
            return seen;
        }
    }

    /// <summary>Adds a worker after the others.</summary>
    public IWorkerHandle Add(IWorker worker)
    {
        var slot = new SimulatedSlot(_process, this, worker);
        _slots.Add(slot);
        return slot;
    }

    /// <summary>Finds a worker; null if it is not on this thread.</summary>
    public SimulatedSlot? Find(string worker) =>
        _slots.Find(slot => string.Equals(slot.Worker.Name, worker, StringComparison.Ordinal));

    /// <summary>Advances the local time within a round.</summary>
    public void Spend(TimeSpan duration)
    {
        var slowAt = Instant.Max(LocalTime, _roundStart.After(_process.Watch.SlowCallLimit));
        LocalTime = LocalTime.After(duration);
        if (LocalTime > slowAt)
        {
            Detach(slowAt);
        }
    }

    /// <summary>Lets the running worker leave its call behind, so that its next round can begin at this time.</summary>
    public void Detach(Instant at)
    {
        if (_detached is null && _current is { Worker: IDetachableWorker worker } slot && worker.TryDetach())
        {
            _detached = (at, slot.Orders);
            slot.Orders = slot.Orders.Copy();
        }
    }

    /// <summary>Pauses the thread.</summary>
    public void Pause(TimeSpan duration)
    {
        LocalTime = Instant.Max(LocalTime, _process.Timeline.Now.After(duration));
        Plan();
    }

    /// <summary>Delays the due times of its workers, because the clock stands still from this instant on.</summary>
    public void DelayDue(Instant from, TimeSpan duration) => _slots.ForEach(
        slot => slot.Due = slot.Due > from && slot.Due != Instant.Never ? slot.Due.After(duration) : slot.Due);

    /// <summary>The orders of the running worker's output.</summary>
    public SimulatedOrders Orders => _detached?.Orders ?? _current?.Orders ?? _orders;

    /// <summary>Schedules an event for the next round, if any worker can run.</summary>
    public void Plan()
    {
        if (_isInRound || !_process.Runner.IsRunning)
        {
            return;
        }

        var next = Instant.Never;
        _slots.ForEach(slot => next = Instant.Min(next, slot.NextCall));
        if (next == Instant.Never)
        {
            return;
        }

        next = Instant.Max(Instant.Max(next, LocalTime), _process.Timeline.Now);
        if (next != _planned)
        {
            _planned = next;
            var plan = ++_plan;
            _process.Timeline.Schedule(next, () => Arrive(plan));
        }
    }

    /// <summary>Runs code as a round.</summary>
    public void Run(Action action)
    {
        Begin();
        try
        {
            action();
        }
        catch (SimulatedCrashException)
        {
            _process.Crash();
        }
        finally
        {
            Leave();
        }

        Plan();
    }

    private void Arrive(ulong plan)
    {
        // The event is outdated because the time of the next round changed.
        if (plan != _plan)
        {
            return;
        }

        _planned = Instant.Never;
        var now = _process.Timeline.Now;
        for (var i = 0; i < _slots.Count && _process.Runner.IsRunning; i++)
        {
            var index = (_next + i) % _slots.Count;
            if (_slots[index].NextCall <= now)
            {
                _next = index + 1;
                _process.Timeline.Mix(((ulong)_process.Number << 32) + ((ulong)_index << 16) + (ulong)index);
                Call(_slots[index]);
                break;
            }
        }

        Plan();
    }

    private void Call(SimulatedSlot slot)
    {
        var start = _process.Timeline.Now;
        slot.IsWoken = false;
        _current = slot;
        _roundStart = start;
        Begin();
        try
        {
            slot.Due = _process.Clock.ToTimeline(slot.Worker.RunOnce());
        }
        catch (SimulatedCrashException)
        {
            _process.Crash();
        }
        catch (Exception exception)
        {
            _process.Runner.Fail(slot.Worker.Name, exception);
        }
        finally
        {
            Leave();
        }

        slot.EndedAt = Instant.Max(slot.EndedAt, LocalTime);
        Watch(slot, start);
        if (_detached is { At: var detachedAt })
        {
            _detached = null;
            slot.Due = Instant.Zero;
            LocalTime = detachedAt;
        }

        _process.RoundEnded?.Invoke();
    }

    private void Begin()
    {
        _isInRound = true;
        LocalTime = Instant.Max(LocalTime, _process.Timeline.Now);
        var cpu = _process.Latencies.Cpu.Draw(_process.Prng);
        Spend(cpu > TimeSpan.Zero ? cpu : TimeSpan.FromTicks(1));
        _process.Enter(this);
    }

    private void Leave()
    {
        _process.Enter(null);
        _current = null;
        _isInRound = false;
    }

    // Simulates the watchdog of the real runner: after the limit, or up to twice as long, the other workers
    // continue on another thread, while the slow worker is busy until the end of its round.
    private void Watch(SimulatedSlot slot, Instant start)
    {
        var limit = _process.Watch.SlowCallLimit;
        var lasted = LocalTime.Since(start);
        if (lasted <= limit || !_process.Runner.IsRunning)
        {
            return;
        }

        var noticed = start.After(limit + _process.Prng.NextBelow(limit));
        Report(noticed, slot, () => _process.Alarm.WorkerSlow(slot.Worker.Name));
        Report(
            start.After(_process.Watch.StallLimit),
            slot,
            () => _process.Alarm.WorkerStalled(slot.Worker.Name));
        if (_slots.Count > 1 && _detached is null)
        {
            slot.NotBefore = Instant.Max(slot.NotBefore, LocalTime);
            LocalTime = Instant.Min(LocalTime, noticed);
        }
    }

    private void Report(Instant at, SimulatedSlot slot, Action report)
    {
        if (at < Instant.Max(LocalTime, slot.NotBefore))
        {
            _process.Timeline.Schedule(at, () =>
            {
                if (_process.Runner.IsRunning)
                {
                    report();
                }
            });
        }
    }
}
