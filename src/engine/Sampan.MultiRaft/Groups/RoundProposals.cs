using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Peers;
using Sampan.MultiRaft.Requests;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// The proposals of a replica in one round, from clients of this store and from other stores. Together they reach the
/// core, or the leader. Group worker only.
/// </summary>
internal sealed class RoundProposals
{
    private readonly StoreWorkers _store;
    private readonly WorkerShare _share;
    private readonly ReplicaHost _host;
    private readonly RaftReplica _core;
    private readonly ProposalTable _proposals;
    private readonly GroupPeers _peers;
    private readonly ApplyFeed _applies;

    // The last accepted sequence number of each store's current process run. Connections of an earlier one ended
    // before.
    private readonly Dictionary<StoreId, (BootId Boot, ulong Sequence)> _forwardedBy = [];
    private readonly List<RoundProposal> _round = [];
    private readonly List<Proposal> _batch = [];

    /// <summary>Without proposals.</summary>
    public RoundProposals(
        StoreWorkers store,
        WorkerShare share,
        ReplicaHost host,
        RaftReplica core,
        ProposalTable proposals,
        GroupPeers peers,
        ApplyFeed applies)
    {
        _store = store;
        _share = share;
        _host = host;
        _core = core;
        _proposals = proposals;
        _peers = peers;
        _applies = applies;
    }

    /// <summary>Adds a client's proposal, or refuses it.</summary>
    public void Add(PendingRequest request)
    {
        if (_host.Pause.Refusal is { } refusal)
        {
            request.Fail(refusal.Code, RequestOutcome.NotApplied, refusal.Reason, _store.Completions);
            return;
        }

        if (_proposals.Count >= _store.Options.PendingProposalsMax)
        {
            request.Fail(
                RaftErrorCode.Busy,
                RequestOutcome.NotApplied,
                "too many proposals of this group are waiting on this store",
                _store.Completions);
            return;
        }

        if (_store.IsOutOfSpace)
        {
            request.Fail(
                RaftErrorCode.NoSpace,
                RequestOutcome.NotApplied,
                "this store's disk is full: proposals are refused until it has free space",
                _store.Completions);
            return;
        }

        var origin = new Origin(_store.Options.Store, _store.Options.Boot, _proposals.Add(request));
        if (request.Run is { Envelopes: var envelopes })
        {
            for (var i = 0; i < envelopes.Length; i++)
            {
                CommandEnvelope.WriteHeader(envelopes[i].Span, OriginAt(origin, i));
            }

            _round.Add(new RoundProposal(origin, default, request, request.Term) { Run = envelopes });
            return;
        }

        CommandEnvelope.WriteHeader(request.Envelope.Span, origin);
        _round.Add(new RoundProposal(origin, request.Envelope, request, request.Term));
        request.ReleaseEnvelope();
    }

    /// <summary>
    /// Whether a forwarded request is new. The leader accepts a sequence number once. A connection never repeats
    /// messages, but late ones of an older connection may arrive.
    /// </summary>
    public bool IsNew(ForwardedProposal forward)
    {
        var last = _forwardedBy.GetValueOrDefault(forward.Origin.Store);
        if (last.Boot == forward.Origin.Boot && forward.Origin.Sequence <= last.Sequence)
        {
            return false;
        }

        var newest = OriginAt(forward.Origin, (forward.Run?.Length ?? 1) - 1);
        _forwardedBy[newest.Store] = (newest.Boot, newest.Sequence);
        return true;
    }

    /// <summary>Adds a proposal that another store forwarded to this leader, or refuses it.</summary>
    public void Add(StoreId from, ForwardedProposal forward)
    {
        if (forward.Command.Length > _store.Options.CommandBytesMax)
        {
            Answer(from, forward.Origin, default, RaftErrorCode.TooLarge);
            return;
        }

        if (forward.Run is { } run && FindTooLarge(run) is { } position)
        {
            Blame(from, forward.Origin, position, RaftErrorCode.TooLarge);
            return;
        }

        if (_round.Count >= _store.Options.PendingProposalsMax || _share.IsLogBehind || _store.IsOutOfSpace)
        {
            var code = _store.IsOutOfSpace ? RaftErrorCode.NoSpace : RaftErrorCode.Busy;
            Answer(from, forward.Origin, default, code);
            return;
        }

        ulong? term = forward.Term == 0 ? null : forward.Term;
        if (forward.Run is null)
        {
            _round.Add(new RoundProposal(forward.Origin, Envelope(forward.Origin, forward.Command), null, term));
            return;
        }

        var envelopes = new Memory<byte>[forward.Run.Length];
        for (var i = 0; i < envelopes.Length; i++)
        {
            envelopes[i] = Envelope(OriginAt(forward.Origin, i), forward.Run[i]);
        }

        _round.Add(new RoundProposal(forward.Origin, default, null, term) { Run = envelopes });
    }

