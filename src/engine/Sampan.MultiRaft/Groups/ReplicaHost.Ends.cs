using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <content>The ways in which a replica ends.</content>
internal sealed partial class ReplicaHost
{
    /// <summary>The replica is deleted, and nothing follows.</summary>
    public void Forget() => _watchers.End(Group);

    /// <summary>Publishes why the store stopped.</summary>
    public void End(string reason)
    {
        _failure ??= reason;
        _statusDirty = true;
        // The store has failed all open requests.
        _watchers.Drop();
        PublishStatus();
    }

    /// <summary>Stops the replica and fails all waiting requests.</summary>
    public void Stop(RaftErrorCode code, string reason)
    {
        if (_core.Role == Role.Leader && _failure is null)
        {
            _share.Contacts.LeaderStopped();
        }

        _isDestroyed |= code == RaftErrorCode.UnknownGroup;
        _failure ??= reason;
        CountUndurable();
        _proposals.FailAll(code, reason);
        _roundProposals.Stop(reason);
        _leaderRequests.Stop(code, reason);
        _reads.Fail(code, reason);
        _applies.Stop(code, reason);
        _snapshots.CancelAbandoned();
        _snapshots.Compaction.Stop();
        Invariant.Holds(Queue is not null);
        _store.ApplyWorkers.Enqueue(new ApplyWork(Queue) { End = code });
        _statusDirty = true;
        PublishStatus();
    }

    /// <summary>Stops the replica because its state machine failed. The store continues.</summary>
    public void Fail(string reason, Exception? cause = null)
    {
        if (_failure is null)
        {
            _isFailed = true;
            _store.Observer.OnGroupStopped($"group {Group} is stopped on this store: {reason}", cause);
            Stop(RaftErrorCode.Poisoned, reason);
        }
    }

    /// <summary>Stops the replica because a recovery excluded the store (I-36).</summary>
    public void GiveUp(string reason)
    {
        if (_failure is null)
        {
            Stop(RaftErrorCode.Stopped, reason);
        }
    }
}
