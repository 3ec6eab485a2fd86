using System.Runtime.CompilerServices;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Sessions;

/// <summary>
/// Sends the commands of one process run to a group. A command whose answer was lost is sent again, and the group
/// applies it once. Any thread.
/// </summary>
internal sealed class CommandSender
{
    private readonly IGroupChannel _channel;
    private readonly RequestRetries _retries;
    private readonly ulong _openMax;

    // Guards the current session.
    private readonly Lock _gate = new();
    private Task<OpenSession>? _session;

    /// <summary>A sender without a session.</summary>
    public CommandSender(IGroupChannel channel, RequestRetries retries)
        : this(channel, retries, ulong.MaxValue)
    {
    }

    /// <summary>A sender for a group that keeps a limited number of results in each session.</summary>
    public CommandSender(IGroupChannel channel, RequestRetries retries, ulong openMax)
    {
        _channel = channel;
        _retries = retries;
        _openMax = openMax;
    }

    /// <summary>
    /// Sends an encoded command and returns its encoded result. If there is a term, it is refused as not applied
    /// unless it is appended in this term.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ReadOnlyMemory<byte>> SendAsync(
        Memory<byte> command, ulong? term, CancellationToken cancellation)
    {
        // Each round uses another session, and begins only if the earlier rounds certainly had no effect.
        for (var begin = _retries.Time.GetTimestamp(); ; RequireTime(begin))
        {
            var opening = Current();
            var session = opening.IsCompletedSuccessfully
                ? await opening.ConfigureAwait(false)
                : await OpenAsync(opening, cancellation).ConfigureAwait(false);
            if (!session.TryBegin(_openMax, out var position))
            {
                // Commands of the full session continue in it.
                Forget(opening);
                continue;
            }

            RequestFormat.Place(command, position);
            var attempts = _retries.Begin(
                term is null ? RepeatedRequest.Recognized : RepeatedRequest.InTerm, cancellation);
            try
            {
                while (true)
                {
                    try
                    {
                        return Check(await _channel.ProposeAsync(command, term, attempts.Token).ConfigureAwait(false));
                    }
                    catch (Exception failure) when (Attempts.Judges(failure))
                    {
                        attempts = await attempts.RetryAsync(failure).ConfigureAwait(false);
                    }
                }
            }
            catch (RaftException exception) when (term is { } only && exception.Outcome == RequestOutcome.Unknown)
            {
                return await FindResultAsync(position, only, exception, cancellation).ConfigureAwait(false);
            }
            catch (RaftException exception)
                when (exception is { Code: RaftErrorCode.SessionEnded, Outcome: RequestOutcome.NotApplied })
            {
                Forget(opening);
            }
            finally
            {
                attempts.End();
                session.End(position.Sequence);
            }
        }
    }

    private void RequireTime(long begin)
    {
        if (_retries.Time.GetElapsedTime(begin) >= _retries.RequestTimeout)
        {
            throw new RaftException(
                RaftErrorCode.TimedOut,
                RequestOutcome.NotApplied,
                $"no success within {_retries.RequestTimeout}: the sessions of this caller have expired or were full");
        }
    }

    // A command cannot be sent again after its term, but the group knows whether it was applied.
    private async ValueTask<ReadOnlyMemory<byte>> FindResultAsync(
        SessionPosition position, ulong term, RaftException failure, CancellationToken cancellation)
    {
        var read = await _retries.SendAsync(
            (_channel, Query: RequestFormat.EncodeResultQuery(position)),
            RepeatedRequest.Read,
            static (request, limit) =>
                request._channel.ReadAsync(request.Query, ReadConsistency.Linearizable, limit),
            cancellation).ConfigureAwait(false);
        var kind = (ResultKind)read.Answer.Span[0];
        if (kind is ResultKind.Value or ResultKind.Refused or ResultKind.Unreadable)
        {
            return read.Answer;
        }

        // Behind an entry of a later term, no entry of this term is ever applied.
        throw kind == ResultKind.NotApplied && read.Applied.Term > term
            ? new RaftException(
                RaftErrorCode.LeaderChanged,
                RequestOutcome.NotApplied,
                $"Term {term} ended before the command was applied.")
            : failure;
    }

    private static ReadOnlyMemory<byte> Check(ReadOnlyMemory<byte> result) =>
        (ResultKind)result.Span[0] is not (ResultKind.UnknownSession or ResultKind.Forgotten)
            ? result
            : throw new RaftException(
                RaftErrorCode.SessionEnded,
                RequestOutcome.NotApplied,
                "The session of this caller has expired, so the group cannot tell whether an earlier attempt was "
                + "applied.");

    private Task<OpenSession> Current()
    {
        TaskCompletionSource<OpenSession> opened;
        lock (_gate)
        {
            if (_session is { } session)
            {
                return session;
            }

            opened = new();
            _session = opened.Task;
        }

        // Not under the lock, because this sends a request.
        _ = OpenAsync(opened);
        return opened.Task;
    }

    private void Forget(Task<OpenSession> ended)
    {
        lock (_gate)
        {
            _session = _session == ended ? null : _session;
        }
    }

    // All callers share one opening, so the cancellation of one of them does not end it.
    private async Task<OpenSession> OpenAsync(Task<OpenSession> opening, CancellationToken cancellation)
    {
        try
        {
            // With a task of its own, each caller continues on this thread and in its order, as the simulator needs.
            await Task.WhenAny([opening]).WaitAsync(cancellation).ConfigureAwait(false);
            return await opening.ConfigureAwait(false);
        }
        finally
        {
            // An interceptor of the program may throw any exception. The next command then opens another session.
            if (opening.IsFaulted || opening.IsCanceled)
            {
                Forget(opening);
            }
        }
    }

    private async Task OpenAsync(TaskCompletionSource<OpenSession> opened)
    {
        Task opening = OpenAsync();
        await opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        opened.SetFromTask((Task<OpenSession>)opening);
    }

    private async Task<OpenSession> OpenAsync()
    {
        // If the answer to the first attempt is lost, its session ends without a command.
        var result = await _retries.SendAsync(
            (_channel, Command: RequestFormat.EncodeOpen()),
            RepeatedRequest.Recognized,
            static (request, limit) => request._channel.ProposeAsync(request.Command, term: null, limit),
            CancellationToken.None).ConfigureAwait(false);

        // The ID is a log index, which a caller from before a restore or a recovery can have too. Numbers begin at the
        // time, so the two callers never share one: the earlier caller gets Forgotten, and opens another session.
        return new OpenSession(RequestFormat.ReadOpened(result.Span), 1 + (ulong)_retries.Time.GetUtcNow().UtcTicks);
    }
}
