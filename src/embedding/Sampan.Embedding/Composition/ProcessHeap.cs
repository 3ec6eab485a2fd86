namespace Sampan.Composition;

/// <summary>The heap of this process, as the garbage collector reports it.</summary>
internal sealed class ProcessHeap : IHeap
{
    /// <inheritdoc/>
    public (long LimitBytes, long UsedBytes) Read()
    {
        var last = GC.GetGCMemoryInfo();
        return (last.TotalAvailableMemoryBytes, last.HeapSizeBytes - last.FragmentedBytes);
    }
}
