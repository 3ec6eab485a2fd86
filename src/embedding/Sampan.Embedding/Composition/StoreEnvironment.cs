using Sampan.Base;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Store;
using Sampan.Transport;

namespace Sampan.Composition;

/// <summary>Everything that a store gets from its machine. The defaults are real; a simulation replaces all.</summary>
internal sealed record StoreEnvironment
{
    /// <summary>The disk.</summary>
    public IFileSystem Files { get; init; } = new OsFileSystem();

    /// <summary>The clocks and timers.</summary>
    public TimeProvider Time { get; init; } = new BootTimeProvider();

    /// <summary>Returns when the machine was booted. Writes without a sync survive until this changes.</summary>
    public Func<TimeProvider, DateTimeOffset> ReadBootTime { get; init; } =
        static time => time.GetUtcNow() - time.GetElapsedTime(0);

    /// <summary>The memory.</summary>
    public IHeap Heap { get; init; } = new ProcessHeap();

    /// <summary>The number of processors.</summary>
    public int Processors { get; init; } = Environment.ProcessorCount;

    /// <summary>Returns the CPU time that the process has used.</summary>
    public Func<TimeSpan> ReadCpuTime { get; init; } = static () => Environment.CpuUsage.TotalTime;

    /// <summary>Returns how long the threads of the process have waited for a CPU.</summary>
    public Func<TimeSpan> ReadCpuWaitTime { get; init; } = CpuPressure.ReadWaitTime;

    /// <summary>Returns random bits for identities and seeds.</summary>
    public Func<ulong> NextRandom { get; init; } = RandomBits.Next;

    /// <summary>Adapts the sizes of logs, snapshots and caches to the machine.</summary>
    public Func<HostOptions, HostOptions> Fit { get; init; } = static options => options;

    /// <summary>Opens the port for other stores.</summary>
    public Func<PeerTransportOptions, TimeProvider, IPeerEvents, IPeerNetwork> Listen { get; init; } =
        static (options, time, events) => new SocketNetwork(options, time, events);

    /// <summary>Creates the threads of the engine.</summary>
    public Func<TimeProvider, WorkerThreadOptions, IWorkerAlarm, IWorkerRunner> CreateRunner { get; init; } =
        static (time, watch, alarm) => new WorkerThreadRunner(time, watch, alarm);

    /// <summary>Runs a call that can wait long for the disk, on a thread with this name.</summary>
    public Func<string, Func<bool>, TimeProvider, Task<bool>> RunBlockingAsync { get; init; } = BlockingCall.RunAsync;

    /// <summary>Identifies the round of the log writer that runs now; 0 if none does.</summary>
    public Func<BuiltStore, int> FindOpenRound { get; init; } = static store => store.Disk.OpenRound;

    /// <summary>Creates the queue that continues the callers of requests.</summary>
    public Func<ICompletionQueue> CreateCompletions { get; init; } = static () => new ThreadPoolCompletionQueue();

    /// <summary>Creates the queue for reads that wait for the disk.</summary>
    public Func<TimeProvider, ICompletionQueue> CreateDiskReads { get; init; } =
        static time => new DiskReaders(ViewReader.ReadsAtOnce, time);
}
