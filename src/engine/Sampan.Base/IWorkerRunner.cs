namespace Sampan.Base;

/// <summary>Runs workers on threads, or one after the other in an order derived from a seed.</summary>
public interface IWorkerRunner
{
    /// <summary>
    /// Adds a worker before the start. Workers with the same <paramref name="thread"/> never run at the same time and
    /// run in the order in which they were added. The code that composes the store decides which workers share a
    /// thread, so no worker may depend on it.
    /// </summary>
    IWorkerHandle Add(IWorker worker, string thread);

    /// <summary>
    /// The same for a worker that may never have work: its thread begins when a running worker first wakes it up.
    /// Without support for this, it begins with the others. Such workers may also share a thread while their load is
    /// light, so none may wait for another.
    /// </summary>
    IWorkerHandle AddLate(IWorker worker, string thread) => Add(worker, thread);

    /// <summary>
    /// Starts to run the workers. Notifies the owner when a worker fails, and when no worker runs anymore.
    /// </summary>
    void Start(IWorkerOwner owner);

    /// <summary>
    /// Stops after the current rounds. Returns when no worker runs anymore and the owner was notified. Can be called
    /// repeatedly, but not by a worker.
    /// </summary>
    void Stop();
}
