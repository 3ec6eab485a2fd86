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

    private readonly TimeProvider _time;

    // The number of requests that wait before their next attempt.
    private int _waiting;

    /// <summary>Requests end after <paramref name="requestTimeout"/>, including all attempts.</summary>
    public RequestRetries(TimeSpan requestTimeout, TimeProvider time)
    {
        RequestTimeout = requestTimeout;
        Limits = new TimeLimits(requestTimeout, time);
        _time = time;
    }

    /// <summary>The clock.</summary>
    public TimeProvider Time => _time;

    /// <summary>The longest time for all attempts of a request.</summary>
    public TimeSpan RequestTimeout { get; }

    /// <summary>The time limits of the open requests.</summary>
    public TimeLimits Limits { get; }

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
        var attempts = Begin(kind, cancellation);
        try
        {
            while (true)
            {
                try
                {
                    return await send(request, attempts.Token).ConfigureAwait(false);
                }
                catch (Exception failure) when (Attempts.Judges(failure))
                {
                    attempts = await attempts.RetryAsync(failure).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            attempts.End();
        }
    }

    /// <summary>
    /// Begins a request whose caller runs the loop of <see cref="SendAsync"/> itself. That saves the most frequent
    /// requests two asynchronous calls, which cost as much as the rest of a read.
    /// </summary>
    public Attempts Begin(RepeatedRequest kind, CancellationToken cancellation) => new(this, kind, cancellation);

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
}
