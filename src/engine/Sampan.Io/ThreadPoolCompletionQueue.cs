using Sampan.Base;

namespace Sampan.Io;

/// <summary>
/// Completes each request as an item of the thread pool. A completion runs the code that awaited the request, so the
/// code of different callers runs side by side, as after any other await (I-54).
/// </summary>
public sealed class ThreadPoolCompletionQueue : ICompletionQueue
{
    /// <summary>Whether items wait for a thread.</summary>
    internal static bool HasBacklog() => ThreadPool.PendingWorkItemCount > 0;

    /// <inheritdoc/>
    // In the local queue of a pool thread, a completion would wait behind the caller's code that runs on that thread.
    public void Enqueue(ICompletion completion) => ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: false);
}
