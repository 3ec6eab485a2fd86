namespace Sampan.Testing.Workers;

/// <summary>
/// The durations of operations in a simulated process. A simulator can change them, for example to simulate slow disks.
/// </summary>
internal sealed record SimulatedLatencies
{
    /// <summary>The processor time of a worker's round; at least one tick, so that time always advances.</summary>
    public LatencyRange Cpu { get; init; } = LatencyRange.Microseconds(1, 50);

    /// <summary>Reads, and calls that only query.</summary>
    public LatencyRange Read { get; init; } = LatencyRange.Microseconds(1, 100);

    /// <summary>Writes into the cache, and changes to names.</summary>
    public LatencyRange Write { get; init; } = LatencyRange.Microseconds(5, 100);

    /// <summary>Normal syncs.</summary>
    public LatencyRange Sync { get; init; } = LatencyRange.Microseconds(100, 2000);

    /// <summary>Slow syncs (see <see cref="SlowSyncOneIn"/>).</summary>
    public LatencyRange SlowSync { get; init; } = LatencyRange.Microseconds(2000, 200_000);

    /// <summary>One out of this many syncs is slow; 0 for none.</summary>
    public uint SlowSyncOneIn { get; init; }

    /// <summary>The time between the completion of a request by a worker and the continuation of the caller.</summary>
    public LatencyRange Completion { get; init; } = LatencyRange.Microseconds(1, 200);

    /// <summary>Every operation takes the minimum time.</summary>
    public static SimulatedLatencies None { get; } = new()
    {
        Cpu = default,
        Read = default,
        Write = default,
        Sync = default,
        SlowSync = default,
        Completion = default,
    };
}
