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
    /// Adds them to a runner: the first one to <paramref name="firstThread"/> if given, the others to separate threads,
    /// which begin only when they are needed if the workers are for the disk.
    /// </summary>
    public void Bind(IWorkerRunner runner, string? firstThread)
    {
        for (var i = 0; i < _workers.Length; i++)
        {
            var thread = i == 0 && firstThread is not null ? firstThread : _workers[i].Name;
            _workers[i].Bind(runner.Add(_workers[i], thread));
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
