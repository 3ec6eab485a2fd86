using System.Runtime.ExceptionServices;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>The attempts of one request: their time limit, and whether an earlier one may have been applied.</summary>
internal readonly struct Attempts
{
    private readonly RequestRetries _retries;
    private readonly TimeLimit _limit;
    private readonly CancellationToken _cancellation;
    private readonly CancellationTokenRegistration _registration;
    private readonly RepeatedRequest _kind;

    /// <summary>Starts the time limit.</summary>
    public Attempts(RequestRetries retries, RepeatedRequest kind, CancellationToken cancellation)
    {
        (_retries, _kind, _cancellation, _limit) = (retries, kind, cancellation, retries.Limits.Begin());
        _registration = cancellation.UnsafeRegister(static limit => (limit as TimeLimit)?.Cancel(), _limit);
    }

    /// <summary>Is canceled by the caller, or when the time is up.</summary>
    public CancellationToken Token => _limit.Token;

    private RaftException? Last { get; init; }

    private bool MayBeApplied { get; init; }

    private bool IsRead => _kind is RepeatedRequest.Read or RepeatedRequest.LocalRead;

    /// <summary>Whether <see cref="RetryAsync"/> decides about an exception of an attempt.</summary>
    public static bool Judges(Exception failure) => failure is RaftException or OperationCanceledException;

    /// <summary>Returns when the next attempt is due, or throws what the caller gets.</summary>
    public async Task<Attempts> RetryAsync(Exception failure)
    {
        var refusal = failure as RaftException;
        if (refusal is null || !IsWorthRepeating(refusal))
        {
            ExceptionDispatchInfo.Throw(Explain(failure, isSent: true));
        }

        var next = this with
        {
            Last = refusal,
            MayBeApplied = MayBeApplied || (refusal.Outcome == RequestOutcome.Unknown && !IsRead),
        };
        try
        {
            await _retries.WaitAsync(Token).ConfigureAwait(false);
            return next;
        }
        catch (OperationCanceledException ended) when (!_cancellation.IsCancellationRequested)
        {
            throw next.Explain(ended, isSent: false);
        }
    }

    /// <summary>Ends the time limit.</summary>
    public void End()
    {
        // After a cancellation, the callback may still run on another thread.
        _registration.Unregister();
        _retries.Limits.End(_limit, isInUse: _cancellation.IsCancellationRequested);
    }

    private Exception Explain(Exception failure, bool isSent) => failure switch
    {
        RaftException { Outcome: RequestOutcome.NotApplied } refusal when MayBeApplied =>
            new RaftException(refusal.Code, RequestOutcome.Unknown, refusal.Message, refusal),
        OperationCanceledException when !_cancellation.IsCancellationRequested => new RaftException(
            RaftErrorCode.TimedOut,
            MayBeApplied || (isSent && !IsRead) ? RequestOutcome.Unknown : RequestOutcome.NotApplied,
            Last is null
                ? $"no answer within {_retries.RequestTimeout}"
                : $"no success within {_retries.RequestTimeout}: {Last.Message}",
            failure),
        _ => failure,
    };

    private bool IsWorthRepeating(RaftException exception)
    {
        var isHarmless = exception.Outcome == RequestOutcome.NotApplied;
        return !exception.IsFinal && exception.Code switch
        {
            RaftErrorCode.Transferring or RaftErrorCode.ChangeInProgress => isHarmless,
            RaftErrorCode.Unavailable =>
                isHarmless && _kind is not (RepeatedRequest.LocalRead or RepeatedRequest.InTerm),
            RaftErrorCode.NoLeader or RaftErrorCode.LeaderChanged or RaftErrorCode.UnknownGroup
                or RaftErrorCode.TimedOut or RaftErrorCode.ConnectionLost or RaftErrorCode.CoveredBySnapshot =>
                _kind != RepeatedRequest.InTerm && (isHarmless || _kind != RepeatedRequest.Once),
            _ => false,
        };
    }
}
