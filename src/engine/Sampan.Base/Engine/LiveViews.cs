namespace Sampan.Engine;

/// <summary>
/// The number of views of an engine that are in use. The writer adds them, and any thread removes them. Why the writer
/// may change shared nodes in place when the number is zero: 1. A reader disposes its view after its last read. 2. The
/// decrement is a full fence, and so is the writer's read of the number. 3. Only the writer creates views, so zero
/// stays zero until it creates one.
/// </summary>
internal sealed class LiveViews
{
    private int _count;

    /// <summary>Whether any view may be in use.</summary>
    public bool Any => Interlocked.CompareExchange(ref _count, 0, 0) != 0;

    /// <summary>Adds a view.</summary>
    public void Add() => Interlocked.Increment(ref _count);

    /// <summary>Removes a view.</summary>
    public void Remove() => Interlocked.Decrement(ref _count);
}
