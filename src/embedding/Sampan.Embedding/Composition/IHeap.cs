namespace Sampan.Composition;

/// <summary>The managed memory of a process.</summary>
internal interface IHeap
{
    /// <summary>Returns its limit, and its size after the last collection and after the last full one.</summary>
    (long LimitBytes, long UsedBytes, long KeptBytes) Read();

    /// <summary>Begins a full collection in the background.</summary>
    void Collect();
}
