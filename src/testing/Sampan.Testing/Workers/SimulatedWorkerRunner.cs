using Sampan.Base;

namespace Sampan.Testing.Workers;

/// <summary>
/// Runs the workers of a <see cref="SimulatedProcess"/> as events of its timeline. The workers of a thread run
/// alternately, in the order in which they were added, and share its local time. Threads that are ready at the same
/// instant run in a random order. The watchdog's limits work as for real threads.
/// </summary>
internal sealed class SimulatedWorkerRunner : IWorkerRunner
{
    private readonly SimulatedProcess _process;
    private bool _hasStarted;
    private bool _hasStopped;
    private IWorkerOwner? _owner;

    internal SimulatedWorkerRunner(SimulatedProcess process) => _process = process;

    /// <summary>Whether its workers can run.</summary>
    public bool IsRunning => _hasStarted && !_hasStopped && _process.IsAlive;

    /// <inheritdoc/>
    public IWorkerHandle Add(IWorker worker, string thread)
    {
        Invariant.Holds(!_hasStarted);
        return _process.ThreadOf(thread).Add(worker);
    }

    /// <summary>
    /// Declares that a worker reads data of another one in shared memory, without a mailbox. It then never runs before
    /// the last round of the other one has ended by local time. Otherwise it would see later data too early. Must be
    /// called before the start, after both were added.
    /// </summary>
    public void RunAfter(string worker, string leader)
    {
        Invariant.Holds(!_hasStarted);
        var (slot, leading) = (_process.SlotOf(worker), _process.SlotOf(leader));
        Invariant.Holds(slot is not null && leading is not null);
        slot.Leader = leading;
    }

    /// <inheritdoc/>
    public void Start(IWorkerOwner owner)
    {
        Invariant.Holds(!_hasStarted);
        _hasStarted = true;
        _owner = owner;
        _process.StartAll();
    }

    /// <inheritdoc/>
    public void Stop()
    {
        _hasStopped = true;
        var owner = _owner;
        _owner = null;
        owner?.WorkersEnded();
    }

    // As on a real thread, an exception stops all workers of the process and is reported. A simulator may throw in this
    // report.
    internal void Fail(string worker, Exception cause)
    {
        _hasStopped = true;
        _process.Alarm.WorkerFailed(worker, cause);
        _owner?.WorkerFailed(worker, cause);
        Stop();
    }
}
