using System.Globalization;
using Sampan.Base;
using Sampan.Model;
using Sampan.Simulation;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Network;
using Sampan.Testing.Workers;

namespace Sampan.Lives.Tests.Machines;

/// <summary>The time and the network of simulated machines. Everything runs on the thread that created it.</summary>
internal sealed class World
{
    private const int StoresMax = 24;

    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly List<string> _trace = [];
    private volatile string? _failure;

    public World(ulong seed)
    {
        Random = new Prng(seed);
        Timeline = new SimulatedTimeline(Random);
        StoreId[] stores = [.. Enumerable.Range(1, StoresMax).Select(id => new StoreId((ulong)id))];
        Network = new SimulatedNetwork(Timeline, Random.Fork(), new FaultCounts(), stores);
    }

    public Prng Random { get; }

    public SimulatedTimeline Timeline { get; }

    public SimulatedNetwork Network { get; }

    /// <summary>The steps of the operator, and the warnings of the stores.</summary>
    public IReadOnlyList<string> Trace => _trace;

    public T Choose<T>(IEnumerable<T> options)
    {
        var all = options.ToArray();
        return all[Random.NextBelow(all.Length)];
    }

    public T[] Shuffle<T>(IEnumerable<T> items) => [.. items.OrderBy(_ => Random.Next())];

    public TimeSpan UpTo(double seconds) => Random.NextBelow(TimeSpan.FromSeconds(seconds));

    public void Note(string line)
    {
        CheckThread();
        _trace.Add(string.Create(CultureInfo.InvariantCulture, $"{Timeline.Now.Ticks / 1e7,8:F3} s  {line}"));
    }

    /// <summary>Ends the run after the current event. The product could catch an exception.</summary>
    public void Fail(string reason) => _failure ??= reason;

    /// <summary>An event from another thread has no certain place, so the seed would not repeat.</summary>
    public void CheckThread()
    {
        if (Environment.CurrentManagedThreadId != _thread)
        {
            Fail($"Code has left the simulated thread:\n{Environment.StackTrace}");
        }
    }

    public void Plan(TimeSpan delay, Action action) => Timeline.Schedule(Timeline.Now.After(delay), action);

    public void Pass(TimeSpan duration) => RunUntil(() => false, duration);

    /// <summary>Returns whether the condition has become true in time.</summary>
    public bool RunUntil(Func<bool> condition, TimeSpan limit)
    {
        var isOver = false;
        Plan(limit, () => isOver = true);
        while (_failure is null && !isOver && !condition())
        {
            Timeline.Step();
        }

        return _failure is null ? condition() : throw new SimulationFailedException(_failure);
    }

    /// <summary>Repeats an attempt until it returns no obstacle, for at most three minutes.</summary>
    public void Repeat(string goal, Func<string?> attempt)
    {
        var end = Timeline.Now.After(TimeSpan.FromMinutes(3));
        for (var pause = 0.05; attempt() is { } obstacle; pause = Math.Min(2 * pause, 2))
        {
            if (Timeline.Now > end)
            {
                throw new SimulationFailedException($"Cannot {goal}: {obstacle}");
            }

            Pass(UpTo(pause));
        }
    }
}
