using System.Globalization;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Model;
using Sampan.Queue.Hosting;
using Sampan.Testing.Files;
using Sampan.Testing.Workers;

namespace Sampan.Lives.Tests.Machines;

/// <summary>A disk, and at most one process that uses it.</summary>
internal sealed class Computer(World world, ulong number) : IWorkerAlarm, ILoggerProvider, ILogger
{
    private Connections? _connections;
    private int _boots;
    private (Instant Until, long CapacityBytes) _full;

    /// <summary>Its place in the simulated network.</summary>
    public StoreId Number => new(number);

    public string Host => $"store-{number}";

    /// <summary>How far the system clock is ahead.</summary>
    public TimeSpan ClockError { get; set; }

    /// <summary>The CPU time that the store reports.</summary>
    public TimeSpan CpuTime { get; set; }

    /// <summary>How long the disk takes for a sync.</summary>
    public LatencyRange Sync
    {
        get;
        set
        {
            field = value;
            Process?.Latencies = Process.Latencies with { Sync = value };
        }
    } = new SimulatedLatencies().Sync;

    /// <summary>Whether the disk has lost acknowledged entries, so that correct messages look impossible.</summary>
    public bool MayExpel { get; set; }

    /// <summary>Gives the key-value store a database on the simulated disk.</summary>
    public KeyValueOptions Keys => new()
    {
        FindProblem = () => null,
        OpenStorage = OpenRegions,
        ReadUsage = _ => Usage,
    };

    public KeyDatabase Database { get; private set; } = new(new());

    /// <summary>The free part of the disk, unless it is full.</summary>
    public double FreePart { get; set; } = 0.5;

    /// <summary>Calls of the disk return only after this time, also in a later process.</summary>
    public Instant HangsUntil { get; private set; }

    public SimulatedFileSystem Files { get; private set; } = new(world.Random.Fork());

    /// <summary>How long a checkpoint, a digest or the installation of a snapshot takes.</summary>
    public TimeSpan LargeStateTime { get; set; }

    public SimulatedProcess? Process { get; private set; }

    private bool IsFull => (Process?.Now ?? world.Timeline.Now) < _full.Until;

    private DiskUsage Usage => new(1L << 40, IsFull ? 0 : (long)(FreePart * (1L << 40)));

    public static StoreId NumberOf(string host) => new(ulong.Parse(host.Split('-')[1], CultureInfo.InvariantCulture));

    /// <summary>Starts a process, and returns what a store in it gets.</summary>
    public StoreEnvironment Launch()
    {
        Assert.Null(Process);
        var latencies = new SimulatedLatencies { Sync = Sync, SlowSyncOneIn = world.Choose([0U, 100U]) };
        var watch = new WorkerThreadOptions
        {
            SlowCallLimit = TimeSpan.FromMilliseconds(50),
            StallLimit = TimeSpan.FromSeconds(1),
        };
        var process = Process = world.Timeline.Launch(Host, latencies, watch, this);
        var entries = (ulong)world.Choose([10, 100, 10_000]);
        process.DiskHangsUntil = HangsUntil;
        Files.Time = process.FileTime;
        Files.Calling = _ => Files.CapacityBytes = IsFull ? _full.CapacityBytes : long.MaxValue;
        return new StoreEnvironment
        {
            Files = Files,
            Time = new Clock(world, this, process),
            ReadBootTime = _ => DateTimeOffset.UnixEpoch.AddMinutes(_boots),
            Processors = world.Choose([2, 16]),
            ReadCpuTime = () => CpuTime,
            ReadCpuWaitTime = () => TimeSpan.Zero,
            NextRandom = world.Random.Fork().Next,
            Fit = options => options with
            {
                SegmentBytes = 32 * world.CommandBytesMax,
                Store = options.Store with
                {
                    CommandBytesMax = world.CommandBytesMax,
                    SnapshotEntries = entries,
                    CompactionMarginEntries = entries / 5,
                },
            },
            Listen = (options, _, events) => _connections = new Connections(world, this, options, events),
            RunBlockingAsync = (name, call, _) => RunBlockingAsync(process, name, call),

            // A simulated round runs at once, and its thread is then busy for the time that the round has taken.
            FindOpenRound = _ => process.SlotOf("log-writer")?.EndedAt is { } end && end > world.Timeline.Now
                ? end.GetHashCode() | 1
                : 0,
            CreateRunner = (_, _, _) => process.Runner,
            CreateCompletions = () => process.Completions,
            CreateDiskReads = _ => process.Completions,
        };
    }

