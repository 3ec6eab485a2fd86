using Sampan.Base;
using Sampan.Io;
using Sampan.Testing.Files;

namespace Sampan.Testing.Workers;

/// <summary>
/// One process run of a store on a <see cref="SimulatedTimeline"/>: its threads, clock and completions. It ends with
/// <see cref="Crash"/>. The next process run is another object.
/// <para>
/// <b>Local time.</b> A worker's round executes as one event, but takes simulated time. <see cref="Now"/> is the local
/// time of the running thread. Each file system call and the processor time move it ahead of the timeline. All output
/// of the round has this time:
/// </para>
/// <list type="number">
/// <item>Messages to other stores: a simulated transport sends with <see cref="Emit"/> and a random arrival time. The
/// arrival is never before the local time. If the process dies before the local time of sending, nothing was
/// sent.</item>
/// <item>Completed requests: <see cref="Completions"/> works in the same way.</item>
/// <item>File changes have a time stamp (<see cref="FileTime"/>), so a crash leaves the disk in its state at that
/// time.</item>
/// <item>Messages to other workers with <see cref="Post"/>: the mailbox receives them when the timeline reaches the
/// local time. Until then the other worker runs without them, as with a real slow disk.</item>
/// <item>Data for other workers in shared memory with only <see cref="IWorkerHandle.Wake"/>: it is visible immediately.
/// So the woken worker never runs before the local time of the waking one, for any reason. This is correct, but the
/// woken worker pauses as if both shared a thread. Therefore mailboxes check <see cref="IWorkerHandle.IsDeferred"/> and
/// use <see cref="IWorkerHandle.Deliver"/>, which calls <see cref="Post"/>.</item>
/// </list>
/// <para>
/// A worker reads its mailbox at the start of its round, when the local time equals that of the timeline. If it reads
/// shared memory later in the round, it sees the state at the start of the round, because only one thread runs at a
/// time.
/// </para>
/// </summary>
internal sealed class SimulatedProcess
{
    private readonly List<SimulatedThread> _threads = [];
    private readonly SimulatedOrders _orders = new();
    private SimulatedThread? _running;

    internal SimulatedProcess(
        SimulatedTimeline timeline,
        string name,
        int number,
        Prng prng,
        SimulatedLatencies latencies,
        WorkerThreadOptions watch,
        IWorkerAlarm alarm)
    {
        Timeline = timeline;
        Name = name;
        Number = number;
        Prng = prng;
        Latencies = latencies;
        Watch = watch;
        Alarm = alarm;
        Clock = new SimulatedClock(this, prng.NextBelow(TimeSpan.FromHours(1)));
        Runner = new SimulatedWorkerRunner(this);
        Completions = new SimulatedCompletionQueue(this);
        FileTime = new ProcessFileTime(this);
    }

    /// <summary>The name in traces.</summary>
    public string Name { get; }

    /// <summary>Whether the process has not died.</summary>
    public bool IsAlive => DiedAt == Instant.Never;

    /// <summary>
    /// The time of its death on the timeline, at which its files must also crash. It can be ahead of the timeline if a
    /// planned crash happens within a round.
    /// </summary>
    public Instant DiedAt { get; private set; } = Instant.Never;

    /// <summary>The local time of the running thread; outside of rounds, the time of the timeline.</summary>
    public Instant Now => _running is null ? Timeline.Now : _running.LocalTime;

    /// <summary>The time until which any of its threads is busy or paused.</summary>
    public Instant BusyUntil
    {
        get
        {
            var until = Instant.Zero;
            foreach (var thread in _threads)
            {
                until = Instant.Max(until, thread.LocalTime);
            }

            return until;
        }
    }

    /// <summary>The durations of operations from now on.</summary>
    public SimulatedLatencies Latencies { get; set; }

    /// <summary>The disk hangs: file system calls that start before this instant do not end before it.</summary>
    public Instant DiskHangsUntil { get; set; }

    /// <summary>Runs its workers.</summary>
    public SimulatedWorkerRunner Runner { get; }

    /// <summary>The clock of its workers.</summary>
    public SimulatedClock Clock { get; }

    /// <summary>Completes its requests.</summary>
    public SimulatedCompletionQueue Completions { get; }

    /// <summary>The time for <see cref="SimulatedFileSystem.Time"/> of its files.</summary>
    public IFileTime FileTime { get; }

    /// <summary>
    /// Called once, when the process dies. <see cref="DiedAt"/> is the time, which can be ahead of the timeline.
    /// </summary>
    public Action? Died { get; set; }

    /// <summary>
    /// Called after each round of a worker, when no code of this process runs. A simulator uses it to check changes.
    /// </summary>
    public Action? RoundEnded { get; set; }

    internal SimulatedTimeline Timeline { get; }

    // Unlike BusyUntil, it includes a slow round whose thread has continued with the other workers.
    internal Instant LastRoundEnd => _threads.Aggregate(Instant.Zero, (end, one) => Instant.Max(end, one.SeenUntil));

    // Whether one of its workers is running, so that the local time may be ahead.
    internal bool IsInRound => _running is not null;

