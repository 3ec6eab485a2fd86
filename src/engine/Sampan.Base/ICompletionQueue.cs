namespace Sampan.Base;

/// <summary>
/// Passes completions from workers to waiting callers. User code after an await must not run on a worker. So the thread
/// pool runs completions, or the simulator runs them as events.
/// </summary>
public interface ICompletionQueue
{
    /// <summary>Adds a completion. Completions can run in any order, and at the same time.</summary>
    void Enqueue(ICompletion completion);
}
