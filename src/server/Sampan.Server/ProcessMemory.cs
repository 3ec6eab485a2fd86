using Sampan.Io;

namespace Sampan.Server;

/// <summary>The memory of this process, as the garbage collector reports it.</summary>
internal sealed class ProcessMemory : IProcessMemory
{
    /// <inheritdoc/>
    public long AllocatedBytes => GC.GetTotalMemory(forceFullCollection: false);

    /// <inheritdoc/>
    public long KeptBytes
    {
        get
        {
            var (beside, blocking) = (
                GC.GetGCMemoryInfo(GCKind.Background), GC.GetGCMemoryInfo(GCKind.FullBlocking));
            return BytesAfter(beside.Index > blocking.Index ? beside : blocking);
        }
    }

    /// <inheritdoc/>
    public long SurvivedBytes => BytesAfter(GC.GetGCMemoryInfo());

    /// <inheritdoc/>
    public TimeSpan TotalPauses => GC.GetTotalPauseDuration();

    /// <inheritdoc/>
    public long TotalAllocatedBytes => GC.GetTotalAllocatedBytes();

    /// <inheritdoc/>
    public void Compact() =>
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

    /// <inheritdoc/>
    public void Collect() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    /// <inheritdoc/>
    public void TrimNative() => NativeHeap.Trim();

    private static long BytesAfter(GCMemoryInfo collection) => collection.HeapSizeBytes - collection.FragmentedBytes;
}
