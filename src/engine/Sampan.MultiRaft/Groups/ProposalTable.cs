using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Unanswered proposals of one group from clients of this store, and control requests that were forwarded. A proposal
/// is found by its sequence number when its entry is applied. It can no longer be committed when an entry of a later
/// term is committed at any index.
/// </summary>
/// <remarks>
/// Why the term alone decides: (1) Entries arrive in log order, and terms never decrease along a log. (2) So behind a
/// committed entry of term t, no entry of an earlier term is ever committed. (3) An earlier entry of the proposal would
/// have been found by its sequence number. Waiting for the same index instead could take forever, because the new
/// leader's log may be shorter.
/// </remarks>
internal sealed class ProposalTable
{
    private const string Overtaken = "another entry replaced it in the log";

    private readonly Dictionary<ulong, PendingRequest> _bySequence = [];
    private readonly List<PendingRequest> _scratch = [];
    private readonly ICompletionQueue _completions;
    private readonly ProposalSequences _sequences;
    private ulong _lastSequence;

    // The run of which some entries are committed, but not all. It stays in the table.
    private PendingRequest? _partial;

    // It may still answer what was forwarded to it, until the table is due.
    private ReplicaId _formerLeader;

    // Term of the newest entry that was handed to the state machine.
    private ulong _committedTerm;

    /// <summary>An empty table, whose proposals are numbered by <paramref name="sequences"/>.</summary>
    public ProposalTable(ICompletionQueue completions, ProposalSequences sequences)
    {
        _completions = completions;
        _sequences = sequences;
    }

    /// <summary>Number of waiting proposals.</summary>
    public int Count => _bySequence.Count;

    /// <summary>Adds a proposal and returns its sequence number.</summary>
    public ulong Add(PendingRequest request)
    {
        request.Sequence = _sequences.Next(request.Count);
        // A leader accepts only rising sequence numbers from a process run (I-33).
        Invariant.Holds(request.Sequence > _lastSequence, request.Sequence, _lastSequence);
        _lastSequence = request.Sequence;
        _bySequence.Add(request.Sequence, request);
        return request.Sequence;
    }

    /// <summary>Records the position of a proposal in the leader's log.</summary>
    public void Placed(ulong sequence, LogId position)
    {
        if (!_bySequence.TryGetValue(sequence, out var request))
        {
            return;
        }

        request.Position = position;
        if (position.Term < _committedTerm)
        {
            Fail(request, RaftErrorCode.LeaderChanged, RequestOutcome.NotApplied, Overtaken);
        }
        else
        {
            request.Run?.Attempt.Place(position.Term);
        }
    }

    /// <summary>Whether a proposal is still waiting.</summary>
    public bool Contains(ulong sequence) => _bySequence.ContainsKey(sequence);

    /// <summary>The leader to which a waiting proposal was forwarded; none if it was not.</summary>
    public bool TryGetTarget(ulong sequence, out ReplicaId target)
    {
        var isWaiting = _bySequence.TryGetValue(sequence, out var request);
        target = request?.ForwardedTo ?? ReplicaId.None;
        return isWaiting;
    }

    /// <summary>
    /// Returns what waits for an entry that is about to be applied; null if no caller does. If the position of its
    /// proposal is known, it must be this one: a proposal has one position (I-33). A proposal leaves the table with its
    /// last entry.
    /// </summary>
    public IResultWaiter? TakeApplied(ulong sequence, LogId position)
    {
        if (_partial is { Run: { } begun } partial && sequence == partial.Sequence + (ulong)begun.Committed)
        {
            Invariant.Holds(position.Term == partial.Position.Term);
            Invariant.Holds(position.Index == partial.Position.Index + (ulong)begun.Committed);
            if (++begun.Committed < begun.Count)
            {
                return begun;
            }

            _partial = null;
            _bySequence.Remove(partial.Sequence);
            return partial;
        }

        if (!_bySequence.Remove(sequence, out var request))
        {
            return null;
        }

        Invariant.Holds(request.Position == default || request.Position == position);
        request.Position = position;
        if (request.Run is not { Count: > 1 } run)
        {
            return request;
        }

        // A new term begins with an entry of its leader, which has ended an earlier partial run.
        Invariant.Holds(_partial is null);
        run.Committed = 1;
        _partial = request;
        _bySequence.Add(sequence, request);
        return run;
    }

    /// <summary>
    /// An entry is committed at <paramref name="position"/>. Proposals with a position in an earlier term can no longer
    /// be committed.
    /// </summary>
    public void Committed(LogId position)
    {
        if (position.Term <= _committedTerm)
        {
            return;
        }

        _committedTerm = position.Term;
        _scratch.Clear();
        foreach (var request in _bySequence.Values)
        {
            if (request.Position != default && request.Position.Term < position.Term)
            {
                _scratch.Add(request);
            }
        }

        FailScratch(RaftErrorCode.LeaderChanged, RequestOutcome.NotApplied, Overtaken);
    }

    /// <summary>
    /// A snapshot covers everything up to <paramref name="position"/>. Results of entries below it are unknown here.
    /// </summary>
    public void CoveredTo(LogId position)
    {
        _scratch.Clear();
        foreach (var request in _bySequence.Values)
        {
            if (request.Position != default && request.Position.Index <= position.Index)
            {
                _scratch.Add(request);
            }
        }

        FailScratch(RaftErrorCode.CoveredBySnapshot, RequestOutcome.Unknown, "a snapshot replaced its part of the log");
        Committed(position);
    }

