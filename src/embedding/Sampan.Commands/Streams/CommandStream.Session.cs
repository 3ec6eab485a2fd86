using Sampan.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Streams;

/// <summary>The requests of a stream that carry no call: it opens sessions, and settles unknown outcomes.</summary>
internal sealed partial class CommandStream
{
    /// <summary>Whether a linearizable read can skip <see cref="SettleAsync"/>.</summary>
    public bool IsSettled => _isSettled;

    /// <summary>Sends a query once. A linearizable query first settles unknown outcomes.</summary>
    public async ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken limit)
    {
        if (consistency != ReadConsistency.Local && !IsSettled)
        {
            await SettleAsync(limit).ConfigureAwait(false);
        }

        return await _channel.ReadAsync(query, consistency, limit).ConfigureAwait(false);
    }

    /// <summary>
    /// Makes one attempt to settle the commands whose callers have no outcome. When it returns, each of them has taken
    /// effect or never will.
    /// </summary>
    public async Task SettleAsync(CancellationToken limit)
    {
        Task? canceled;
        lock (_gate)
        {
            canceled = _canceled is [.., var latest] ? latest.Left.Task : null;
        }

        await (canceled ?? Task.CompletedTask).WaitAsync(limit).ConfigureAwait(false);
        try
        {
            await ShareFenceAsync().WaitAsync(limit).ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            throw new RaftException(
                failure.Code,
                RequestOutcome.NotApplied,
                $"the read must first settle a command with an unknown outcome: {failure.Message}",
                failure)
            {
                IsFinal = failure.IsFinal,
            };
        }
    }

    /// <summary>The caller of a call has stopped waiting. The call keeps its place if it may be applied.</summary>
    public void MarkCanceled(StreamCommand call)
    {
        lock (_gate)
        {
            call.IsCanceled = true;
            var isOpen = call.IsInFlight || call.MayBeApplied;
            if (!isOpen || _queue.HasLeft(call.Ticket))
            {
                return;
            }

            // Calls leave in their order, so a read that waits for a later call also waits for this one.
            if (_canceled.Count == 0 || _canceled[^1].Ticket < call.Ticket)
            {
                _canceled.Add((call.Ticket, new(TaskCreationOptions.RunContinuationsAsynchronously)));
                _isSettled = false;
            }
        }
    }

    private Task ShareFenceAsync()
    {
        TaskCompletionSource sent;
        byte[] fence;
        lock (_gate)
        {
            if (_queue.Unsettled is not { } unsettled)
            {
                return Task.CompletedTask;
            }

            if (_fence is var (known, task) && known == unsettled && !task.IsCompleted)
            {
                return task;
            }

            sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
            fence = RequestFormat.EncodeFence(unsettled.Bytes.Span);
            _fence = (unsettled, sent.Task);
        }

        _ = SendFenceAsync(fence, sent);
        return sent.Task;
    }

    private async Task SendFenceAsync(byte[] fence, TaskCompletionSource sent)
    {
        Task attempt = ProposeOnceAsync(fence);
        await attempt.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _fence = _fence?.Sent == sent.Task ? null : _fence;
            if (attempt.IsCompletedSuccessfully && RequestFormat.TryReadCommand(fence, out var position))
            {
                _queue.Confirm(position.Session, position.Unanswered);
            }
        }

        Advance(mayRunCaller: false);
        sent.SetFromTask(attempt);
    }

    private async Task<ReadOnlyMemory<byte>> ProposeOnceAsync(byte[] command)
    {
        using var limit = new CancellationTokenSource(Retries.RequestTimeout, _time);
        try
        {
            return await _channel.ProposeAsync(command, term: null, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException late) when (limit.IsCancellationRequested)
        {
            throw new RaftException(
                RaftErrorCode.TimedOut, RequestOutcome.Unknown, $"no answer within {Retries.RequestTimeout}", late);
        }
    }

    // If the answer is lost, that session ends without a command.
    private async Task OpenAsync()
    {
        var attempt = ProposeOnceAsync(RequestFormat.EncodeOpen());
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (attempt.IsCompletedSuccessfully)
        {
            // The ID is a log index, which a caller from before a restore or a recovery can have too. Numbers begin at
            // the time, so the two callers never share one: the earlier caller gets Forgotten, and opens a session.
            var session = RequestFormat.ReadOpened((await attempt.ConfigureAwait(false)).Span);
            lock (_gate)
            {
                _queue.Open(session, first: 1 + (ulong)_time.GetUtcNow().UtcTicks);
            }

            Release();
            return;
        }

        var failure = attempt.Exception?.InnerException ?? new OperationCanceledException();
        var mayPass = RunRules.After(failure, RunKind.First, hasSeveral: false, namesCommands: false) == RunStep.Retry;
        lock (_gate)
        {
            _queue.LastFailure = failure.Message;
            for (var call = mayPass ? null : _queue.Head; call is not null; call = call.Next)
            {
                CommandQueue.Fail(call, failure);
                if (failure is not RaftException)
                {
                    // The next call gets an exception of its own.
                    break;
                }
            }
        }

        if (mayPass)
        {
            await Retries.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        }

        // Thousands of calls can fail one after the other, so the next attempt must not deepen the stack.
        _completions.Enqueue(new Step(Release));
    }

    // A command cannot be sent again after its term, but the group knows whether it was applied.
    private async Task FindResultsAsync(Flight flight, Exception failure)
    {
        var reads = Array.ConvertAll(flight.Run.Commands, FindResultAsync);
        await ((Task)Task.WhenAll(reads)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        for (var i = 0; i < reads.Length; i++)
        {
            ReadResult? read = reads[i].IsCompletedSuccessfully ? await reads[i].ConfigureAwait(false) : null;
            lock (_gate)
            {
                Conclude(flight.Calls[i], read, failure);
            }
        }

        Release();
    }

    private async Task<ReadResult> FindResultAsync(ReadOnlyMemory<byte> command)
    {
        RequestFormat.TryReadCommand(RequestFormat.WithoutId(command.Span), out var position);
        return await Retries.SendAsync(
            (_channel, Query: RequestFormat.EncodeResultQuery(position)),
            RepeatedRequest.Read,
            static (request, limit) => request._channel.ReadAsync(request.Query, ReadConsistency.Linearizable, limit),
            CancellationToken.None).ConfigureAwait(false);
    }

    private static void Conclude(StreamCommand call, ReadResult? read, Exception failure)
    {
        if (call.IsEnded)
        {
            return;
        }

        var kind = (ResultKind?)read?.Answer.Span[0];
        if (read is null || kind is ResultKind.UnknownSession or ResultKind.Forgotten)
        {
            CommandQueue.Fail(call, failure);
        }
        else if (kind != ResultKind.NotApplied)
        {
            call.End(read.Value.Answer);
        }
        else if (read.Value.Applied.Term > call.Term)
        {
            // Behind an entry of a later term, no entry of this term is ever applied.
            call.MayBeApplied = false;
            call.End(new RaftException(
                RaftErrorCode.LeaderChanged,
                RequestOutcome.NotApplied,
                $"Term {call.Term} ended before the command was applied."));
        }
        else
        {
            CommandQueue.Fail(call, failure);
        }
    }
}
