using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Testing.Files;
using Sampan.Testing.Workers;

namespace Sampan.Lives.Tests.Machines;

/// <summary>A disk, and at most one process that uses it.</summary>
internal sealed class Computer(World world, string name) : IWorkerAlarm, ILoggerProvider, ILogger
{
    private Connections? _connections;

    public SimulatedFileSystem Files { get; private set; } = new(world.Random.Fork());

    public SimulatedProcess? Process { get; private set; }

    /// <summary>Starts a process, and returns what a store in it gets.</summary>
    public StoreEnvironment Launch()
    {
        Assert.Null(Process);
        var latencies = new SimulatedLatencies { SlowSyncOneIn = world.Choose([0U, 100U]) };
        var watch = new WorkerThreadOptions
        {
            SlowCallLimit = TimeSpan.FromMilliseconds(50), StallLimit = TimeSpan.FromSeconds(1),
        };
        var process = Process = world.Timeline.Launch(name, latencies, watch, this);
        var entries = (ulong)world.Choose([10, 100, 10_000]);
        Files.Time = process.FileTime;
        return new StoreEnvironment
        {
            Files = Files,
            Time = new Clock(world, process.Clock),
            Processors = world.Choose([2, 8]),
            NextRandom = world.Random.Fork().Next,
            Fit = options => options with
            {
                SegmentBytes = 512 * 1024,
                Store = options.Store with
                {
                    CommandBytesMax = 16 * 1024, SnapshotEntries = entries, CompactionMarginEntries = entries / 5,
                },
            },
            Listen = (options, _, _) => _connections = new Connections(world, process, options),
            CreateRunner = (_, _, _) => process.Runner,
            CreateCompletions = () => process.Completions,
        };
    }

    /// <summary>Runs a command for a stopped store, such as a restore.</summary>
    public T Run<T>(Func<StoreEnvironment, T> command)
    {
        var result = command(Launch());
        Kill(losesPower: true);
        return result;
    }

    public void Kill(bool losesPower)
    {
        if (Process is { } process)
        {
            process.Crash();
            _connections?.Dispose();
            Files = losesPower ? Files.Crash(world.Random.Fork(), process.DiedAt) : Files.Kill(process.DiedAt);
            Process = null;
        }
    }

    public void Wipe()
    {
        Assert.Null(Process);
        Files = new SimulatedFileSystem(world.Random.Fork());
    }

    public void WorkerFailed(string worker, Exception cause) => world.Fail($"{worker} of {name} has failed: {cause}");

    public void WorkerSlow(string worker)
    {
    }

    public void WorkerStalled(string worker)
    {
    }

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter) => world.Note($"    {name}: {formatter(state, exception)}");

    public void Dispose() => Kill(losesPower: false);

    private sealed class Clock(World world, SimulatedClock inner) : TimeProvider, IEventClock
    {
        // Terms continue at the time after a restore, which needs a realistic date.
        private static readonly TimeSpan _age = TimeSpan.FromDays(27 * 365);

        public bool IsSingleThreaded => true;

        public override long TimestampFrequency => inner.TimestampFrequency;

        private SimulatedClock Checked
        {
            get
            {
                world.CheckThread();
                return inner;
            }
        }

        public override long GetTimestamp() => Checked.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => Checked.GetUtcNow() + _age;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            Checked.CreateTimer(callback, state, dueTime, period);
    }
}
