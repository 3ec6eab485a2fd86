using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;

namespace Sampan.MultiRaft.Applying;

/// <summary>Lets state machines answer the reads whose index they have applied. One apply worker only.</summary>
/// <param name="clock">The clock.</param>
/// <param name="completions">Continues the callers.</param>
/// <param name="isAside">Whether the worker runs one long step on a thread of its own.</param>
internal sealed class ReadAnswers(MonotonicClock clock, ICompletionQueue completions, bool isAside)
{
    private readonly ReadContext _context = new();

    /// <summary>When other work has its turn.</summary>
    public Instant End { get; set; }

    /// <summary>Answers at least one read, if one is due. After <see cref="End"/>, the others wait.</summary>
    public void Answer(ApplyQueue queue)
    {
        while (queue.WaitingReads.TryPeek(out var request, out var index) && index <= queue.Applied.Index)
        {
            if (request.Reader is IFreezingReader && !isAside && LongSteps.TryDefer(queue))
            {
                return;
            }

            if (request.Batch is { } batch)
            {
                AnswerSome(queue, batch);
                if (batch.Unanswered is null)
                {
                    queue.WaitingReads.Dequeue();
                }

                request.DeliverReads(completions);
            }
            else
            {
                AnswerOne(queue, queue.WaitingReads.Dequeue());
            }

            if (clock.Now >= End)
            {
                return;
            }
        }
    }

    private void AnswerSome(ApplyQueue queue, ReadBatch batch)
    {
        while (batch.Unanswered is { } read)
        {
            var failure = Read(queue, read.Reader, read.Query, allowsView: true);
            if (read.Run is { } run)
            {
                while (failure is null && run.HasMore && clock.Now < End)
                {
                    failure = Read(queue, run, query: default, allowsView: true);
                }

                run.Deliver();
                if (failure is null && run.HasMore)
                {
                    return;
                }
            }

            if (failure is not null)
            {
                read.Fail(failure);
            }
            else
            {
                read.Answer(new ReadResult(queue.Applied, _context.Answer, _context.View));
            }

            batch.Advance();
            if (clock.Now >= End)
            {
                return;
            }
        }
    }

    private void AnswerOne(ApplyQueue queue, PendingRequest read)
    {
        if (Read(queue, read.Reader, read.Payload, allowsView: read.Kind != RequestKind.ReadFromLeader) is { } failure)
        {
            read.Fail(failure.Code, failure.Outcome, failure.Message, completions, failure.InnerException);
        }
        else
        {
            read.Settle(new ReadResult(queue.Applied, _context.Answer, _context.View), completions);
        }
    }

    // Leaves the answer in the context, or returns why there is none. A read changes nothing, so only this read fails.
    private RaftException? Read(ApplyQueue queue, IStateReader? reader, ReadOnlyMemory<byte> query, bool allowsView)
    {
        if (queue.Refusal is { } refusal)
        {
            return new RaftException(refusal.Code, RequestOutcome.NotApplied, refusal.Reason);
        }

        _context.Begin(queue.Applied, queue.TimeTicks, queue.Configuration.Configuration);
        var thrown = MachineCall.Try((queue.Machine, Context: _context, Reader: reader, Query: query), static given =>
        {
            if (given.Reader is not null)
            {
                given.Reader.Read(given.Machine, given.Context);
            }
            else
            {
                given.Machine.Read(given.Context, given.Query);
            }
        });
        if (thrown is null && (allowsView || _context.View is null))
        {
            return null;
        }

        if (_context.View is { } view)
        {
            MachineCall.Try(view, static frozen => frozen.Dispose());
        }

        thrown ??= new InvalidOperationException("the answer is a view, which cannot be sent to another store");
        return new RaftException(
            RaftErrorCode.ReadFailed,
            RequestOutcome.NotApplied,
            $"the state machine failed to answer this read: {thrown.Message}",
            thrown);
    }
}
