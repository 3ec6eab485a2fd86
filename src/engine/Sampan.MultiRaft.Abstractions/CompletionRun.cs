using Sampan.Base;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Continues many callers from one item of a queue, which costs less than an item for each. They begin in order, and
/// run side by side if the queue has more threads.
/// </summary>
/// <remarks>
/// Why a caller that blocks delays no other (I-54): 1. Before a thread continues a caller that is not the last one, it
/// enqueues the run again, unless <c>_isPosted</c> is set. 2. That flag is cleared only by the thread that has taken
/// the run from the queue, before it takes a caller. 3. So while callers are left, the run is in the queue, or with a
/// thread that is about to take the next caller.
/// </remarks>
internal sealed class CompletionRun(ReadOnlyMemory<ICompletion> callers, ICompletionQueue queue) : ICompletion
{
    private int _taken;
    private int _isPosted;

    /// <inheritdoc/>
    public void Complete()
    {
        var all = callers.Span;
        Volatile.Write(ref _isPosted, 0);
        while (Interlocked.Increment(ref _taken) is var taken && taken <= all.Length)
        {
            if (taken < all.Length && Volatile.Read(ref _isPosted) == 0 && Interlocked.Exchange(ref _isPosted, 1) == 0)
            {
                queue.Enqueue(this);
            }

            all[taken - 1].Complete();
        }
    }
}
