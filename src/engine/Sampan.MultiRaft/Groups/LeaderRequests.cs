using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Membership;
using Sampan.MultiRaft.Peers;
using Sampan.Raft;
using Sampan.Raft.Events;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Requests that only the leader executes: membership changes, leadership transfers and queries. Other replicas forward
/// them to it. Group worker only.
/// </summary>
internal sealed class LeaderRequests
{
    private readonly StoreWorkers _store;
    private readonly WorkerShare _share;
    private readonly ReplicaHost _host;
    private readonly RaftReplica _core;
    private readonly ProposalTable _proposals;
    private readonly GroupPeers _peers;
    private readonly ReplicaReads _reads;
    private readonly MembershipChanges _changes;
    private readonly List<ControlCall> _round = [];

    // The transfer that has begun, and the term in which it did.
    private ControlCall? _transfer;
    private ulong _transferTerm;

    /// <summary>Without requests; <paramref name="reads"/> answers queries.</summary>
    public LeaderRequests(
        StoreWorkers store,
        WorkerShare share,
        ReplicaHost host,
        RaftReplica core,
        ProposalTable proposals,
        GroupPeers peers,
        ReplicaReads reads)
    {
        _store = store;
        _share = share;
        _host = host;
        _core = core;
        _proposals = proposals;
        _peers = peers;
        _reads = reads;
        _changes = new MembershipChanges(store, host.Group, core);
    }

    /// <summary>When a membership change must continue at the latest.</summary>
    public Instant Due => _changes.Due;

    /// <summary>Adds a request to the round.</summary>
    public void Add(ControlCall call) => _round.Add(call);

    /// <summary>Continues the membership changes that wait for a connection or a learner.</summary>
    public void Continue(PeerView view, Instant now) => _changes.Run(view, now);

    /// <summary>Executes the requests of the round, or forwards them.</summary>
    public void Flush(PeerView view, Instant now)
    {
        foreach (var call in _round)
        {
            Take(call, view, now);
        }

        _round.Clear();
    }

    /// <summary>The role, the term or the leader changed.</summary>
    public void RoleChanged(RaftEvent happened)
    {
        if (happened.Role != Role.Leader)
        {
            _changes.LeadershipLost();
        }

        if (happened.Role != Role.Leader && happened.Leader != ReplicaId.None)
        {
            _transfer?.Succeed();
            _transfer = null;
        }
        else if (happened.Role == Role.Leader && happened.Term > _transferTerm)
        {
            FailTransfer(RaftErrorCode.LeaderChanged, "this store was elected again before the target took over");
        }
    }

    /// <summary>The leadership transfer timed out.</summary>
    public void TransferAborted(RaftEvent happened)
    {
        if (happened.Role == Role.Leader)
        {
            FailTransfer(RaftErrorCode.TimedOut, "the target did not take over within an election timeout");
        }
    }

    /// <summary>A configuration was committed.</summary>
    public void Committed(RaftEvent happened, Instant now) => _changes.Committed(happened, now);

    /// <summary>A snapshot of the group is being written or sent, so a learner makes progress.</summary>
    public void SnapshotProgressed(Instant now) => _changes.SnapshotProgressed(now);

    /// <summary>The replica stops: all requests fail.</summary>
    public void Stop(RaftErrorCode code, string reason)
    {
        foreach (var call in _round)
        {
            var seen = call.Local is null ? RaftErrorCode.LeaderChanged : code;
            call.Fail(seen, RequestOutcome.NotApplied, reason);
        }

        _round.Clear();
        _changes.EndAll(code, reason);
        _transfer?.Fail(code, RequestOutcome.Unknown, reason);
        _transfer = null;
    }

    private void Take(ControlCall call, PeerView view, Instant now)
    {
        if (call.Local is not null && _core.Role != Role.Leader)
        {
            Forward(call);
        }
        else if (call.Request.Query is not null)
        {
            // It fails if this replica loses the leadership before a quorum has confirmed it.
            _reads.Add(call.Read(_share.Pool));
        }
        else if (call.Request.Change is { } change)
        {
            _changes.Add(call, change, view, now);
        }
        else
        {
            Transfer(call, now);
        }
    }

    /// <summary>
    /// Forwards a request to the leader, once. The leader always answers, unless the connection is lost, so a change of
    /// the leader does not end the wait: it is what a transfer waits for. Only a query then fails, and can be retried.
    /// </summary>
    private void Forward(ControlCall call)
    {
        Invariant.Holds(call.Local is not null);
        var leader = _core.Leader;
        if (!_peers.TryReach(leader, out var store))
        {
            call.Fail(
                RaftErrorCode.NoLeader,
                RequestOutcome.NotApplied,
                $"the request was refused: {RaftErrorCode.NoLeader}{_host.WhyWaiting}");
            return;
        }

        if (call.Request.Change?.Steps.Count > ControlRequest.StepsMax)
        {
            call.Fail(
                RaftErrorCode.InvalidChange,
                RequestOutcome.NotApplied,
                $"a change with {call.Request.Change.Steps.Count} steps; it may have {ControlRequest.StepsMax}");
            return;
        }

        var origin = new Origin(_store.Options.Store, _store.Options.Boot, _proposals.Add(call.Local));
        call.Local.ForwardedTo = leader;
        _store.Transport.Enqueue(store, StoreMessage.Of(new ForwardedProposal
        {
            Group = _host.Group,
            Replica = leader,
            Origin = origin,
            Control = call.Request,
        }));
    }

    private void Transfer(ControlCall call, Instant now)
    {
        if (_peers.TryGetStore(call.Request.Target, out var store) && _share.Contacts.IsSilent(store, now))
        {
            // The group would refuse proposals until the attempt ends.
            call.Fail(RaftErrorCode.Unavailable, RequestOutcome.NotApplied, "the target's store does not answer");
            return;
        }

        var status = _transfer is null ? _core.Transfer(call.Request.Target, now) : TransferStatus.Transferring;
        switch (status)
        {
            case TransferStatus.Started:
                _transfer = call;
                _transferTerm = _core.Term;
                break;
            case TransferStatus.AlreadyLeader:
                call.Succeed();
                break;
            default:
                var code = status switch
                {
                    TransferStatus.NotLeader => RaftErrorCode.NotLeader,
                    TransferStatus.BadTarget => RaftErrorCode.BadTarget,
                    _ => RaftErrorCode.Transferring,
                };
                call.Fail(code, RequestOutcome.NotApplied, $"the transfer was refused: {code}");
                break;
        }
    }

    private void FailTransfer(RaftErrorCode code, string reason)
    {
        _transfer?.Fail(code, RequestOutcome.NotApplied, reason);
        _transfer = null;
    }
}
