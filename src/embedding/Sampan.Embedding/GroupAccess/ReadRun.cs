using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>
/// The reads that <see cref="SharedReads"/> sends as one request. A retry continues with the first read that has not
/// run. One worker at a time runs them.
/// </summary>
internal sealed class ReadRun(ISharedRead[] reads, ICompletionQueue completions) : IReadRun
{
    // Guards the number of delivered reads, because the time can be up while a worker still runs them. No other lock is
    // taken.
    private readonly Lock _gate = new();
    private int _delivered;
    private int _answered;

    /// <inheritdoc/>
    public int Count => reads.Length;

    /// <inheritdoc/>
    public bool HasMore => _answered < reads.Length;

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied)
    {
        reads[_answered].Read(machine);
        _answered++;
    }

    /// <inheritdoc/>
    public void Deliver() => Post(TakeUntil(_answered));

    /// <summary>Fails the reads that were not delivered. Any thread.</summary>
    public void Fail(Exception failure) =>
        Post([.. TakeUntil(reads.Length).Select(read => new FailedRead(read, failure))]);

    private ISharedRead[] TakeUntil(int end)
    {
        lock (_gate)
        {
            var start = _delivered;
            _delivered = Math.Max(start, end);
            return reads[start.._delivered];
        }
    }

    private void Post(ICompletion[] callers)
    {
        if (callers.Length > 0)
        {
            completions.Enqueue(new CompletionRun(callers, completions));
        }
    }

    private sealed class FailedRead(ISharedRead read, Exception failure) : ICompletion
    {
        // Each caller gets an exception of its own, because throwing one changes its stack trace.
        public void Complete() => read.Fail(failure is RaftException all
            ? new RaftException(all.Code, all.Outcome, all.Message, all.InnerException) { IsFinal = all.IsFinal }
            : failure);
    }
}