    /// <summary>
    /// Fails the unanswered proposals that were forwarded to <paramref name="leader"/>, because the leader or the
    /// connection to it was lost. Their outcome is unknown.
    /// </summary>
    public void LeaderLost(ReplicaId leader, RaftErrorCode code)
    {
        _scratch.Clear();
        foreach (var request in _bySequence.Values)
        {
            // A former leader still answers control requests, while it is connected. A query does not wait for that,
            // because a silent leader stays connected for seconds, and the next leader can answer it.
            var isAnswered = request.Kind is not (RequestKind.Propose or RequestKind.ReadFromLeader)
                && code == RaftErrorCode.LeaderChanged;
            if (request.Position == default && request.ForwardedTo == leader && !isAnswered)
            {
                _scratch.Add(request);
            }
        }

        FailScratch(code, RequestOutcome.Unknown, "the leader was lost before it answered");
    }

    /// <summary>When <see cref="Tick"/> must be called.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>
    /// Another replica leads, or none. The former leader still answers what was forwarded to it, unless it is cut off.
    /// So requests survive a transfer of leadership. Their outcome is unknown if there is no answer at
    /// <paramref name="due"/>.
    /// </summary>
    public void LeaderChanged(ReplicaId former, ReplicaId next, Instant due)
    {
        if (former != ReplicaId.None)
        {
            Tick(Instant.Never);
            (_formerLeader, Due) = (former, due);
        }

        Due = next == _formerLeader ? Instant.Never : Due;
    }

    /// <summary>Fails what a former leader has not answered in time.</summary>
    public void Tick(Instant now)
    {
        if (Due <= now && Due != Instant.Never)
        {
            Due = Instant.Never;
            LeaderLost(_formerLeader, RaftErrorCode.LeaderChanged);
        }
    }

    /// <summary>The leader answered a control request.</summary>
    public void Answered(ulong sequence, ControlResult result)
    {
        if (!_bySequence.TryGetValue(sequence, out var request) || request.Kind == RequestKind.Propose)
        {
            return;
        }

        if (result.IsDone)
        {
            _bySequence.Remove(sequence);
            Settle(request, result);
        }
        else
        {
            Fail(request, result.Code, result.Outcome, result.Reason);
        }
    }

    private void Settle(PendingRequest request, ControlResult result)
    {
        if (request.Kind == RequestKind.ReadFromLeader)
        {
            request.Settle(result.Answer ?? default, _completions);
        }
        else
        {
            request.Settle(_completions);
        }
    }

    /// <summary>
    /// Fails a proposal that was refused and had no effect. If it has a position, only a second copy was refused.
    /// </summary>
    public void Refuse(ulong sequence, RaftErrorCode code, string message)
    {
        if (_bySequence.TryGetValue(sequence, out var request) && request.Position == default)
        {
            Fail(request, code, RequestOutcome.NotApplied, message);
        }
    }

    /// <summary>Fails a run because of one of its commands.</summary>
    public void Refuse(ulong sequence, int position, RaftException reason)
    {
        if (_bySequence.TryGetValue(sequence, out var request) && request.Position == default
            && position < request.Count)
        {
            request.Run?.Attempt.Refuse(position, reason);
            Fail(request, reason.Code, RequestOutcome.NotApplied, reason.Message);
        }
    }

    /// <summary>Fails a proposal whose outcome can no longer be known, unless its first entry was found.</summary>
    public void GiveUp(ulong sequence, RaftErrorCode code, string message)
    {
        if (_bySequence.TryGetValue(sequence, out var request) && request != _partial)
        {
            Fail(request, code, RequestOutcome.Unknown, message);
        }
    }

    /// <summary>Fails all proposals because the replica stops. Their outcome is unknown.</summary>
    public void FailAll(RaftErrorCode code, string message)
    {
        _scratch.Clear();
        _scratch.AddRange(_bySequence.Values);
        FailScratch(code, RequestOutcome.Unknown, message);
    }

    /// <summary>Fails all commands because the state machine has paused. Their outcome is unknown.</summary>
    public void FailCommands(StateRefusal refusal)
    {
        _scratch.Clear();
        _scratch.AddRange(_bySequence.Values.Where(request => request.Kind == RequestKind.Propose));
        FailScratch(refusal.Code, RequestOutcome.Unknown, refusal.Reason);
    }

    private void FailScratch(RaftErrorCode code, RequestOutcome outcome, string message)
    {
        // Sorted, because the order of a dictionary must not affect a simulation.
        _scratch.Sort(static (left, right) => left.Sequence.CompareTo(right.Sequence));
        foreach (var request in _scratch)
        {
            Fail(request, code, outcome, message);
        }

        _scratch.Clear();
    }

    private void Fail(PendingRequest request, RaftErrorCode code, RequestOutcome outcome, string message)
    {
        _bySequence.Remove(request.Sequence);
        if (request == _partial)
        {
            _partial = null;
            outcome = RequestOutcome.Unknown;
        }

        request.Fail(code, outcome, message, _completions);
    }
}