    internal int Number { get; }

    internal Prng Prng { get; }

    internal WorkerThreadOptions Watch { get; }

    internal IWorkerAlarm Alarm { get; }

    // The orders of the running worker or, outside of rounds, of the process.
    internal SimulatedOrders Orders => _running is null ? _orders : _running.Orders;

    /// <summary>
    /// Schedules an effect of this process on others at <paramref name="arrival"/>, or at the current local time if
    /// that is later. The effect is canceled if the process dies before the local time of this call.
    /// </summary>
    public void Emit(Instant arrival, Action action)
    {
        var emitted = Now;
        Timeline.Schedule(Instant.Max(arrival, emitted), () =>
        {
            if (emitted <= DiedAt)
            {
                action();
            }
        });
    }

    /// <summary>
    /// Schedules a message to other processes at the current local time. It is canceled if the process dies before. The
    /// messages of one worker keep their order.
    /// </summary>
    public void Send(Action action) => Emit(Orders.Sends.Next(Now), action);

    /// <summary>
    /// Schedules an action inside this process at the current local time, for example a delivery to a mailbox. It is
    /// canceled if the process dies before. The actions of one worker keep their order.
    /// </summary>
    public void Post(Action action)
    {
        Timeline.Schedule(Orders.Posts.Next(Now), () =>
        {
            if (IsAlive)
            {
                action();
            }
        });
    }

    /// <summary>
    /// Runs code of this process outside of a worker, for example its start, as a round of a thread. Its file system
    /// calls take time, during which the workers of this thread do not run. If the process dies in it, the method
    /// returns normally.
    /// </summary>
    public void Run(string thread, Action action)
    {
        Invariant.Holds(_running is null && IsAlive);
        ThreadOf(thread).Run(action);
    }

    /// <summary>
    /// Ends the process at the current instant of the timeline or, within one of its rounds, at the local time. No
    /// worker of it runs after this, and its output with a later local time is canceled.
    /// </summary>
    public void Crash()
    {
        if (IsAlive)
        {
            DiedAt = Now;
            Timeline.Mix((ulong)Number);
            Died?.Invoke();
        }
    }

    /// <summary>Lets the running thread wait until an instant, as for a lock. Only within a round.</summary>
    public void WaitUntil(Instant at)
    {
        if (_running is not null && at > _running.LocalTime)
        {
            _running.Spend(at.Since(_running.LocalTime));
        }
    }

    /// <summary>Pauses the whole process, as if it got no processor time. Its clock continues.</summary>
    public void Pause(TimeSpan duration) => _threads.ForEach(thread => thread.Pause(duration));

    /// <summary>
    /// Pauses the whole process together with its clock, as a hypervisor does with a virtual machine. The pause starts
    /// when the current work of all threads is complete, because no clock may go back.
    /// </summary>
    public void Freeze(TimeSpan duration)
    {
        var from = Timeline.Now;
        _threads.ForEach(thread => from = Instant.Max(from, thread.SeenUntil));
        Clock.Stop(from, duration);
        _threads.ForEach(thread => thread.DelayDue(from, duration));
        Pause(from.After(duration).Since(Timeline.Now));
    }

    /// <summary>Pauses one thread.</summary>
    public void PauseThread(string thread, TimeSpan duration) => ThreadOf(thread).Pause(duration);

    internal SimulatedThread ThreadOf(string name)
    {
        var thread = _threads.Find(known => string.Equals(known.Name, name, StringComparison.Ordinal));
        if (thread is null)
        {
            thread = new SimulatedThread(this, name, _threads.Count);
            _threads.Add(thread);
        }

        return thread;
    }

    internal SimulatedSlot? SlotOf(string worker)
    {
        foreach (var thread in _threads)
        {
            if (thread.Find(worker) is { } slot)
            {
                return slot;
            }
        }

        return null;
    }

    internal void StartAll() => _threads.ForEach(thread => thread.Plan());

    // Sets the running thread; null at the end of its round.
    internal void Enter(SimulatedThread? thread) => _running = thread;

    private sealed class ProcessFileTime(SimulatedProcess process) : IFileTime
    {
        public Instant Now => process.Now;

        public Instant Floor => process.Timeline.Now;

        public void Spend(FileCall call)
        {
            var latencies = process.Latencies;
            var range = call.Kind switch
            {
                FileCallKind.Sync or FileCallKind.SyncData or FileCallKind.SyncDirectory => SyncRange(latencies),
                FileCallKind.Read or FileCallKind.List or FileCallKind.Exists => latencies.Read,
                _ => latencies.Write,
            };
            var hangs = process.DiskHangsUntil > process.Now
                ? process.DiskHangsUntil.Since(process.Now)
                : TimeSpan.Zero;
            process._running?.Spend(hangs + range.Draw(process.Prng));
            process.Timeline.Mix((ulong)call.Kind);
        }

        private LatencyRange SyncRange(SimulatedLatencies latencies) =>
            latencies.SlowSyncOneIn > 0 && process.Prng.Chance(1, latencies.SlowSyncOneIn)
                ? latencies.SlowSync
                : latencies.Sync;
    }
}
