using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Applying;

/// <summary>The apply workers of a store. A group always uses the same one, which keeps its work in order.</summary>
internal sealed class ApplyWorkers
{
    private readonly ApplyWorker[] _workers;
    private readonly ApplyWorker[] _diskWorkers;

    /// <summary>
    /// Creates the set of workers; <paramref name="diskWorkers"/> are for state machines that can wait for the disk.
    /// </summary>
    public ApplyWorkers(ApplyWorker[] workers, ApplyWorker[] diskWorkers) =>
        (_workers, _diskWorkers) = (workers, diskWorkers.Length == 0 ? workers : diskWorkers);

    /// <summary>
    /// Adds them to a runner. The threads of the workers for the disk begin only when they are needed.
    /// </summary>
    public void Bind(IWorkerRunner runner)
    {
        foreach (var worker in _workers)
        {
            worker.Bind(runner.Add(worker, worker.Name));
        }

        foreach (var worker in _diskWorkers.Except(_workers))
        {
            worker.Bind(runner.AddLate(worker, worker.Name));
        }
    }

    /// <summary>Any worker: work for a state machine.</summary>
    public void Enqueue(ApplyWork work)
    {
        var workers = work.Queue.Machine is IDurableStateMachine ? _diskWorkers : _workers;
        workers[work.Queue.Host.Group.Value % (ulong)workers.Length].Enqueue(work);
    }
}
