using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Requests;

/// <summary>
/// The reads of one group that pass through the workers as one request. Callers join the batch under the lock of
/// <see cref="OpenRequests"/>, until the group worker closes it. From then on, it belongs to one worker at a time.
/// </summary>
/// <remarks>
/// Why each read is linearizable: 1. A read joins only an open batch. 2. The group worker closes the batch before it
/// asks for the read index. 3. So the index is determined after each read of the batch has begun.
/// </remarks>
internal sealed class ReadBatch
{
    // Invariant: the reads from the first one to the unanswered one have an outcome that is not delivered yet.
    private JoinedRead? _first;
    private JoinedRead? _last;

    /// <summary>The next read that needs an outcome; null if all have one.</summary>
    public JoinedRead? Unanswered { get; private set; }

    /// <summary>The reads that have an outcome that is not delivered yet, and the bytes of their queries.</summary>
    public (int Count, long Bytes) Answered { get; private set; }

    /// <summary>Adds a read.</summary>
    public void Add(JoinedRead read)
    {
        _last?.Next = read;
        _last = read;
        Unanswered = _first ??= read;
    }

    /// <summary>The <see cref="Unanswered"/> read has got its outcome.</summary>
    public void Advance()
    {
        Invariant.Holds(Unanswered is not null);
        Answered = (Answered.Count + Unanswered.Count, Answered.Bytes + Unanswered.Query.Length);
        Unanswered = Unanswered.Next;
    }

    /// <summary>Fails all reads without an outcome. Each caller gets an exception of its own.</summary>
    public void Fail(RaftErrorCode code, string message, Exception? cause)
    {
        for (; Unanswered is { } read; Advance())
        {
            read.Fail(new RaftException(code, RequestOutcome.NotApplied, message, cause));
        }
    }

    /// <summary>Passes the outcomes so far to their callers.</summary>
    public void Deliver(ICompletionQueue completions)
    {
        Answered = default;
        while (_first is { } read && read != Unanswered)
        {
            (_first, read.Next) = (read.Next, null);
            read.Deliver(completions);
        }
    }
}
