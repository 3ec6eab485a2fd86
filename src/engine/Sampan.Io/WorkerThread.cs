using Sampan.Base;

namespace Sampan.Io;

/// <summary>
/// Runs the workers of one thread name, in the order in which they were added. Only one thread at a time does this, the
/// driver. If a round of one worker takes too long, a new driver takes over all other workers, and the old one ends
/// after this round. This is the only class that creates threads for workers.
/// <para>
/// Workers that may never have work share one instance, whatever their thread names are. Each name has its own
/// driver, but only the first <see cref="ThreadDemand.Threads"/> of them are in use, and run the workers of the other
/// names too. So a light load needs the wake-ups of one thread, and workers that wait for the disk get more threads.
/// </para>
/// <para>Why no wake-up is lost:</para>
/// <list type="number">
/// <item>A waking thread first adds its message, then sets the worker's wake-up flag, then unparks the driver.</item>
/// <item>The driver clears the flag before it runs the worker. So this round sees everything that came before the flag
/// was set, and a flag that is set later remains for the next pass.</item>
/// <item>The driver parks only after a pass in which no flag was set. If a flag is set after the driver has checked it,
/// an unpark follows. So the park ends immediately (<see cref="ThreadPark"/>), and the next pass finds the flag.</item>
/// <item>A waking thread that finds the flag already set does not unpark. The thread that set the flag does this or has
/// done it, and the driver has not cleared the flag since then.</item>
/// <item>A waking thread may unpark a driver that has just lost the worker. It has set the flag before the change, and
/// all drivers are unparked after the change.</item>
/// </list>
/// <para>Why a worker never runs twice at the same time:</para>
/// <list type="number">
/// <item>Under the lock, a driver starts a round only if it is the driver of the worker's home, and the worker is not
/// running.</item>
/// <item>The watchdog replaces a driver under the same lock. The old driver can start no further round, and its current
/// worker stays marked as running.</item>
/// <item>When this round ends, the old driver marks the worker as idle under the lock, unparks, and ends. So the lock
/// orders this round before the worker's next one.</item>
/// <item>A worker that is woken while the old driver runs it keeps its flag. The unpark of step 3 makes the new driver
/// check it again.</item>
/// <item>The same holds for a worker that has moved to another home during its round.</item>
/// </list>
/// <para>
/// An <see cref="IDetachableWorker"/> is the exception: when it has left its slow call behind, it counts as idle, and a
/// new driver runs it. The old driver changes nothing of the worker when that call ends.
/// </para>
/// </summary>
internal sealed class WorkerThread
{
    /// <summary>
    /// The number of watchdog checks after which a round is slow. The watchdog checks at intervals of half the limit.
    /// </summary>
    public const int ChecksUntilSlow = 2;

    /// <summary>
    /// The limit of detached rounds, each of which has a thread. If a disk hangs, the calls of all groups are slow.
    /// </summary>
    public const int DetachedMax = 64;

    private readonly TimeProvider _time;
    private readonly IWorkerAlarm _alarm;
    private readonly WorkerThreadRunner _runner;
    private readonly int _checksUntilStalled;
    private readonly List<NamedThread> _named = [];
    private readonly List<Slot> _slots = [];

    // Guards the drivers, the threads, the detached rounds, whether to quit, the demand, and for each slot its home,
    // whether it runs, when it is due and what the watchdog saw. While it is held, only the runner's count of threads
    // and TryDetach are called, which have their own innermost locks.
    private readonly Lock _guard = new();
    private readonly List<Thread> _threads = [];
    private readonly List<DetachedRound> _detached = [];
    private readonly ThreadDemand _demand = new();
    private int _drivers;
    private bool _hasStarted;
    private bool _isQuitting;

    /// <summary>Creates a thread without workers, which is not started yet.</summary>
    public WorkerThread(TimeProvider time, WorkerThreadOptions options, IWorkerAlarm alarm, WorkerThreadRunner runner)
    {
        _time = time;
        _alarm = alarm;
        _runner = runner;
        _checksUntilStalled = (int)Math.Ceiling(ChecksUntilSlow * (options.StallLimit / options.SlowCallLimit));
    }

    /// <summary>Whether the first driver starts only when a worker was woken.</summary>
    public bool IsLate { get; init; }

    /// <summary>Whether it has a worker with this thread name.</summary>
    public bool Has(string name) => PlaceOf(name) >= 0;

    /// <summary>Adds a worker, before the start.</summary>
    public IWorkerHandle Add(IWorker worker, string name)
    {
        if (!Has(name))
        {
            _named.Add(new NamedThread(name));
        }

        var slot = new Slot(worker, this, PlaceOf(name)) { Home = _named[0] };
        _slots.Add(slot);
        return slot;
    }

