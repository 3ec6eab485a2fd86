using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>The jobs that run in this process.</summary>
internal sealed class RunningJobs
{
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _leases = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PlannedFiring> _jobs = new(StringComparer.Ordinal);
    private readonly HashSet<string> _interrupted = new(StringComparer.Ordinal);
    private int _starting;
    private bool _isAwaited;

    /// <summary>Completes when no job runs or is about to start. Call it after the node has become inactive.</summary>
    public Task WhenIdleAsync()
    {
        lock (_gate)
        {
            _isAwaited = true;
            NoticeIdle();
            return _idle.Task;
        }
    }

    /// <summary>Ends all waits of <see cref="WhenIdleAsync"/>, because the scheduler has given up its jobs.</summary>
    public void EndWaits() => _idle.TrySetResult();

    /// <summary>Call it before a transaction that records firings.</summary>
    public void BeginStart()
    {
        lock (_gate)
        {
            _starting++;
        }
    }

    /// <summary>Call it after the transaction, with the jobs that start; with none if the outcome is unknown.</summary>
    public void EndStart(IEnumerable<PlannedFiring> firings)
    {
        lock (_gate)
        {
            _starting--;
            foreach (var firing in firings)
            {
                _leases[firing.Document.Id] = firing.Document.NodeLease;
                _jobs[firing.Document.Id] = firing;
            }

            NoticeIdle();
        }
    }

    /// <summary>Forgets a job that has ended.</summary>
    public void End(string id)
    {
        lock (_gate)
        {
            _leases.Remove(id);
            _jobs.Remove(id);
            _interrupted.Remove(id);
            NoticeIdle();
        }
    }

    /// <summary>
    /// Whether this process has recorded the firing but does not run the job, because it did not get the answer of the
    /// cluster.
    /// </summary>
    public bool IsForgotten(StoredFiring firing)
    {
        lock (_gate)
        {
            return _starting == 0 && !_leases.ContainsKey(firing.Id);
        }
    }

    /// <summary>The session with which a job has started; null if it does not run in this process.</summary>
    public long? LeaseOf(string id)
    {
        lock (_gate)
        {
            return _leases.TryGetValue(id, out var lease) ? lease : null;
        }
    }

    /// <summary>The job as it was when it started; null if it does not run in this process.</summary>
    public PlannedFiring? Find(string id)
    {
        lock (_gate)
        {
            return _jobs.GetValueOrDefault(id);
        }
    }

    /// <summary>The jobs of a session that still have to be interrupted.</summary>
    public List<string> NotInterrupted(long lease)
    {
        lock (_gate)
        {
            return
            [
                .. _leases.Where(job => job.Value == lease && !_interrupted.Contains(job.Key)).Select(job => job.Key),
            ];
        }
    }

    /// <summary>Whether a job was interrupted.</summary>
    public bool IsInterrupted(string id)
    {
        lock (_gate)
        {
            return _interrupted.Contains(id);
        }
    }

    /// <summary>Remembers whether a job that still runs was interrupted.</summary>
    public void SetInterrupted(string id, bool isInterrupted)
    {
        lock (_gate)
        {
            if (isInterrupted && _leases.ContainsKey(id))
            {
                _interrupted.Add(id);
            }
            else
            {
                _interrupted.Remove(id);
            }
        }
    }

    // Call it with the lock.
    private void NoticeIdle()
    {
        if (_isAwaited && _starting == 0 && _jobs.Count == 0)
        {
            _idle.TrySetResult();
        }
    }
}
