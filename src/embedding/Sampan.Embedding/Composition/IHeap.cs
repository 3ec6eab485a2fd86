namespace Sampan.Composition;

/// <summary>The managed memory of a process.</summary>
internal interface IHeap
{
    /// <summary>Returns its limit, and its size after the last collection.</summary>
    (long LimitBytes, long UsedBytes) Read();
}
