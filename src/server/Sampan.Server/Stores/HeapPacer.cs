namespace Sampan.Server.Stores;

/// <summary>
/// Starts a background garbage collection whenever the heap has grown by a quarter. Each version of a key reaches the
/// oldest generation before a compaction deletes it. On a machine with free memory, the runtime collects that
/// generation only when it has several times the size of the live data.
/// </summary>
/// <remarks>
/// <c>GCConserveMemory</c> would also limit the heap, but with collections that stop the process for a time in
/// proportion to the data.
/// </remarks>
internal sealed class HeapPacer(IProcessMemory memory)
{
    /// <summary>The interval between two checks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private const int GrowthShare = 4;
    private const long GrowthBytesMin = 16 * 1024 * 1024;

    private long _survivedBytes = -1;

    /// <summary>Starts a collection if it is due. One caller at a time.</summary>
    public Task CheckAsync(CancellationToken stopping)
    {
        // The first collection of a process is by far the slowest, so it runs before the load begins. After that, both
        // sizes change only with a collection, so a process at rest does not collect again and again.
        var (survived, kept) = (memory.SurvivedBytes, memory.KeptBytes);
        if (survived != _survivedBytes
            && (survived == 0 || survived - kept > Math.Max(kept / GrowthShare, GrowthBytesMin)))
        {
            memory.Collect();
        }

        _survivedBytes = survived;
        return Task.CompletedTask;
    }
}
