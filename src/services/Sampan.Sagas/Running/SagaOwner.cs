using Sampan.Connections;
using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>
/// Executes one saga, from the position in its record. Writes the next position before it calls the next step, so that
/// another instance can take over at any time.
/// </summary>
internal sealed class SagaOwner
{
    // An operator can end an alarm whose step still fails. Each repetition is a write, and many sagas can be stuck.
    private static readonly TimeSpan _alarmInterval = TimeSpan.FromMinutes(5);

    private readonly SagaContext _context;
    private readonly SagaStore _store;
    private readonly string? _restored;
    private readonly TimeSpan _timeLimit;
    private readonly Signal _requested;
    private readonly TaskCompletionSource<SagaResult> _settled =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the five fields below. Only the loop of this saga writes _saga.
    private readonly Lock _gate = new();
    private OpenSaga _saga;
    private SagaRequest? _request;
    private long _lastRequest;
    private TaskCompletionSource? _interruption;
    private TaskCompletionSource? _settledAgain;

    // Only the loop uses these.
    private SagaErrors _errors;
    private bool _mayHaveRun;
    private bool _isRestored;
    private long _alarmedAt;
    private TimeSpan _ageAtBegin;
    private long _began;

    /// <summary>Creates the owner of a saga that this instance has written.</summary>
    /// <param name="context">What all sagas with this name share.</param>
    /// <param name="store">The records, for the session of this instance.</param>
    /// <param name="saga">The saga.</param>
    /// <param name="isTakenOver">Whether another instance may have called the current step.</param>
    /// <param name="restored">
    /// The last restored backup of the cluster. If the saga does not know it, the record can be older than what the
    /// services did, so the saga waits for an operator.
    /// </param>
    public SagaOwner(SagaContext context, SagaStore store, OpenSaga saga, bool isTakenOver, string? restored)
    {
        (_context, _store, _saga, _mayHaveRun, _restored) = (context, store, saga, isTakenOver, restored);
        _isRestored = IsRestored(saga.Record, restored);
        _requested = new Signal(context.Time, context.Continuations);
        _timeLimit = context.Calls.TimeLimitOf(saga.Record) ?? context.TimeLimit;

        // A takeover does not restart the time limit. Only the wall clock can compare the times of two instances.
        var age = context.Time.GetUtcNow() - (saga.Record.Since ?? saga.Record.At);
        _ageAtBegin = isTakenOver && age > TimeSpan.Zero ? age : TimeSpan.Zero;
        _began = _alarmedAt = context.Time.GetTimestamp();
        _errors = new SagaErrors(context.Time);
        if (saga.Record.Error is not null)
        {
            Settle();
        }
    }

    /// <summary>The saga as this instance has written it last.</summary>
    public OpenSaga Saga
    {
        get
        {
            lock (_gate)
            {
                return _saga;
            }
        }
    }

    /// <summary>
    /// Completes with the result, at the first alarm or wait, or when this instance no longer executes the saga.
    /// </summary>
    public Task<SagaResult> Settled => _settled.Task;

    /// <summary>Returns the key of a signal, as far as this instance has seen it.</summary>
    public required Func<string, EtcdKeyValue?> FindSignal { get; init; }

    private TimeSpan Elapsed => _ageAtBegin + _context.Time.GetElapsedTime(_began);

    /// <summary>Whether the record of a saga is from a backup that was restored.</summary>
    public static bool IsRestored(SagaRecord record, string? restored) =>
        !string.Equals(record.Restored, restored, StringComparison.Ordinal);

