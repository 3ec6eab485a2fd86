namespace Sampan.Composition;

/// <summary>The heap of this process, as the garbage collector reports it.</summary>
internal sealed class ProcessHeap : IHeap
{
    /// <inheritdoc/>
    public (long LimitBytes, long UsedBytes, long KeptBytes) Read()
    {
        var last = GC.GetGCMemoryInfo();
        var (beside, blocking) = (GC.GetGCMemoryInfo(GCKind.Background), GC.GetGCMemoryInfo(GCKind.FullBlocking));
        var full = beside.Index > blocking.Index ? beside : blocking;
        return (last.TotalAvailableMemoryBytes, last.HeapSizeBytes - last.FragmentedBytes, full.PromotedBytes);
    }

    /// <inheritdoc/>
    public void Collect() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
}
