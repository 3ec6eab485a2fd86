using Sampan.Base;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Streams;

/// <summary>
/// Sends the commands of one process to a group. Each is applied once, and those that succeed are applied in the order
/// of their calls. Commands that wait at the same time travel as one run. Any thread.
/// </summary>
/// <remarks>
/// Each event changes the <see cref="CommandQueue"/> under the lock, and then calls <see cref="Advance"/>, which
/// completes the calls that have ended and sends what may be sent. No other code runs under the lock.
/// </remarks>
internal sealed partial class CommandStream
{
    // While callers continue with their results, their next commands gather. A run of this length does not wait for
    // the rest, so that the disks work while the other callers run.
    private const int GatheredMax = 512;
    private const int ChecksPerLimit = 16;

    private readonly IGroupChannel _channel;
    private readonly ICompletionQueue _completions;
    private readonly TimeProvider _time;
    private readonly long _halfLimit;
    private readonly Step _advance;
    private readonly Step _endGathering;

    // Guards the fields below, and the calls in the queue.
    private readonly Lock _gate = new();
    private readonly CommandQueue _queue;
    private readonly List<StreamCommand> _ended = [];
    private ITimer? _timer;
    private bool _isTimed;
    private int _gatherings;

    // Nothing is sent during a pause before a retry, while a session is opened, or while results are looked up.
    private int _holds;

    // Canceled calls that may be applied, by rising ticket. Each task completes when its call has left the queue.
    private readonly List<(long Ticket, TaskCompletionSource Left)> _canceled = [];
    private (StreamCommand Unsettled, Task Sent)? _fence;

    // Is written under the lock, and read without it.
    private volatile bool _isSettled = true;

    /// <summary>A stream without a session.</summary>
    public CommandStream(IGroupChannel channel, RequestRetries retries, ICompletionQueue completions)
    {
        _channel = channel;
        _completions = completions;
        _time = retries.Time;
        _halfLimit = (long)(retries.RequestTimeout.TotalSeconds / 2 * _time.TimestampFrequency);
        _queue = new CommandQueue(OnPlaced) { SeparatesCallers = channel.Context == CallerContext.Separate };
        _advance = new Step(() => Advance(mayRunCaller: false));
        _endGathering = new Step(EndGathering);
        Retries = retries;
    }

    /// <summary>The time limit of requests, and the pauses between their attempts.</summary>
    public RequestRetries Retries { get; }

    /// <summary>
    /// Whether other callers are about to continue. Their commands would otherwise miss the run of the first one, and
    /// wait until a leader has appended it. It must not block.
    /// </summary>
    public Func<bool> HasWaitingCallers { get; init; } = static () => false;

    /// <summary>Adds a call at the end. It is completed with its result or its failure.</summary>
    public void Add(StreamCommand call, CancellationToken cancellation)
    {
        if (cancellation.CanBeCanceled)
        {
            call.ObserveCancellation(this, cancellation);
        }

        call.Context = _channel.Context == CallerContext.Unused ? null : ExecutionContext.Capture();
        call.BegunAt = _time.GetTimestamp();
        bool mustTime, maySend;
        lock (_gate)
        {
            _queue.Add(call);
            mustTime = !_isTimed;
            _isTimed = true;
            if (MaySend && _gatherings == 0 && HasWaitingCallers())
            {
                Gather();
            }

            maySend = MaySend;
        }

        if (mustTime)
        {
            Schedule(Retries.RequestTimeout);
        }

        if (maySend)
        {
            Advance(mayRunCaller: false);
        }
    }

    // The caller holds the lock.
    private bool MaySend =>
        _holds == 0 && !_queue.AwaitsPlacement && _queue.UnsentCount >= (_gatherings == 0 ? 1 : GatheredMax);

    /// <summary>Completes the calls that have ended, and sends what may be sent.</summary>
    /// <param name="mayRunCaller">Whether this thread has nothing else to do, so that it can continue a caller.</param>
    private void Advance(bool mayRunCaller)
    {
        Flight? flight = null;
        StreamCommand? opener = null;
        StreamCommand? lone = null;
        lock (_gate)
        {
            TakeEnded();
            if (MaySend && _queue.Session == 0)
            {
                _holds++;
                opener = _queue.Head;
            }
            else if (MaySend)
            {
                flight = _queue.TakeRun(lateBefore: _time.GetTimestamp() - _halfLimit);
                TakeEnded();
            }

            if (mayRunCaller && _ended is [var only])
            {
                lone = only;
                _ended.Clear();
            }

            EnqueueEnded();
        }

        if (opener is not null)
        {
            RunAs(opener, () => _ = OpenAsync());
        }

        if (flight is not null)
        {
            Send(flight);
        }

        lone?.Complete();
    }