    /// <summary>Processes the leader's answer to a request that this store forwarded.</summary>
    public void TakeAnswer(StoreId from, ForwardedProposal answer)
    {
        // Answers to an earlier process run are ignored, and only the store that received the proposal may answer.
        if (answer.Origin.Boot != _store.Options.Boot
            || !_proposals.TryGetTarget(answer.Origin.Sequence, out var target)
            || !_peers.TryGetStore(target, out var asked) || asked != from)
        {
            return;
        }

        if (answer.Result is { } result)
        {
            _proposals.Answered(answer.Origin.Sequence, result);
            return;
        }

        if (answer.RefusedCommand is { } position)
        {
            var code = answer.Refused == RaftErrorCode.TooLarge ? answer.Refused : RaftErrorCode.UnknownCommand;
            var reason = new RaftException(code, RequestOutcome.NotApplied, $"the leader refused: {code}");
            _proposals.Refuse(answer.Origin.Sequence, position, reason);
            return;
        }

        if (answer.Accepted == default)
        {
            _proposals.Refuse(answer.Origin.Sequence, answer.Refused, $"the leader refused: {answer.Refused}");
            return;
        }

        if (answer.Accepted.Index < _applies.Next)
        {
            // The entry at its index was already handed to the state machine: it is another entry, or a snapshot
            // covered it.
            var isOther = _core.TryGetTerm(answer.Accepted.Index, out var term) && term != answer.Accepted.Term;
            if (isOther)
            {
                _proposals.Refuse(
                    answer.Origin.Sequence, RaftErrorCode.LeaderChanged, "another entry replaced it in the log");
            }
            else
            {
                _proposals.GiveUp(
                    answer.Origin.Sequence, RaftErrorCode.CoveredBySnapshot, "a snapshot replaced its part of the log");
            }

            return;
        }

        _proposals.Placed(answer.Origin.Sequence, answer.Accepted);
    }

    /// <summary>Passes the proposals to the core or to the leader. Returns whether the core has appended any.</summary>
    public bool MaybeAppend(PeerView view)
    {
        if (_round.Count == 0)
        {
            return false;
        }

        FillBatch(view);
        if (_round.Count == 0)
        {
            return false;
        }

        var status = _core.Propose(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_batch), out var last);
        if (status == ProposeStatus.Accepted)
        {
            Placed(last);
        }
        else if (status == ProposeStatus.NotLeader && _core.Leader != ReplicaId.None && _core.Leader != _host.Replica)
        {
            Forward();
        }
        else
        {
            Refuse(status);
        }

