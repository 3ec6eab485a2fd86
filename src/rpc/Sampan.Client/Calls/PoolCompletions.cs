using Sampan.Base;

namespace Sampan.Calls;

/// <summary>Continues each caller as an item in the global queue of the thread pool, as a store does.</summary>
internal sealed class PoolCompletions : ICompletionQueue
{
    /// <inheritdoc/>
    public void Enqueue(ICompletion completion) => ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: false);
}
