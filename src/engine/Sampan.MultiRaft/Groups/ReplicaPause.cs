using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.Raft;
using Sampan.Raft.Progress;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// What a replica does while its state machine is paused: it wakes the state machine regularly, and lets another voter
/// lead. Group worker only.
/// </summary>
internal sealed class ReplicaPause(StoreWorkers store, ReplicaHost host, RaftReplica core)
{
    // A paused voter does not take over, and each attempt blocks proposals for an election timeout. So each voter is
    // asked once in this time.
    private const int RetryElectionTimeouts = 10;

    private readonly List<ReplicaId> _asked = [];

    /// <summary>The error for the callers of this store; null if the state machine is not paused.</summary>
    public StateRefusal? Refusal { get; private set; }

    /// <summary>When <see cref="Tick"/> must be called at the latest. A leader calls it with each heartbeat.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>The state machine has paused.</summary>
    public void Begin(StateRefusal refusal, Instant now)
    {
        Refusal = refusal;
        if (Due == Instant.Never)
        {
            Due = now.After(store.Options.ElectionTimeout * RetryElectionTimeouts);
        }

        MaybeHandOver(now);
    }

    /// <summary>The state machine can continue. The timer stays, because it may pause again at once.</summary>
    public void End() => Refusal = null;

    /// <summary>Advances time.</summary>
    public void Tick(Instant now)
    {
        if (Due <= now)
        {
            _asked.Clear();
            Due = Instant.Never;
            if (Refusal is not null)
            {
                Invariant.Holds(host.Queue is not null);
                Due = now.After(store.Options.ElectionTimeout * RetryElectionTimeouts);
                store.ApplyWorkers.Enqueue(new ApplyWork(host.Queue) { IsWake = true });
            }
        }

        MaybeHandOver(now);
    }

    private void MaybeHandOver(Instant now)
    {
        if (Refusal is null || core.Role != Role.Leader)
        {
            return;
        }

        // A hibernating leader would not notice that a voter has caught up.
        host.Hibernation.Use(now);
        var status = core.Status;
        if (status.TransferTarget != ReplicaId.None)
        {
            return;
        }

        foreach (var member in status.Progress.OrderByDescending(member => member.Match))
        {
            var isUpToDate = member is { IsActive: true, State: ProgressState.Replicate }
                && member.Match + store.Options.CatchUpEntriesMax >= core.CommitIndex;
            if (isUpToDate && !_asked.Contains(member.Replica)
                && core.Transfer(member.Replica, now) == TransferStatus.Started)
            {
                _asked.Add(member.Replica);
                return;
            }
        }
    }
}
