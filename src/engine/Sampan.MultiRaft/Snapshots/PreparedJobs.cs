using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>
/// The snapshots that wait for their <see cref="IPreparedWriter"/>, so that those of other groups can pass them.
/// Snapshot worker only.
/// </summary>
internal sealed class PreparedJobs(TimeSpan electionTimeout)
{
    private readonly TimeSpan _pollInterval = electionTimeout / 100;

    // Longer than a membership change waits for progress, so that the change fails instead of waiting for ever.
    private readonly TimeSpan _retryDelay = electionTimeout * 100;

    // Limited: one job for each group.
    private readonly List<SnapshotJob> _waiting = [];
    private readonly Queue<(ApplyQueue Queue, Instant Due)> _failed = new();

    /// <summary>The jobs that wait.</summary>
    public IReadOnlyList<SnapshotJob> Waiting => _waiting;

    /// <summary>Adds a job, if its writer must be prepared.</summary>
    public bool MaybeAdd(SnapshotJob job)
    {
        if (job.Writer is not IPreparedWriter)
        {
            return false;
        }

        _waiting.Add(job);
        return true;
    }

    /// <summary>Removes a job whose preparation has ended, and returns it with its failure, if any.</summary>
    public (SnapshotJob Job, string? Failure)? TakeEnded(Instant now)
    {
        if (_waiting.Find(static job => job.Writer is IPreparedWriter { Prepared.IsCompleted: true })
            is not { Writer: IPreparedWriter { Prepared: var prepared } } ended)
        {
            return null;
        }

        _waiting.Remove(ended);
        if (prepared.Result is not null)
        {
            _failed.Enqueue((ended.Queue, now.After(_retryDelay)));
        }

        return (ended, prepared.Result);
    }

    /// <summary>Returns a group whose failed snapshot may be tried again; null if there is none.</summary>
    public ApplyQueue? TakeRetry(Instant now) =>
        _failed.TryPeek(out var next) && next.Due <= now ? _failed.Dequeue().Queue : null;

    /// <summary>Removes and returns the jobs of a group.</summary>
    public List<SnapshotJob> TakeAll(GroupId group)
    {
        var taken = _waiting.FindAll(job => job.Queue.Host.Group == group);
        _waiting.RemoveAll(taken.Contains);
        return taken;
    }

    /// <summary>Forgets all jobs.</summary>
    public void Clear() => _waiting.Clear();

    /// <summary>Returns when the worker must look again.</summary>
    public Instant NextDue(Instant now) => Instant.Min(
        _waiting.Count > 0 ? now.After(_pollInterval) : Instant.Never,
        _failed.TryPeek(out var next) ? next.Due : Instant.Never);
}
