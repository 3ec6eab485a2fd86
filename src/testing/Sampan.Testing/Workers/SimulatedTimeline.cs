using Sampan.Base;
using Sampan.Io;

namespace Sampan.Testing.Workers;

/// <summary>
/// Simulated time and its events, which run on one thread, the earliest first. Events at the same instant run in a
/// random order that depends on the seed. Code that needs an order, such as a stream, must schedule each event at least
/// one tick after the previous one.
/// <para>
/// All instants here and those of <see cref="SimulatedProcess.Now"/> are on the timeline. Each process also has its own
/// clock with another origin and rate, which only its workers see.
/// </para>
/// </summary>
internal sealed class SimulatedTimeline
{
    private readonly PriorityQueue<Action, Moment> _events = new();
    private readonly Prng _prng;
    private ulong _scheduled;
    private int _processes;

    /// <summary>Creates a timeline at its origin. All random decisions depend on <paramref name="prng"/>.</summary>
    public SimulatedTimeline(Prng prng) => _prng = prng.Fork();

    /// <summary>The time of the current or last event. It never decreases.</summary>
    public Instant Now { get; private set; }

    /// <summary>The number of events that have run.</summary>
    public long EventCount { get; private set; }

    /// <summary>
    /// A hash of all events and their order. Two runs of one seed have the same hash unless they differ.
    /// </summary>
    public ulong Hash { get; private set; } = 14695981039346656037;

    /// <summary>
    /// Starts a process without workers. <paramref name="watch"/> contains the limits of its watchdog.
    /// </summary>
    public SimulatedProcess Launch(
        string name,
        SimulatedLatencies latencies,
        WorkerThreadOptions watch,
        IWorkerAlarm alarm)
    {
        watch.Validate();
        return new SimulatedProcess(this, name, _processes++, _prng.Fork(), latencies, watch, alarm);
    }

    /// <summary>
    /// Schedules an event that belongs to no process, for example a fault, a client or a check. The instant must not be
    /// in the past. The output of a process uses <see cref="SimulatedProcess.Emit"/>, so that a crash can cancel it.
    /// </summary>
    public void Schedule(Instant at, Action action)
    {
        Invariant.Holds(at >= Now);
        _events.Enqueue(action, new Moment(at, _prng.Next(), _scheduled++));
    }

    /// <summary>Runs the next event. Returns false if there is none.</summary>
    public bool Step()
    {
        if (!_events.TryDequeue(out var action, out var moment))
        {
            return false;
        }

        Invariant.Holds(moment.At >= Now);
        Now = moment.At;
        EventCount++;
        Mix((ulong)moment.At.Ticks);
        Mix(moment.Number);
        action();
        return true;
    }

    /// <summary>Runs all events up to and including an instant, and sets the time to it.</summary>
    public void RunUntil(Instant until)
    {
        while (_events.TryPeek(out _, out var moment) && moment.At <= until)
        {
            Step();
        }

        Now = Instant.Max(Now, until);
    }

    /// <summary>Adds a value to the hash, so that runs with different values get different hashes.</summary>
    public void Mix(ulong fact)
    {
        // FNV-1a over words, with a shift that mixes high bits into low ones.
        Hash = (Hash ^ fact) * 1099511628211;
        Hash ^= Hash >> 29;
    }

    private readonly record struct Moment(Instant At, ulong Draw, ulong Number) : IComparable<Moment>
    {
        public int CompareTo(Moment other)
        {
            var byTime = At.CompareTo(other.At);
            var byDraw = byTime != 0 ? byTime : Draw.CompareTo(other.Draw);
            return byDraw != 0 ? byDraw : Number.CompareTo(other.Number);
        }
    }
}
