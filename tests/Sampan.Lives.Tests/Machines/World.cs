using System.Globalization;
using System.Runtime.CompilerServices;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Network;
using Sampan.Testing.Workers;

namespace Sampan.Lives.Tests.Machines;

/// <summary>The time and the network of simulated machines. Everything runs on the thread that created it.</summary>
internal sealed class World
{
    private const int ComputersMax = 48, EventsMax = 5_000_000;

    private readonly HashSet<StoreId> _cutOff = [];
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly List<string> _trace = [];
    private volatile string? _failure;

    // Revisions continue at the time after a restore, which needs a realistic date.
    private DateTimeOffset _origin = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private World(ulong seed)
    {
        Random = new Prng(seed);
        Timeline = new SimulatedTimeline(Random);
        StoreId[] stores = [.. Enumerable.Range(1, ComputersMax).Select(id => new StoreId((ulong)id))];
        Network = new SimulatedNetwork(Timeline, Random.Fork(), new FaultCounts(), stores);
    }

    public Prng Random { get; }

    public SimulatedTimeline Timeline { get; }

    public SimulatedNetwork Network { get; }

    /// <summary>The notes so far, with the warnings of all stores.</summary>
    public IReadOnlyList<string> Trace => _trace;

    /// <summary>The correct time.</summary>
    public DateTimeOffset Now => _origin.AddTicks(Timeline.Now.Ticks);

    /// <summary>Returns the state of the stores, after a failure.</summary>
    public Func<IEnumerable<string?>> Describe { get; set; } = () => [];

    /// <summary>The states of all periodic timers, which must not be collected during the run.</summary>
    public List<object> PeriodicTimers { get; } = [];

    /// <summary>Gets each message that a store sends.</summary>
    public Action<StoreMessage>? Sent { get; set; }

    /// <summary>Runs after the scenario.</summary>
    public Action? Ended { get; set; }

    /// <summary>The size of the largest command, in the stores that start from now on.</summary>
    public int CommandBytesMax { get; set; } = 16 * 1024;

    public static Outcome Run(ulong seed, Action<World> scenario)
    {
        while (CapturedPool.Take() is not null)
        {
            // This work belongs to the previous world.
        }

        var world = new World(seed);
        var failure = Record.Exception(() => scenario(world));
        var reason = failure is null ? null : $"Seed {seed}: {failure.Message.Split('\n')[0]}";
        string?[] details = [.. world._trace, .. failure is null ? [] : world.Describe(), reason, failure?.ToString()];
        world.Ended?.Invoke();
        world.PeriodicTimers.ForEach(CapturedPool.Abandon);
        return new(world.Timeline.Hash, world.Timeline.EventCount, reason, string.Join('\n', details));
    }

    /// <summary>Separates computers from all others, until <see cref="Heal"/>.</summary>
    public void CutOff(IEnumerable<Computer> computers)
    {
        _cutOff.UnionWith(computers.Select(computer => computer.Number));
        foreach (var pair in Network.Pairs.Where(pair => !AreLinked(pair.First, pair.Second)))
        {
            pair.Block(pair.First, isBlocked: true);
            pair.Block(pair.Second, isBlocked: true);
        }
    }

    /// <summary>Breaks only the link between two computers, until <see cref="Heal"/>.</summary>
    public void Break(Computer one, Computer other)
    {
        StoreId[] ends = [one.Number, other.Number];
        foreach (var pair in Network.Pairs.Where(pair => ends.Contains(pair.First) && ends.Contains(pair.Second)))
        {
            Array.ForEach(ends, end => pair.Block(end, isBlocked: true));
        }
    }

    public bool AreLinked(StoreId one, StoreId other) => _cutOff.Contains(one) == _cutOff.Contains(other);

    public void Heal()
    {
        _cutOff.Clear();
        Network.Heal();
    }

    /// <summary>Ends the run if a task throws what is not expected.</summary>
    public void Observe(Task task, Func<Exception, bool>? isExpected = null)
    {
        _ = ObserveAsync();

        async Task ObserveAsync()
        {
            if (await Record.ExceptionAsync(() => task) is { } failure && isExpected?.Invoke(failure) != true)
            {
                Fail($"{failure.Message}\n{failure}");
            }
        }
    }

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

    /// <summary>Advances the date while no process runs.</summary>
    public void Skip(TimeSpan duration) => _origin += duration;

    public void Pass(TimeSpan duration) => RunUntil(() => false, duration);

    /// <summary>Returns whether the condition has become true in time.</summary>
    public bool RunUntil(Func<bool> condition, TimeSpan limit)
    {
        var isOver = false;
        Plan(limit, () => isOver = true);
        while (_failure is null && !isOver && !condition())
        {
            while (CapturedPool.Take() is { } work)
            {
                Plan(UpTo(Random.Chance(1, 50) ? 0.005 : 0.00005), work);
            }

            Timeline.Step();
            _failure ??= Timeline.EventCount > EventsMax ? "The life has too many events: something spins." : null;
        }

        return _failure is null ? condition() : throw new SimulationFailedException(_failure);
    }

    /// <summary>Stops at the first event after which the condition holds, within three minutes.</summary>
    public void Await(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        Assert.True(RunUntil(condition, TimeSpan.FromMinutes(3)), $"This never holds: {what}");

    /// <summary>Runs asynchronous code of a test until it ends.</summary>
    public void Await(Task task)
    {
        Assert.True(RunUntil(() => task.IsCompleted, TimeSpan.FromMinutes(10)), "The scenario hangs.");
        task.GetAwaiter().GetResult();
    }

    /// <summary>Lets simulated time pass in asynchronous code of a test.</summary>
    public Task PassAsync(TimeSpan duration)
    {
        var paused = new TaskCompletionSource();
        Plan(duration, paused.SetResult);
        return paused.Task;
    }

    /// <summary>Waits in asynchronous code of a test, for at most three minutes.</summary>
    public async Task UntilAsync(Func<Task<bool>> isTrue, [CallerArgumentExpression(nameof(isTrue))] string what = "")
    {
        for (var end = Timeline.Now.After(TimeSpan.FromMinutes(3)); !await isTrue();)
        {
            Assert.True(Timeline.Now < end, $"This never holds: {what}");
            await PassAsync(UpTo(0.1));
        }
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
