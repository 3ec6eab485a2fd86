using Sampan.Base;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Streams;

/// <summary>
/// The state of a <see cref="CommandStream"/>: its calls in their order, and the runs in flight. It sends nothing and
/// has no clock. One thread at a time.
/// </summary>
/// <remarks>
/// Why commands that succeed take effect in the order of their calls:
/// 1. A first run begins with the oldest command that has not ended, and a leader appends a run whole.
/// 2. Another run follows only when the term of the run before it is known, and only in that term. So each entry has
/// all earlier commands before it in the log, unless they have ended.
/// 3. After a failure, nothing is sent until no run is in flight. The next run is then a first run again.
/// 4. Calls leave only at the head. So every later attempt tells the group to apply no command that has left.
/// </remarks>
internal sealed class CommandQueue(Action<CommandRun, ulong> onPlaced)
{
    /// <summary>The largest number of commands in flight.</summary>
    public const int WindowCommands = 4096;

    /// <summary>No further run is sent while this many bytes are in flight.</summary>
    public const long WindowBytes = 8 * 1024 * 1024;

    private readonly List<Flight> _flights = [];
    private readonly List<StreamCommand> _gathered = [];
    private StreamCommand? _tail;

    // The next call to send. Null after a failure, until no run is in flight.
    private StreamCommand? _unsent;
    private bool _hasFailed;
    private bool _hasSessionEnded;
    private long _tickets;
    private long _bytes;
    private ulong _nextSequence;

    // Calls with a lower ticket are sent one at a time.
    private long _singlyBelow;

    /// <summary>The oldest call.</summary>
    public StreamCommand? Head { get; private set; }

    /// <summary>The ID of the session; 0 without one.</summary>
    public ulong Session { get; private set; }

    /// <summary>
    /// The latest command that has left with an unknown outcome, until the group has confirmed a later number.
    /// </summary>
    public StreamCommand? Unsettled { get; private set; }

    /// <summary>The last failure since a run has succeeded, for the message of a time-out.</summary>
    public string? LastFailure { get; set; }

    /// <summary>Whether only calls with the same context may share a run.</summary>
    public bool SeparatesCallers { get; init; }

    /// <summary>The number of calls that wait to be sent.</summary>
    public long UnsentCount => _unsent is null ? 0 : _tickets - _unsent.Ticket;

    /// <summary>Whether no run is in flight.</summary>
    public bool IsGrounded => _flights.Count == 0;

    /// <summary>Whether the next run must wait until a leader has appended the last one.</summary>
    public bool AwaitsPlacement => _flights is [.., { PlacedTerm: null }];

    /// <summary>Adds a call.</summary>
    public void Add(StreamCommand call)
    {
        call.Ticket = _tickets++;
        call.HadNoRoom = Head is not null && (call.Ticket - Head.Ticket >= WindowCommands || _bytes >= WindowBytes);
        _bytes += call.Bytes.Length;
        _tail?.Next = call;
        _tail = call;
        Head ??= call;
        if (!_hasFailed)
        {
            _unsent ??= call;
        }
    }

    /// <summary>Whether the call with this ticket has left the queue.</summary>
    public bool HasLeft(long ticket) => Head is null || Head.Ticket > ticket;

    /// <summary>Continues in a new session, whose first command has this number.</summary>
    public void Open(ulong session, ulong first)
    {
        Invariant.Holds(Session == 0 && IsGrounded);
        Session = session;
        _nextSequence = first;
    }

    /// <summary>Returns the next run; null if none may be sent now.</summary>
    /// <param name="lateBefore">A call that had no room and began before this time is not sent anymore.</param>
    public Flight? TakeRun(long lateBefore)
    {
        Invariant.Holds(Session != 0);
        ulong? after = null;
        var (commandsLeft, bytesLeft) = (WindowCommands, WindowBytes);
        foreach (var flight in _flights)
        {
            after = flight.PlacedTerm;
            commandsLeft -= flight.Calls.Length;
            bytesLeft -= flight.SizeBytes;
        }

        if (AwaitsPlacement || bytesLeft <= 0)
        {
            return null;
        }

        var bytes = Gather(Math.Min(commandsLeft, CommandRun.CommandsMax), after, lateBefore);
        return _gathered.Count == 0 ? null : Launch(after, bytes);
    }