    /// <summary>Runs a command for a stopped store, such as a restore.</summary>
    public T Run<T>(Func<StoreEnvironment, T> command)
    {
        var result = command(Launch());
        Kill(losesPower: true);
        return result;
    }

    /// <summary>Opens a store, and completes when the disk has done so.</summary>
    public Task OpenAsync(Action open)
    {
        var opened = new TaskCompletionSource();
        Process!.Run("start", () =>
        {
            open();
            Process.Runner.RunAfter("log-spares", "log-writer");
            Process.Post(opened.SetResult);
        });
        return opened.Task;
    }

    /// <summary>Closes a store. A real stop joins the threads before it marks the log as complete.</summary>
    public void Join(Action close)
    {
        Process!.Run("stop", () =>
        {
            Process.WaitUntil(Process.LastRoundEnd);
            close();
        });
        world.Pass(Process.BusyUntil.Since(world.Timeline.Now));
    }

    /// <summary>Lets all calls of the disk wait. A round that has begun to wait cannot be continued earlier.</summary>
    public void Hang(TimeSpan duration)
    {
        HangsUntil = Instant.Max(HangsUntil, world.Timeline.Now.After(duration));
        Process?.DiskHangsUntil = HangsUntil;
    }

    /// <summary>Lets another program take the free space of the disk for some time.</summary>
    public void Fill(TimeSpan duration) => _full = (world.Timeline.Now.After(duration), Files.UsedBytes);

    public void CopyDisk(Computer stopped)
    {
        Assert.Null(Process ?? stopped.Process);
        Files = stopped.Files.Clone();
        Database = stopped.Database.Crash(world.Random.Fork());
    }

    public void Kill(bool losesPower)
    {
        if (Process is { } process)
        {
            process.Crash();
            _connections?.Dispose();
            Files = losesPower ? Files.Crash(world.Random.Fork(), process.DiedAt) : Files.Kill(process.DiedAt);
            Database = Database.Crash(world.Random.Fork());
            Process = null;
            _boots += losesPower ? 1 : 0;
        }
    }

    public void Wipe()
    {
        Assert.Null(Process);
        Files = new SimulatedFileSystem(world.Random.Fork());
        Database = new(new());
    }

    public void WorkerFailed(string worker, Exception cause) => world.Fail($"{worker} of {Host} has failed: {cause}");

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
        Func<TState, Exception?, string> formatter) =>
        world.Note($"    {Host}: {formatter(state, exception)}{exception}");

    public void Dispose() => Kill(losesPower: false);

    private KeyDatabase OpenRegions(string folder)
    {
        if (!Files.DirectoryExists(folder))
        {
            Database = new(new());
            Files.CreateDirectory(folder);
            Files.SyncDirectory(Path.GetDirectoryName(folder)!);
        }

        return Database;
    }

    // The call shares memory with the workers, so it runs at a moment at which none of them is ahead in time.
    private async Task<bool> RunBlockingAsync(SimulatedProcess process, string name, Func<bool> call)
    {
        if (name is "large-state" && LargeStateTime > TimeSpan.Zero)
        {
            await Task.Delay(LargeStateTime, process.Clock);
        }

        do
        {
            await Task.Delay(TimeSpan.FromMilliseconds(1) + world.UpTo(0.05), process.Clock);
        }
        while (Instant.Max(process.LastRoundEnd, process.DiskHangsUntil) > world.Timeline.Now);
        return call();
    }

    private sealed class Clock(World world, Computer computer, SimulatedProcess process) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        private SimulatedClock Checked
        {
            get
            {
                world.CheckThread();
                return process.Clock;
            }
        }

        public override long GetTimestamp() => Checked.GetTimestamp();

        public override DateTimeOffset GetUtcNow() =>
            world.Now + process.Now.Since(world.Timeline.Now) + computer.ClockError;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (callback.Method.DeclaringType?.DeclaringType == typeof(DiskWait))
            {
                // The worker blocks until this timer fires, so its round takes that time.
                process.WaitUntil(process.Now.After(dueTime));
                callback(state);
                dueTime = Timeout.InfiniteTimeSpan;
            }

            if (period > TimeSpan.Zero && state is not null)
            {
                world.PeriodicTimers.Add(state);
            }

            return Checked.CreateTimer(callback, state, dueTime, period);
        }
    }
}