    /// <summary>Starts the driver. Each worker runs immediately.</summary>
    public void Start()
    {
        lock (_guard)
        {
            _hasStarted = true;
            if (!IsLate || _slots.Exists(slot => slot.IsWoken))
            {
                StartDriver(_named[0]);
            }
        }
    }

    /// <summary>No new round starts after this call.</summary>
    public void Quit()
    {
        lock (_guard)
        {
            _isQuitting = true;
        }

        _named.ForEach(static named => named.Park.Unpark());
    }

    /// <summary>Waits until no worker runs. Must be called after <see cref="Quit"/> and not by a worker.</summary>
    public void Join()
    {
        Thread[] threads;
        // No thread is added after Quit.
        lock (_guard)
        {
            threads = [.. _threads];
        }

        foreach (var thread in threads)
        {
            Invariant.Holds(thread != Thread.CurrentThread);
            thread.Join();
        }
    }

    /// <summary>
    /// Checks whether a round takes too long. The watchdog calls this at intervals of half the limit. The method counts
    /// these calls instead of reading a clock. So after a pause of the whole process, its workers do not appear slow.
    /// </summary>
    public bool Check()
    {
        var running = new List<(IWorker Worker, int Checks)>();
        lock (_guard)
        {
            if (_isQuitting)
            {
                return false;
            }

            foreach (var round in _detached)
            {
                round.Checks++;
                running.Add((round.Worker, round.Checks));
            }

            foreach (var slot in _slots)
            {
                slot.Checks = slot.IsRunning && slot.Calls == slot.CallsSeen ? slot.Checks + 1 : 0;
                slot.CallsSeen = slot.Calls;
                if (slot.IsRunning)
                {
                    running.Add((slot.Worker, slot.Checks));
                    Relieve(slot);
                }
            }
        }

        foreach (var (worker, checks) in running)
        {
            if (checks == ChecksUntilSlow)
            {
                _alarm.WorkerSlow(worker.Name);
            }

            if (checks == _checksUntilStalled)
            {
                _alarm.WorkerStalled(worker.Name);
            }
        }

        Spread(isAnySlow: running.Exists(static round => round.Checks == ChecksUntilSlow));
        return running.Count > 0;
    }

    // Lets the work continue that waits for a slow round. The caller holds the lock.
    private void Relieve(Slot slot)
    {
        if (slot.Checks < ChecksUntilSlow || TryDetach(slot))
        {
            return;
        }

        if (slot.Driver == slot.Runner?.Driver && _slots.Count > 1)
        {
            StartDriver(slot.Runner);
        }
    }

    // The caller holds the lock.
    private bool TryDetach(Slot slot)
    {
        if (slot is not { Runner: { } named, Worker: IDetachableWorker worker } || _isQuitting
            || _detached.Count == DetachedMax || !worker.TryDetach())
        {
            return false;
        }

        var checks = slot.Calls == slot.CallsSeen ? slot.Checks : 0;
        _detached.Add(new DetachedRound(worker, slot.Driver) { Checks = checks });
        slot.Runner = null;
        slot.Due = Instant.Zero;
        _named[slot.Place].RunsOn = null;
        if (slot.Driver == named.Driver)
        {
            StartDriver(named);
        }

        slot.Home.Park.Unpark();
        return true;
    }

    private void Detach(Slot slot)
    {
        lock (_guard)
        {
            TryDetach(slot);
        }
    }

    private int PlaceOf(string name) =>
        _named.FindIndex(named => string.Equals(named.Name, name, StringComparison.Ordinal));

    private void Spread(bool isAnySlow)
    {
        lock (_guard)
        {
            if (_isQuitting || !_demand.Check(Now(), isAnySlow, _named.Count))
            {
                return;
            }

            foreach (var slot in _slots)
            {
                slot.Home = _named[slot.Place % _demand.Threads];
                if (slot.Home.Driver == 0)
                {
                    StartDriver(slot.Home);
                }
            }
        }

        _named.ForEach(static named => named.Park.Unpark());
    }

    // The caller holds the lock.
    private void StartDriver(NamedThread named)
    {
        _threads.RemoveAll(thread => !thread.IsAlive);
        var number = named.Driver = ++_drivers;
        var thread = new Thread(() => Run(named, number)) { IsBackground = true, Name = named.Name };
        _threads.Add(thread);
        _runner.ThreadBegins();
        thread.Start();
    }

    private void Run(NamedThread named, int number)
    {
        Drive(named, number);
        _runner.ThreadEnded();
    }

    private void Drive(NamedThread named, int number)
    {
        while (true)
        {
            var now = Now();
            var (step, slot, next) = TryBegin(named, number, now);
            switch (step)
            {
                case NextStep.Idle:
                    named.Park.Park(next == Instant.Never ? TimeSpan.MaxValue : next.Since(now));
                    break;
                case NextStep.Call when slot is not null && Call(slot) is { } due:
                    End(slot, number, due, now);
                    break;
                default:
                    // The driver was replaced, or the worker threw an exception, which was reported.
                    return;
            }
        }
    }