        _round.Clear();
        return status == ProposeStatus.Accepted;
    }

    /// <summary>
    /// The replica stops: proposals that other stores forwarded are refused. <see cref="ProposalTable"/> fails those of
    /// clients.
    /// </summary>
    public void Stop(string reason)
    {
        foreach (var proposal in _round.Where(proposal => proposal.Local is null))
        {
            Refuse(proposal, RaftErrorCode.LeaderChanged, reason);
        }

        _round.Clear();
    }

    /// <summary>The state machine has paused: all commands of this store's clients fail.</summary>
    public void FailLocal(StateRefusal refusal)
    {
        foreach (var proposal in _round.Where(proposal => proposal.Local is not null))
        {
            Refuse(proposal, refusal.Code, refusal.Reason);
        }

        _round.RemoveAll(proposal => proposal.Local is not null);
        _proposals.FailCommands(refusal);
    }

    private static Origin OriginAt(Origin first, int position) =>
        first with { Sequence = first.Sequence + (ulong)position };

    private int? FindTooLarge(ReadOnlyMemory<byte>[] commands)
    {
        var position = Array.FindIndex(commands, command => command.Length > _store.Options.CommandBytesMax);
        return position < 0 ? null : position;
    }

    private Memory<byte> Envelope(Origin origin, ReadOnlyMemory<byte> command)
    {
        var payload = _share.Chunks.Take(CommandEnvelope.HeaderBytes + command.Length);
        CommandEnvelope.Write(payload.Span, origin, command.Span);
        return payload;
    }

    /// <summary>Refuses proposals that must not be appended, and collects the payloads of the others.</summary>
    private void FillBatch(PeerView view)
    {
        _batch.Clear();
        var time = _store.Clock.WallTicks;
        var refused = 0;
        var newest = _core.ConfigurationAt(ulong.MaxValue).Configuration;
        for (var i = 0; i < _round.Count; i++)
        {
            var proposal = _round[i];
            if (proposal.Term is { } term && !MayAppendIn(term))
            {
                Refuse(
                    proposal,
                    RaftErrorCode.LeaderChanged,
                    $"the command is only for term {term}, but the leader is in term {_core.Term}");
                refused++;
                continue;
            }

            if (MaybeRefuseCommands(proposal, newest, view))
            {
                refused++;
                continue;
            }

            _round[i - refused] = proposal;
            for (var position = 0; position < proposal.Count; position++)
            {
                _batch.Add(new Proposal(proposal.PayloadAt(position), time));
            }
        }

        _round.RemoveRange(_round.Count - refused, refused);
    }

    /// <summary>Refuses a proposal if a member could not apply one of its commands. Returns whether it did.</summary>
    private bool MaybeRefuseCommands(RoundProposal proposal, Configuration newest, PeerView view)
    {
        string? reason = null;
        for (var position = 0; position < proposal.Count; position++)
        {
            var command = CommandEnvelope.CommandOf(proposal.PayloadAt(position));
            if (_store.Commands.ObjectionTo(_host.Group, command, proposal.Local is null, newest, view)
                is not { } objection)
            {
                continue;
            }

            if (proposal.Local is not null)
            {
                reason ??= objection;
                proposal.Local.Run?.Attempt.Refuse(
                    position, new RaftException(RaftErrorCode.UnknownCommand, RequestOutcome.NotApplied, objection));
            }
            else if (proposal.Run is null)
            {
                // A store that forwarded the command repeats it, and soon finds the reason itself.
                Refuse(proposal, RaftErrorCode.Unavailable, objection);
                return true;
            }
            else
            {
                // The other commands of the run must not wait for that.
                Blame(proposal.Origin.Store, proposal.Origin, position, RaftErrorCode.Unavailable);
                return true;
            }
        }

        if (reason is not null)
        {
            Refuse(proposal, RaftErrorCode.UnknownCommand, reason);
        }

        return reason is not null;
    }

    // The core appends proposals in its current term. Another replica forwards them, and its leader decides. No leader
    // has term 0, which means any term in a message.
    private bool MayAppendIn(ulong term) => term > 0 && (_core.Role != Role.Leader || _core.Term == term);

    private void Placed(LogId last)
    {
        var index = last.Index - (ulong)_batch.Count + 1;
        foreach (var proposal in _round)
        {
            var position = new LogId(last.Term, index);
            index += (ulong)proposal.Count;
            if (proposal.Local is not null)
            {
                _proposals.Placed(proposal.Origin.Sequence, position);
            }
            else
            {
                Answer(proposal.Origin.Store, proposal.Origin, position, default);
            }
        }
    }

    private void Forward()
    {
        var leader = _core.Leader;
        var isReachable = _peers.TryReach(leader, out var store);
        foreach (var proposal in _round)
        {
            if (proposal.Local is null)
            {
                Refuse(proposal, RaftErrorCode.LeaderChanged, string.Empty);
                continue;
            }

            if (!isReachable)
            {
                // The proposal was not sent, so the caller can safely retry it.
                Refuse(proposal, RaftErrorCode.NoLeader, "there is no connection to the leader");
                continue;
            }

            proposal.Local.ForwardedTo = leader;
            _store.Transport.Enqueue(store, StoreMessage.Of(new ForwardedProposal
            {
                Group = _host.Group,
                Replica = leader,
                Origin = proposal.Origin,
                Term = proposal.Term ?? 0,
                Command = proposal.Count == 1 ? CommandEnvelope.CommandOf(proposal.PayloadAt(0)) : default,
                Run = proposal is { Count: > 1, Run: { } envelopes }
                    ? Array.ConvertAll(envelopes, envelope => CommandEnvelope.CommandOf(envelope))
                    : null,
            }));
        }
    }

    private void Refuse(ProposeStatus status)
    {
        var code = status switch
        {
            ProposeStatus.Busy => RaftErrorCode.Busy,
            ProposeStatus.Transferring => RaftErrorCode.Transferring,
            _ => RaftErrorCode.NoLeader,
        };
        foreach (var proposal in _round)
        {
            Refuse(proposal, code, $"the proposal was refused: {code}{_host.WhyWaiting}");
        }
    }

    private void Refuse(RoundProposal proposal, RaftErrorCode code, string reason)
    {
        if (proposal.Local is null)
        {
            Answer(proposal.Origin.Store, proposal.Origin, default, code);
        }
        else
        {
            _proposals.Refuse(proposal.Origin.Sequence, code, reason);
        }
    }

    private void Blame(StoreId to, Origin origin, int position, RaftErrorCode refused) =>
        _store.Transport.Enqueue(to, StoreMessage.Of(new ForwardedProposal
        {
            Group = _host.Group,
            Replica = _host.Replica,
            Origin = origin,
            IsAnswer = true,
            Refused = refused,
            RefusedCommand = position,
        }));

    private void Answer(StoreId to, Origin origin, LogId accepted, RaftErrorCode refused) =>
        _store.Transport.Enqueue(to, StoreMessage.Of(new ForwardedProposal
        {
            Group = _host.Group,
            Replica = _host.Replica,
            Origin = origin,
            IsAnswer = true,
            Accepted = accepted,
            Refused = refused,
        }));
}
