namespace Sampan.Base;

/// <summary>
/// A worker that calls code which can be slow. It can leave such a call behind on its thread, and begin its next round
/// on another one.
/// </summary>
internal interface IDetachableWorker : IWorker
{
    /// <summary>
    /// Leaves the running call behind. Returns false if no such call runs. Otherwise the next round may begin at once,
    /// and the result of the current round is ignored. Any thread; it must not wait, or wake a worker.
    /// </summary>
    bool TryDetach();
}