    // The caller holds the lock.
    private void TakeEnded()
    {
        _queue.TakeEnded(_ended);
        while (_canceled is [var (ticket, left), ..] && _queue.HasLeft(ticket))
        {
            _canceled.RemoveAt(0);
            left.SetResult();
        }

        _isSettled = _canceled.Count == 0 && _queue.Unsettled is null;
    }

    // The caller holds the lock.
    private void EnqueueEnded()
    {
        if (_ended is [var only])
        {
            _completions.Enqueue(only);
        }
        else if (_ended.Count > 1)
        {
            _gatherings++;
            ICompletion[] callers = [.. _ended, _endGathering];
            _completions.Enqueue(new CompletionRun(callers, _completions));
        }

        _ended.Clear();
    }

    // The caller holds the lock. The end of the gathering waits behind the callers, so it finds their next commands.
    private void Gather()
    {
        _gatherings++;
        _completions.Enqueue(_endGathering);
    }

    private void EndGathering()
    {
        lock (_gate)
        {
            _gatherings--;
        }

        Advance(mayRunCaller: false);
    }

    // Interceptors and call credentials read the context of the caller, and the store continues its trace.
    private static void RunAs(StreamCommand caller, Action send)
    {
        if (caller.Context is { } context)
        {
            ExecutionContext.Run(context, static action => (action as Action)?.Invoke(), send);
        }
        else
        {
            send();
        }
    }

    private void Send(Flight flight) => RunAs(flight.Calls[0], () =>
    {
        // No other caller may continue on this thread, which can belong to a caller.
#pragma warning disable CA2012 // Its result is taken once. An await could continue on this thread.
        var attempt = StartAsync(flight.Run).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
        if (attempt.IsCompleted)
        {
            End(flight, UserCode.Try(attempt.GetResult));
            _completions.Enqueue(_advance);
            return;
        }

        attempt.UnsafeOnCompleted(() =>
        {
            End(flight, UserCode.Try(attempt.GetResult));
            Advance(mayRunCaller: true);
        });
    });

    private ValueTask StartAsync(CommandRun run)
    {
        try
        {
            return _channel.ProposeAsync(run);
        }
        catch (Exception failure) when (UserCode.MayThrow(failure))
        {
            return ValueTask.FromException(failure);
        }
    }

    private void OnPlaced(CommandRun run, ulong term)
    {
        lock (_gate)
        {
            _queue.Placed(run, term);
            if (MaySend)
            {
                _completions.Enqueue(_advance);
            }
        }
    }

    private void End(Flight flight, Exception? failure)
    {
        RunStep? step = null;
        lock (_gate)
        {
            if (failure is null)
            {
                _queue.Succeeded(flight);
            }
            else
            {
                step = _queue.Failed(flight, failure);
            }

            _holds += step is RunStep.Retry or RunStep.FindResults ? 1 : 0;
        }

        if (step == RunStep.Retry)
        {
            _ = PauseAsync();
        }
        else if (step == RunStep.FindResults && failure is not null)
        {
            _ = FindResultsAsync(flight, failure);
        }
    }

    private async Task PauseAsync()
    {
        await Retries.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        Release();
    }

    private void Release()
    {
        lock (_gate)
        {
            _holds--;
        }

        Advance(mayRunCaller: false);
    }

    private void Schedule(TimeSpan wait)
    {
        // Only one thread at a time schedules: the one that found no timer running, or the timer itself.
        _timer ??= _time.CreateTimer(
            static state => (state as CommandStream)?.EndLate(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan);
        _timer.Change(wait, Timeout.InfiniteTimeSpan);
    }

    // All calls have the same time limit, so they reach it in their order. A limit ends up to a sixteenth late.
    private void EndLate()
    {
        var limit = Retries.RequestTimeout;
        TimeSpan? left = null;
        lock (_gate)
        {
            var reason = _queue.LastFailure is { } last
                ? $"no success within {limit}: {last}"
                : $"no answer within {limit}";
            var late = new RaftException(RaftErrorCode.TimedOut, RequestOutcome.Unknown, reason);
            for (var call = _queue.Head; call is not null && left is null; call = call.Next)
            {
                var waited = _time.GetElapsedTime(call.BegunAt);
                if (waited < limit)
                {
                    left = limit - waited;
                }
                else
                {
                    CommandQueue.Fail(call, late);
                }
            }

            _isTimed = left is not null;
        }

        if (left is { } wait)
        {
            Schedule(wait > limit / ChecksPerLimit ? wait : limit / ChecksPerLimit);
        }

        Advance(mayRunCaller: false);
    }

    private sealed class Step(Action run) : ICompletion
    {
        public void Complete() => run();
    }
}
