namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Sends requests until they succeed, fail for good, or have taken as long as requests may. Repeats what was not
/// applied and may succeed later; a request that the group recognizes when it arrives twice is also repeated after its
/// answer was lost. Any thread.
/// </summary>
/// <remarks>
/// All callers of a group share one object, because it limits how often waiting requests are repeated.
/// </remarks>
internal sealed class RequestRetries
{
    private const int WaitingPerDelay = 128;

    private static readonly TimeSpan _delay = TimeSpan.FromMilliseconds(20);
    private static readonly Action<object?> _cancel = state => (state as CancellationTokenSource)?.Cancel();

    private readonly TimeSpan _requestTimeout;
    private readonly TimeLimits _limits;
    private readonly TimeProvider _time;

    // The number of requests that wait before their next attempt.
    private int _waiting;

    /// <summary>Requests end after <paramref name="requestTimeout"/>, including all attempts.</summary>
    public RequestRetries(TimeSpan requestTimeout, TimeProvider time)
    {
        _requestTimeout = requestTimeout;
        _limits = new TimeLimits(requestTimeout, time);
        _time = time;
    }

    /// <summary>The clock.</summary>
    public TimeProvider Time => _time;

    /// <summary>
    /// Sends a request. Throws the last failure as a <see cref="RaftException"/>, or one with
    /// <see cref="RaftErrorCode.TimedOut"/>. Its outcome considers all attempts.
    /// </summary>
    /// <param name="request">The request, which is passed to each attempt.</param>
    /// <param name="kind">What the request may do, and so when it may be repeated.</param>
    /// <param name="send">One attempt.</param>
    /// <param name="cancellation">Ends the wait, not the request.</param>
    public async ValueTask<TResult> SendAsync<TRequest, TResult>(
        TRequest request,
        RepeatedRequest kind,
        Func<TRequest, CancellationToken, ValueTask<TResult>> send,
        CancellationToken cancellation)
    {
        var limit = _limits.Begin();
        var ended = cancellation.UnsafeRegister(_cancel, limit);
        var isSent = false;
        var mayBeApplied = false;
        RaftException? last = null;
        try
        {
            while (true)
            {
                try
                {
                    isSent = true;
                    return await send(request, limit.Token).ConfigureAwait(false);
                }
                catch (RaftException exception) when (IsWorthRepeating(exception, kind))
                {
                    isSent = false;
                    mayBeApplied |= exception.Outcome == RequestOutcome.Unknown && !IsRead(kind);
                    last = exception;
                }

                await WaitAsync(limit.Token).ConfigureAwait(false);
            }
        }
        catch (RaftException exception) when (mayBeApplied && exception.Outcome == RequestOutcome.NotApplied)
        {
            // An earlier attempt may have been applied.
            throw new RaftException(exception.Code, RequestOutcome.Unknown, exception.Message, exception);
        }
        catch (OperationCanceledException exception) when (!cancellation.IsCancellationRequested)
        {
            var isUnknown = mayBeApplied || (isSent && !IsRead(kind));
            throw new RaftException(
                RaftErrorCode.TimedOut,
                isUnknown ? RequestOutcome.Unknown : RequestOutcome.NotApplied,
                last is null
                    ? $"no answer within {_requestTimeout}"
                    : $"no success within {_requestTimeout}: {last.Message}",
                exception);
        }
        finally
        {
            // This waits for the callback, if it runs.
            await ended.DisposeAsync().ConfigureAwait(false);
            _limits.End(limit);
        }
    }

    /// <summary>
    /// Waits before the next attempt: 20 ms, and 20 ms more for every 128 waiting requests. Otherwise their repetitions
    /// could delay the election.
    /// </summary>
    public async Task WaitAsync(CancellationToken limit)
    {
        var waiting = Interlocked.Increment(ref _waiting);
        try
        {
            await Task.Delay(_delay * (1 + (waiting / WaitingPerDelay)), _time, limit).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private static bool IsRead(RepeatedRequest kind) => kind is RepeatedRequest.Read or RepeatedRequest.LocalRead;

    private static bool IsWorthRepeating(RaftException exception, RepeatedRequest kind)
    {
        var isHarmless = exception.Outcome == RequestOutcome.NotApplied;
        return !exception.IsFinal && exception.Code switch
        {
            RaftErrorCode.Transferring or RaftErrorCode.ChangeInProgress => isHarmless,
            RaftErrorCode.Unavailable =>
                isHarmless && kind is not (RepeatedRequest.LocalRead or RepeatedRequest.InTerm),
            RaftErrorCode.NoLeader or RaftErrorCode.LeaderChanged or RaftErrorCode.UnknownGroup
                or RaftErrorCode.TimedOut or RaftErrorCode.ConnectionLost or RaftErrorCode.CoveredBySnapshot =>
                kind != RepeatedRequest.InTerm && (isHarmless || kind != RepeatedRequest.Once),
            _ => false,
        };
    }
}