    /// <summary>Completes at the next event of the kinds that complete <see cref="Settled"/>.</summary>
    public Task SettledAgainAsync()
    {
        lock (_gate)
        {
            return (_settledAgain ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Calls the current step now.</summary>
    public void Wake() => _requested.Set();

    /// <summary>Hands over what an operator requests, and cancels the current call. Repetitions do nothing.</summary>
    public void Request(SagaRequest request)
    {
        TaskCompletionSource? interruption;
        lock (_gate)
        {
            if (request.Revision <= _lastRequest)
            {
                return;
            }

            (_request, _lastRequest, interruption) = (request, request.Revision, _interruption);
        }

        _requested.Set();
        interruption?.TrySetResult();
    }

    /// <summary>Runs until the saga has ended, or another instance owns it. Returns whether it has ended.</summary>
    /// <param name="ending">No further call begins.</param>
    /// <param name="lost">The end of the session: the current call is canceled too.</param>
    public async Task<bool> RunAsync(CancellationToken ending, CancellationToken lost)
    {
        try
        {
            var progress = SagaProgress.Continues;
            while (progress == SagaProgress.Continues)
            {
                ending.ThrowIfCancellationRequested();
                progress = TakeRequest() is { } request ? await FollowAsync(request, lost).ConfigureAwait(false)
                    : !_isRestored && Saga.Record.Unverified ? await VerifyAsync(ending, lost).ConfigureAwait(false)
                    : !_isRestored && Saga.Record.WaitingFor is not null
                        ? await WaitAsync(ending, lost).ConfigureAwait(false)
                    : await CallAsync(ending, lost).ConfigureAwait(false);
            }

            return progress == SagaProgress.Ended;
        }
        finally
        {
            Settle();
        }
    }

    private SagaRequest? TakeRequest()
    {
        lock (_gate)
        {
            var request = _request;
            _request = null;
            return request;
        }
    }

    // Calls a finished step again, because the saga may have been undone after the backup.
    private async Task<SagaProgress> VerifyAsync(CancellationToken ending, CancellationToken lost)
    {
        var record = Saga.Record;
        if (FindDoubt(record) is { } doubt)
        {
            return await HoldAsync(record, doubt, ending, lost).ConfigureAwait(false);
        }

        var step = RestoredPlan.FindStepToVerify(record).GetValueOrDefault();
        var called = await CallWithinLimitAsync(Saga with { Record = record with { Position = step } }, lost)
            .ConfigureAwait(false);
        if (called is not { } outcome)
        {
            return SagaProgress.Continues;
        }

        var reason = $"{record.Steps[step].Name}: {PlainText.Line(outcome.Reason)}";
        if (outcome.Result is not (CallResult.Done or CallResult.Refused))
        {
            return await RetryLaterAsync(record, reason, outcome.Result, ending, lost).ConfigureAwait(false);
        }

        var isDone = outcome.Result == CallResult.Done;
        var next = isDone ? PositionOf(record) : SagaPlan.UndoFrom(record.Steps, record.Position - 1);
        return await MoveAsync(record with { Unverified = false }, next, isDone ? null : reason, used: null, lost)
            .ConfigureAwait(false);
    }

    private string? FindDoubt(SagaRecord record) => RestoredPlan.FindDoubt(record, _context.Time.GetUtcNow());

    // Raises an alarm, and waits for an operator or a signal.
    private async Task<SagaProgress> HoldAsync(
        SagaRecord record, string reason, CancellationToken ending, CancellationToken lost)
    {
        if (!string.Equals(record.Error, reason, StringComparison.Ordinal)
            && !await BeginAlarmAsync(record, reason, lost).ConfigureAwait(false))
        {
            return SagaProgress.Lost;
        }

        await _requested.WaitAsync(ending).ConfigureAwait(false);
        return SagaProgress.Continues;
    }

    // If a signal arrives just before the write of the timeout, that write fails. The session then takes the saga over
    // again, and its new owner finds the signal.
    private async Task<SagaProgress> WaitAsync(CancellationToken ending, CancellationToken lost)
    {
        var record = Saga.Record;
        var timeout = record.Steps[record.Position].Wait.GetValueOrDefault();
        var key = _context.Keys.SignalOf(Saga.Id, record.Call);
        var stored = FindSignal(key);
        var signal = SagaJson.ParseSignal(stored, record);
        var remaining = timeout - Elapsed;
        if (signal is null && remaining > TimeSpan.Zero)
        {
            // Timers ignore fractions of a millisecond, and refuse very long times.
            Settle();
            var delay = remaining < SagaJson.WaitMax ? remaining + TimeSpan.FromMilliseconds(1) : SagaJson.WaitMax;
            await _requested.WaitAsync(delay, ending).ConfigureAwait(false);
            return SagaProgress.Continues;
        }

        var refusal = signal is null ? $"no signal within {timeout}" : signal.Refusal;
        if (refusal is not null && record.Behind)
        {
            return await HoldAsync(record, PlainText.Line(refusal), ending, lost).ConfigureAwait(false);
        }

        var at = PositionOf(record);
        var result = refusal is null ? CallResult.Done : CallResult.Refused;
        return await MoveAsync(
            signal is null ? record : record.With(signal),
            SagaPlan.After(record.Steps, at, result, mayHaveRun: false, isLate: false),
            refusal is null ? null : $"{record.Call}: {PlainText.Line(refusal)}",
            new UsedKey(key, stored?.ModRevision ?? 0),
            lost).ConfigureAwait(false);
    }

    private async Task<SagaProgress> CallAsync(CancellationToken ending, CancellationToken lost)
    {
        if (_isRestored || string.Equals(Saga.Record.Disputed, Saga.Record.Call, StringComparison.Ordinal))
        {
            await _requested.WaitAsync(ending).ConfigureAwait(false);
            return SagaProgress.Continues;
        }

        var record = Saga.Record;
        var at = PositionOf(record);
        if (await CallWithinLimitAsync(Saga, lost).ConfigureAwait(false) is not { } outcome)
        {
            return SagaProgress.Continues;
        }

        if (_mayHaveRun && _context.Calls.DoubtsRefusedRetries && at.State == SagaState.Running
            && record.Steps[at.Step] is { Check: false } step && !SagaPlan.MustSucceed(record.Steps, at.Step))
        {
            outcome = outcome.AfterLostAnswer(step.Undo);
        }

        // The record stores the reason, and a step in code can return any text.
        var (result, reason) = (outcome.Result, PlainText.Line(outcome.Reason));
        if (result == CallResult.NotDue)
        {
            await _requested.WaitAsync(outcome.Wait, ending).ConfigureAwait(false);
            return SagaProgress.Continues;
        }

        _mayHaveRun |= result is CallResult.Unknown or CallResult.Busy or CallResult.Disputed;
        if (result == CallResult.Disputed)
        {
            return await BeginAlarmAsync(record with { Disputed = record.Call }, reason, lost).ConfigureAwait(false)
                ? SagaProgress.Continues
                : SagaProgress.Lost;
        }

        var isLate = HasTimeLimit(record) && Elapsed >= _timeLimit;
        var isRefused = result is CallResult.Refused or CallResult.RefusedInPart;
        var next = isRefused && record.Behind && record.Steps[at.Step].Check
            ? at
            : SagaPlan.After(record.Steps, at, result, _mayHaveRun, isLate);
        if (next == at)
        {
            return await RetryLaterAsync(record, isRefused ? $"refused: {reason}" : reason, result, ending, lost)
                .ConfigureAwait(false);
        }

        var limit = isLate && !isRefused ? $", for {_timeLimit.TotalSeconds:0} s" : string.Empty;
        var why = result == CallResult.Done ? null : $"{record.Steps[at.Step].Name}: {reason}{limit}";
        return await MoveAsync(record.With(outcome.Value), next, why, used: null, lost).ConfigureAwait(false);
    }

    private async Task<SagaProgress> RetryLaterAsync(
        SagaRecord record, string reason, CallResult result, CancellationToken ending, CancellationToken lost)
    {
        _errors.Last = reason;
        var delay = _errors.Add(result == CallResult.Busy, _context.Calls.RetryDelaysOf(record));
        if (HasTimeLimit(record) && SagaPlan.HasTimeLimit(record.Steps, PositionOf(record), _mayHaveRun))
        {
            // The last call is at the end of the time limit. Timers ignore fractions of a millisecond.
            var remaining = TimeSpan.FromTicks(Math.Max((_timeLimit - Elapsed).Ticks, 0));
            delay = delay <= remaining ? delay : remaining + TimeSpan.FromMilliseconds(1);
        }
        else if (_errors.IsAlarm
            && (record.Error is null || _context.Time.GetElapsedTime(_alarmedAt) >= _alarmInterval)
            && !await BeginAlarmAsync(record, reason, lost).ConfigureAwait(false))
        {
            return SagaProgress.Lost;
        }

        await _requested.WaitAsync(delay, ending).ConfigureAwait(false);
        return SagaProgress.Continues;
    }

    private static SagaPosition PositionOf(SagaRecord record) => new(record.State, record.Position);

    private bool HasTimeLimit(SagaRecord record) => _timeLimit != Timeout.InfiniteTimeSpan && !record.Behind;

    // Returns null if the request of an operator has ended the call. A call that ignores its token is left behind.
    private async Task<CallOutcome?> CallWithinLimitAsync(OpenSaga saga, CancellationToken lost)
    {
        var interruption = new TaskCompletionSource(_context.Continuations);
        lock (_gate)
        {
            if (_request is not null)
            {
                return null;
            }

            _interruption = interruption;
        }

        var at = PositionOf(saga.Record);
        var callLimit = _context.Calls.CallLimitOf(saga.Record) ?? SagaContext.DefaultCallLimit;
        var limit = _timeLimit != Timeout.InfiniteTimeSpan && _timeLimit < callLimit
            && SagaPlan.HasTimeLimit(saga.Record.Steps, at, mayHaveRun: true)
                ? _timeLimit
                : callLimit;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(lost);
        var calling = _context.Calls.CallAsync(saga, at, stop.Token);
        await ((Task)Task.WhenAny(calling, interruption.Task)).WaitAsync(limit, _context.Time, lost)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (calling.IsCompleted)
        {
            return await calling.ConfigureAwait(false);
        }

        // CancelAsync would use the thread pool, which the simulator lacks. Steps in code have a token of their own.
        stop.Cancel();
        lost.ThrowIfCancellationRequested();
        _mayHaveRun = true;
        return interruption.Task.IsCompleted
            ? null
            : new CallOutcome(CallResult.Unknown, $"no answer within {limit.TotalSeconds:0} s");
    }

    private async Task<bool> BeginAlarmAsync(SagaRecord record, string reason, CancellationToken lost)
    {
        var alarm = SagaAlarms.Of(_context.Keys, record);
        var text = record switch
        {
            { Disputed: not null } => SagaAlarms.DisputeText(_context.Keys, Saga, reason),
            _ when FindDoubt(record) is not null => SagaAlarms.DoubtText(_context.Keys, Saga, reason),
            { Behind: true } when record.Steps[record.Position].Check =>
                SagaAlarms.BehindText(_context.Keys, Saga, reason),
            _ => SagaAlarms.FailureText(_context.Keys, Saga, reason),
        };
        var failing = record with { Error = reason, Failures = _errors.Count };
        var written = await _store.WriteAsync(Saga, failing, [new SagaAlarm(alarm, text)], used: null, lost)
            .ConfigureAwait(false);
        if (written is null)
        {
            return false;
        }

        Keep(written);
        _alarmedAt = _context.Time.GetTimestamp();
        if (record.Error is null)
        {
            Log.AlarmBegan(_context.Logger, _context.Keys.Name, written.Id, alarm, reason);
        }

        Settle();
        return true;
    }

    private async Task<SagaProgress> FollowAsync(SagaRequest request, CancellationToken lost)
    {
        var record = Saga.Record;
        if (_isRestored && _context.Calls.RefusesUndoneSteps)
        {
            record = RestoredPlan.Settle(RestoredPlan.Continue(record, request.Action));
        }
        else if (request.Action != SagaAction.Retry || (FindDoubt(record) is not null && record.Error is not null))
        {
            record = record with { Unverified = false };
        }

        var at = PositionOf(record);
        SagaPosition? next = request.Action switch
        {
            SagaAction.Retry => at,
            SagaAction.Undo when record.Behind && record.Steps[at.Step] is var step
                && (step.Check || (step.Undo && !request.NoEffect)) => RestoredPlan.UndoAll(record),
            SagaAction.Undo when !request.NoEffect => SagaPlan.Undo(record.Steps, at),
            _ when request.Call is { } call && !string.Equals(call, record.Call, StringComparison.Ordinal) => null,
            SagaAction.Undo => SagaPlan.Refuse(record.Steps, at),
            _ => SagaPlan.After(record.Steps, at, CallResult.Done, _mayHaveRun, isLate: false),
        };
        if (next is null || !CanStoreResult(record, request))
        {
            return await RefuseAsync(request, lost).ConfigureAwait(false);
        }

        var why = request.Action == SagaAction.Undo ? $"{request.By}: {request.Reason ?? "undone by hand"}" : null;
        var changed = record.With(request.Result) with { Operator = request with { Result = null } };
        if (request.Action == SagaAction.Resolve && at.State == SagaState.Running)
        {
            changed = changed with
            {
                Steps = [.. record.Steps.Select((step, i) => i == at.Step ? step with { ByHand = true } : step)],
            };
        }

        var progress = await MoveAsync(changed, next.Value, why, KeyOf(request), lost).ConfigureAwait(false);
        _errors = new SagaErrors(_context.Time);
        return progress;
    }

    private bool CanStoreResult(SagaRecord record, SagaRequest request) => request.Result is not { } result
        || (request.Action == SagaAction.Resolve && record.State == SagaState.Running
            && record.Steps[record.Position].Result && SagaJson.FindExcess(record, result) is null
            && _context.Calls.FindObstacle(record.With(result)) is null);

    private UsedKey KeyOf(SagaRequest request) => new($"{_context.Keys.Requests}{Saga.Id}", request.Revision);

    // The saga has continued since the operator decided. A restored one still waits.
    private async Task<SagaProgress> RefuseAsync(SagaRequest request, CancellationToken lost)
    {
        Log.RequestRefused(_context.Logger, PlainText.Name(request.By), request.Command, _context.Keys.Name, Saga.Id);
        var refused = Saga.Record with { Operator = request with { Refused = true, Result = null } };
        if (await _store.WriteAsync(Saga, refused, [], KeyOf(request), lost).ConfigureAwait(false) is not { } written)
        {
            return SagaProgress.Lost;
        }

        Keep(written);
        return SagaProgress.Continues;
    }

    // Writes the next position. An alarm ends with the progress after it, and that of a backup with a request.
    private async Task<SagaProgress> MoveAsync(
        SagaRecord record, SagaPosition next, string? reason, UsedKey? used, CancellationToken lost)
    {
        var before = Saga;
        if (next != PositionOf(record))
        {
            record = record.With(DescribeCall(record, reason));
        }

        var hasMoved = next != PositionOf(record) || (before.Record.Unverified && !record.Unverified);
        var changes = new List<SagaAlarm>();
        if (hasMoved && record.Error is not null)
        {
            changes.Add(new SagaAlarm(SagaAlarms.Of(_context.Keys, record), Text: null));
        }

        if (_isRestored)
        {
            changes.Add(new SagaAlarm(SagaAlarms.RestoredOf(_context.Keys), Text: null));
        }

        var moved = RestoredPlan.Settle(SagaPlan.Move(record, next));
        var restartsTime = (hasMoved || _isRestored) && (record.WaitingFor ?? moved.WaitingFor) is not null;
        moved = moved with
        {
            Since = restartsTime ? _context.Time.GetUtcNow() : record.Since,
            Reason = record.Reason ?? reason,
            Error = hasMoved || _isRestored ? null : record.Error,
            Restored = _restored,
            Disputed = null,
        };
        if (next.State == SagaState.Undoing && record.State == SagaState.Running)
        {
            Log.Undoing(_context.Logger, _context.Keys.Name, before.Id, PlainText.Line(moved.Reason));
        }

        if (moved.State is SagaState.Succeeded or SagaState.Undone)
        {
            var result = EndedSaga.Of(moved, _context.Calls.IdentityOf(moved.Input), _context.Time.GetUtcNow());
            if (!await _store.EndAsync(before, result, changes, used, lost).ConfigureAwait(false))
            {
                return SagaProgress.Lost;
            }

            Keep(before with { Record = moved });
            _context.Metrics?.Ended(_context.Keys.Name, moved.State, result.At - moved.At);
            return SagaProgress.Ended;
        }

        if (await _store.WriteAsync(before, moved, changes, used, lost).ConfigureAwait(false)
            is not { } written)
        {
            return SagaProgress.Lost;
        }

        Keep(written);
        _isRestored = false;
        if (restartsTime)
        {
            (_ageAtBegin, _began) = (TimeSpan.Zero, _context.Time.GetTimestamp());
        }

        if (hasMoved)
        {
            (_mayHaveRun, _errors) = (false, new SagaErrors(_context.Time));
        }

        return SagaProgress.Continues;
    }

    // A failure begins with the name of its step or of its operator.
    private PastCall DescribeCall(SagaRecord record, string? failure) => new()
    {
        Name = record.Call,
        Ms = (long)(_context.Time.GetUtcNow() - record.At).TotalMilliseconds,
        Retries = Math.Max(_errors.Count, record.Failures),
        Failed = failure is not null,
        Error = failure?.Split(": ", 2)[^1] ?? _errors.Last ?? record.Error,
        By = ReferenceEquals(record.Operator, Saga.Record.Operator) ? null : record.Operator?.By,
    };

    private void Keep(OpenSaga saga)
    {
        lock (_gate)
        {
            _saga = saga;
        }
    }

    private void Settle()
    {
        var saga = Saga;
        _settled.TrySetResult(_context.ResultOf(saga.Id, saga.Record));
        lock (_gate)
        {
            _settledAgain?.SetResult();
            _settledAgain = null;
        }
    }
}
