namespace Sampan.Base;

/// <summary>Wakes a worker when its mailbox has new content.</summary>
public interface IWorkerHandle
{
    /// <summary>
    /// Whether the caller must use <see cref="Deliver"/> to add to the worker's mailbox. Always false on real threads.
    /// In a simulation, the local time of a running worker is ahead of the others. So its output must not be visible
    /// before that time, and never if a crash comes first.
    /// </summary>
    bool IsDeferred => false;

    /// <summary>
    /// Makes the worker run at least once after this call. Several calls before that count as one. Any thread; never
    /// blocks, and never runs the worker inline.
    /// </summary>
    void Wake();

    /// <summary>
    /// Adds to the worker's mailbox: immediately, or when the simulated time has come if <see cref="IsDeferred"/>.
    /// Deliveries of one worker keep their order.
    /// </summary>
    void Deliver(Action delivery) => delivery();

    /// <summary>
    /// Called by an <see cref="IDetachableWorker"/> in its round, before a call that is probably slow: detaches that
    /// call at once, if the runner can.
    /// </summary>
    internal void Detach()
    {
    }
}