    /// <summary>A leader has appended a run.</summary>
    public void Placed(CommandRun run, ulong term)
    {
        if (_flights is [.., var last] && last.Run == run)
        {
            last.PlacedTerm = term;
        }
    }

    /// <summary>A run has its results.</summary>
    public void Succeeded(Flight flight)
    {
        if (!Land(flight))
        {
            return;
        }

        LastFailure = null;
        for (var i = 0; i < flight.Calls.Length; i++)
        {
            if (flight.Calls[i].IsEnded)
            {
                continue;
            }

            if (IsOfEndedSession(flight.Run.Results[i]))
            {
                _hasSessionEnded = true;
                Stop();
            }
            else
            {
                flight.Calls[i].End(flight.Run.Results[i]);
            }
        }

        Confirm(Session, flight.Unanswered);
    }

    /// <summary>A run has failed. Returns what follows for its calls that have not ended.</summary>
    public RunStep Failed(Flight flight, Exception failure)
    {
        if (!Land(flight))
        {
            return RunStep.RetryAtOnce;
        }

        Stop();
        LastFailure = failure.Message;
        var (refusal, refusals) = (failure as RaftException, flight.Run.Refusals);
        var step = RunRules.After(failure, flight.Kind, flight.Calls.Length > 1, refusals is not null);
        for (var i = 0; i < flight.Calls.Length; i++)
        {
            var call = flight.Calls[i];
            if (refusals?[i] is { } own)
            {
                Fail(call, own);
                continue;
            }

            call.MayBeApplied |= refusal?.Outcome != RequestOutcome.NotApplied;
            if (step == RunStep.Fail)
            {
                Fail(call, failure);
            }
        }

        if (step == RunStep.RetrySingly)
        {
            _singlyBelow = flight.Calls[^1].Ticket + 1;
        }

        return step;
    }

    /// <summary>Ends a call with a failure, whose outcome considers all its attempts, unless it has ended.</summary>
    public static void Fail(StreamCommand call, Exception failure)
    {
        if (call.IsEnded)
        {
            return;
        }

        call.MayBeApplied |= call.IsInFlight;
        if (failure is not RaftException refusal)
        {
            call.End(failure);
            return;
        }

        // Each caller gets an exception of its own, because a throw changes it.
        var outcome = call.MayBeApplied ? RequestOutcome.Unknown : RequestOutcome.NotApplied;
        call.End(new RaftException(refusal.Code, outcome, refusal.Message, refusal.InnerException)
        {
            IsFinal = refusal.IsFinal,
        });
    }

    /// <summary>The group has applied an entry of a session after which it applies no lower number.</summary>
    public void Confirm(ulong session, ulong unanswered)
    {
        if (session == Session && Unsettled?.Sequence < unanswered)
        {
            Unsettled = null;
        }
    }

    /// <summary>
    /// Removes the calls at the head that have ended, and adds them to a list. After a failure, goes back to the head
    /// as soon as no run is in flight.
    /// </summary>
    public void TakeEnded(List<StreamCommand> ended)
    {
        // No caller waits for these runs anymore, and they may never end.
        while (_flights is [var oldest, ..] && Array.TrueForAll(oldest.Calls, static call => call.IsEnded))
        {
            Land(oldest);
        }

        if (_hasSessionEnded && IsGrounded)
        {
            EndSession();
        }

        while (Head is { IsEnded: true } call)
        {
            Unsettled = call is { Failure: not null, MayBeApplied: true, Sequence: > 0 } ? call : Unsettled;
            _unsent = _unsent == call ? call.Next : _unsent;
            _bytes -= call.Bytes.Length;
            Head = call.Next;
            call.Next = null;
            ended.Add(call);
        }

        _tail = Head is null ? null : _tail;
        if (_hasFailed && IsGrounded)
        {
            _hasFailed = false;
            _unsent = Head;
        }
    }