    // Finds the next worker that must run, behind the previous one; or the time at which one is due.
    private (NextStep Step, Slot? Begun, Instant Due) TryBegin(NamedThread named, int number, Instant now)
    {
        var next = Instant.Never;
        lock (_guard)
        {
            if (named.Driver != number || _isQuitting)
            {
                return (NextStep.Over, null, next);
            }

            for (var left = _slots.Count; left > 0; left--)
            {
                var slot = _slots[named.Next];
                named.Next = named.Next + 1 < _slots.Count ? named.Next + 1 : 0;
                if (slot.Home != named || slot.IsRunning || (_named[slot.Place].RunsOn ?? named) != named)
                {
                    continue;
                }

                if (slot.TakeWakeUp() || slot.Due <= now)
                {
                    (slot.Runner, slot.Driver) = (named, number);
                    _named[slot.Place].RunsOn = named;
                    slot.Calls++;
                    return (NextStep.Call, slot, now);
                }

                next = Instant.Min(next, slot.Due);
            }

            named.Next = 0;
            return (NextStep.Idle, null, next);
        }
    }

    private Instant? Call(Slot slot)
    {
        try
        {
            return slot.Worker.RunOnce();
        }
        catch (Exception exception)
        {
            // The runner stops all its workers and reports the cause to the store.
            _runner.WorkerFailed(slot.Worker.Name, exception);
            return null;
        }
    }

    private void End(Slot slot, int driver, Instant due, Instant begun)
    {
        var took = _named.Count > 1 ? Now().Since(begun) : TimeSpan.Zero;
        NamedThread? successor;
        lock (_guard)
        {
            _demand.Add(took);
            if (!slot.IsRunning || slot.Driver != driver)
            {
                Forget(driver);
                return;
            }

            (slot.Runner, slot.Due, _named[slot.Place].RunsOn) = (null, due, null);
            successor = slot.Driver != slot.Home.Driver ? slot.Home : null;
        }

        // Another driver must check this worker again. A replaced one ends when it tries to start the next round.
        successor?.Park.Unpark();
    }

    // The caller holds the lock.
    private void Forget(int driver) => Invariant.Holds(_detached.RemoveAll(round => round.Driver == driver) == 1);

    // A late driver is started once: by this method if the flag was set after the start, otherwise by Start. Only
    // running workers wake others after the start, so the runner still counts a thread.
    private void WakeUp(NamedThread named)
    {
        named.Park.Unpark();
        if (IsLate)
        {
            lock (_guard)
            {
                if (_hasStarted && named.Driver == 0 && !_isQuitting)
                {
                    StartDriver(named);
                }
            }
        }
    }

    private Instant Now() => new(_time.GetElapsedTime(0).Ticks);

    private enum NextStep
    {
        Idle = 0,
        Call = 1,
        Over = 2,
    }

    private sealed class DetachedRound(IWorker worker, int driver)
    {
        public IWorker Worker => worker;

        public int Driver => driver;

        public int Checks { get; set; }
    }

    private sealed class NamedThread(string name)
    {
        public string Name => name;

        public ThreadPark Park { get; } = new();

        // The number of its driver; 0 before the first one.
        public int Driver { get; set; }

        // Where a worker with this thread name runs now. After a move, the others wait for its round.
        public NamedThread? RunsOn { get; set; }

        // The slot with which the search for work continues.
        public int Next { get; set; }
    }

    private sealed class Slot(IWorker worker, WorkerThread thread, int place) : IWorkerHandle
    {
        private int _isWoken;

        public IWorker Worker => worker;

        // The index of its thread name.
        public int Place => place;

        // The thread that starts its rounds. Waking threads read it without the lock.
        public required NamedThread Home
        {
            get => Volatile.Read(ref field);
            set => Interlocked.Exchange(ref field, value);
        }

        // The thread that has started the current round.
        public NamedThread? Runner { get; set; }

        public bool IsRunning => Runner is not null;

        public Instant Due { get; set; } = Instant.Zero;

        public int Driver { get; set; }

        public ulong Calls { get; set; }

        public ulong CallsSeen { get; set; }

        public int Checks { get; set; }

        public void Wake()
        {
            if (Interlocked.Exchange(ref _isWoken, 1) == 0)
            {
                thread.WakeUp(Home);
            }
        }

        void IWorkerHandle.Detach() => thread.Detach(this);

        public bool IsWoken => Volatile.Read(ref _isWoken) != 0;

        public bool TakeWakeUp() => IsWoken && Interlocked.Exchange(ref _isWoken, 0) != 0;
    }
}
