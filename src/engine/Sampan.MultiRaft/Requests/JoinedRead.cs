using System.Threading.Tasks.Sources;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Requests;

/// <summary>One caller's read in a <see cref="ReadBatch"/>, with its own answer and cancellation.</summary>
/// <remarks>
/// Exactly one of <see cref="Deliver"/> (worker) and the cancellation (caller) wins, by one exchange of
/// <c>_isEnded</c>. The object is used once, so neither side needs to release it.
/// </remarks>
internal sealed class JoinedRead(ReadOnlyMemory<byte> query, IStateReader? reader)
    : ICompletion, IValueTaskSource<ReadResult>, IValueTaskSource
{
    private ManualResetValueTaskSourceCore<bool> _core;
    private CancellationTokenRegistration _registration;
    private ReadResult _result;
    private RaftException? _failure;
    private int _isEnded;

    /// <summary>The query; empty if the read is an object.</summary>
    public ReadOnlyMemory<byte> Query => query;

    /// <summary>A read that is an object; null if it is a query.</summary>
    public IStateReader? Reader { get; } = reader;

    /// <summary>The <see cref="Reader"/>, if it has the reads of many callers.</summary>
    public IReadRun? Run { get; } = reader as IReadRun;

    /// <summary>The number of requests that it counts as.</summary>
    public int Count => Run?.Count ?? 1;

    /// <summary>The read that joined the batch after this one.</summary>
    public JoinedRead? Next { get; set; }

    /// <summary>Caller, before the read joins a batch: cancellation ends the wait, not the read.</summary>
    public void ObserveCancellation(CancellationToken cancellation)
    {
        if (cancellation.CanBeCanceled)
        {
            _registration = cancellation.UnsafeRegister(
                static (state, token) => ((JoinedRead)state!).Cancel(token), this); // It is this read.
        }
    }

    /// <summary>Worker: keeps the answer until <see cref="Deliver"/>.</summary>
    public void Answer(ReadResult result) => _result = result;

    /// <summary>Worker: keeps a failure until <see cref="Deliver"/>.</summary>
    public void Fail(RaftException failure) => _failure = failure;

    /// <summary>Worker: passes the outcome to the caller, if it still waits.</summary>
    public void Deliver(ICompletionQueue completions)
    {
        var isWaiting = Interlocked.Exchange(ref _isEnded, 1) == 0;
        if (!isWaiting || _failure is not null)
        {
            _result.View?.Dispose();
        }

        if (isWaiting)
        {
            completions.Enqueue(this);
        }
    }

    /// <inheritdoc/>
    public void Complete()
    {
        _registration.Dispose();
        if (_failure is null)
        {
            _core.SetResult(true);
        }
        else
        {
            _core.SetException(_failure);
        }
    }

    /// <inheritdoc/>
    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    /// <inheritdoc/>
    public void OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    ReadResult IValueTaskSource<ReadResult>.GetResult(short token)
    {
        _core.GetResult(token);
        return _result;
    }

    void IValueTaskSource.GetResult(short token) => _core.GetResult(token);

    private void Cancel(CancellationToken token)
    {
        if (Interlocked.Exchange(ref _isEnded, 1) == 0)
        {
            _core.SetException(new OperationCanceledException(token));
        }
    }
}