    private static bool IsOfEndedSession(ReadOnlyMemory<byte> result) =>
        (ResultKind)result.Span[0] is ResultKind.UnknownSession or ResultKind.Forgotten;

    // A call that no attempt can have applied is not worth sending if its caller is gone, or if its time would end
    // while it is in flight. Under overload, all outcomes would otherwise be unknown.
    private static void MaybeDrop(StreamCommand call, long lateBefore)
    {
        if (call.IsEnded || call.MayBeApplied)
        {
            return;
        }

        if (call.IsCanceled)
        {
            call.End(new OperationCanceledException());
        }
        else if (call is { HadNoRoom: true, Sequence: 0 } && call.BegunAt < lateBefore)
        {
            call.End(new RaftException(
                RaftErrorCode.Busy,
                RequestOutcome.NotApplied,
                "the command has waited for half of its time limit behind earlier commands of this sender"));
        }
    }

    private long Gather(int countMax, ulong? after, long lateBefore)
    {
        _gathered.Clear();
        var bytes = 0L;
        for (; _unsent is { } call && _gathered.Count < countMax; _unsent = call.Next)
        {
            MaybeDrop(call, lateBefore);
            if (call.IsEnded)
            {
                continue;
            }

            var fits = _gathered is [var first, ..]
                ? MayShareRun(first, call) && bytes + call.Bytes.Length <= CommandRun.BytesMax
                : after is null || call.Term is null || call.Term == after;
            if (!fits)
            {
                break;
            }

            _gathered.Add(call);
            bytes += call.Bytes.Length;
        }

        return bytes;
    }

    private bool MayShareRun(StreamCommand first, StreamCommand call) => first.Term == call.Term
        && first.Ticket >= _singlyBelow && (!SeparatesCallers || first.Context == call.Context);

    private Flight Launch(ulong? after, long bytes)
    {
        StreamCommand[] calls = [.. _gathered];
        _gathered.Clear();
        foreach (var call in calls)
        {
            Invariant.Holds(!call.IsInFlight);
            call.IsInFlight = true;
            call.Sequence = call.Sequence == 0 ? _nextSequence++ : call.Sequence;
        }

        // Only calls that were dropped without a number can precede the lowest number.
        var oldest = Head;
        while (oldest is { Sequence: 0 })
        {
            oldest = oldest.Next;
        }

        Invariant.Holds(oldest is not null && oldest.Sequence <= calls[0].Sequence);
        var commands = new ReadOnlyMemory<byte>[calls.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            RequestFormat.Place(calls[i].Bytes, new SessionPosition(Session, calls[i].Sequence, oldest.Sequence));
            commands[i] = calls[i].Bytes;
        }

        var kind = after is null ? RunKind.First : RunKind.Following;
        kind = calls[0].Term is null ? kind : RunKind.OfTerm;
        var run = new CommandRun(commands, calls[0].Term ?? after) { OnPlaced = onPlaced };
        _flights.Add(new Flight(calls, run, kind, oldest.Sequence) { SizeBytes = bytes });
        return _flights[^1];
    }

    // Returns false if the run was already abandoned.
    private bool Land(Flight flight)
    {
        if (!_flights.Remove(flight))
        {
            return false;
        }

        foreach (var call in flight.Calls)
        {
            call.IsInFlight = false;
        }

        return true;
    }

    private void Stop()
    {
        _hasFailed = true;
        _unsent = null;
    }

    // The group applies no more commands of an ended session, so none of them needs to be settled.
    private void EndSession()
    {
        var ended = new RaftException(
            RaftErrorCode.SessionEnded,
            RequestOutcome.Unknown,
            "The session of this caller has expired, so the group cannot tell whether an earlier attempt was applied.");
        for (var call = Head; call is not null; call = call.Next)
        {
            if (call.MayBeApplied)
            {
                Fail(call, ended);
            }

            call.Sequence = 0;
        }

        _hasSessionEnded = false;
        Session = 0;
        Unsettled = null;
    }
}
