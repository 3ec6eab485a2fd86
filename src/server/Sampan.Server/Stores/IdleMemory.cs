namespace Sampan.Server.Stores;

/// <summary>
/// Returns memory to the operating system when the process is idle. The garbage collector runs only when there are new
/// objects, so after a load it would keep the free space between the old ones for good.
/// </summary>
/// <remarks>
/// Only a collection that stops the process can close these gaps: for 40 ms with 130 MB of data. A store with more data
/// than <see cref="HeapBytesMax"/> would be away for too long. It keeps the gaps, and new data fills them.
/// </remarks>
internal sealed class IdleMemory
{
    /// <summary>The interval between two checks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // A process that allocates less in a second counts as idle.
    private const long IdleBytes = 1024 * 1024;

    // A shorter pause may be one between two requests of the same job.
    private const int IdleChecks = 10;

    private const long BytesPerSecond = 2L * 1024 * 1024 * 1024;

    private readonly IProcessMemory _memory;
    private long _allocated;
    private long _compactedAt;
    private int _idle;

    /// <summary>Creates a check for a store with this election timeout.</summary>
    public IdleMemory(IProcessMemory memory, TimeSpan electionTimeout)
    {
        _memory = memory;
        HeapBytesMax = (long)(BytesPerSecond * electionTimeout.TotalSeconds / 4);
    }

    /// <summary>The largest heap whose compaction takes at most a quarter of the election timeout.</summary>
    public long HeapBytesMax { get; }

    /// <summary>Returns memory if that is worthwhile. One caller at a time.</summary>
    public Task CheckAsync(CancellationToken stopping)
    {
        var allocated = _memory.TotalAllocatedBytes;
        _idle = allocated - _allocated < IdleBytes ? _idle + 1 : 0;
        _allocated = allocated;

        // With fewer new bytes since the last time, little can be free.
        var heap = _memory.AllocatedBytes;
        if (_idle >= IdleChecks && heap <= HeapBytesMax && allocated - _compactedAt > heap)
        {
            _compactedAt = allocated;
            _memory.Compact();
        }

        // RocksDB's compactions free memory long after the last request, and the garbage collector does not see them.
        if (_idle > 0 && _idle % IdleChecks == 0)
        {
            _memory.TrimNative();
        }

        return Task.CompletedTask;
    }
}
