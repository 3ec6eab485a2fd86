using System.Runtime.CompilerServices;
using Sampan.Ambient;
using Sampan.Base;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Watches;

namespace Sampan.Streams;

/// <summary>Sends the typed commands of an application through a stream, and its queries. Any thread.</summary>
internal sealed class StreamClient<TState>(CommandSet<TState> commands, CommandStream stream)
    where TState : class, new()
{
    /// <summary>The stream.</summary>
    public CommandStream Stream => stream;

    /// <summary>
    /// Proposes a command and returns its result. The command has its place in the stream before this returns.
    /// </summary>
    public ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, CommandId? id, ulong? term, CancellationToken cancellation) =>
        CurrentTransaction.Value is null
            ? SendAsync(command, id, term, cancellation)
            : SendOutsideAsync(command, id, term, cancellation);

    private async ValueTask<TResult> SendOutsideAsync<TResult>(
        ICommand<TState, TResult> command, CommandId? id, ulong? term, CancellationToken cancellation)
    {
        await CurrentTransaction.RequireNoneAsync($"A command {RunningTransaction.CannotJoin}").ConfigureAwait(false);
        return await SendAsync(command, id, term, cancellation).ConfigureAwait(false);
    }

    private ValueTask<TResult> SendAsync<TResult>(
        ICommand<TState, TResult> command, CommandId? id, ulong? term, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<TResult>(cancellation);
        }

        Memory<byte> bytes;
        try
        {
            bytes = commands.Encode(command, refusesLoss: true);
            if (id is not null)
            {
                var hash = CommandHash.Of(TypeOf(command), RequestFormat.JsonOf(bytes));
                bytes = RequestFormat.AddId(bytes.Span, id, hash);
            }
        }
        catch (Exception thrown) when (UserCode.MayThrow(thrown))
        {
            return ValueTask.FromException<TResult>(thrown);
        }

        var outcome = AddAsync<TResult>(bytes, term, cancellation);
        return new(id is null ? outcome : CompareAgainAsync(outcome, (TypeOf(command), bytes, id), term, cancellation));
    }

    private StoredType TypeOf(IStateCommand<TState> command) => commands.Find(command.GetType(), "Command");

    private Task<TResult> AddAsync<TResult>(Memory<byte> bytes, ulong? term, CancellationToken cancellation)
    {
        var call = new TypedCommand<TResult>(bytes, term, commands.Requests);
        stream.Add(call, cancellation);
        return call.Outcome;
    }

    // The group can remember the same command under another hash.
    private async Task<TResult> CompareAgainAsync<TResult>(
        Task<TResult> first,
        (StoredType Type, ReadOnlyMemory<byte> Bytes, CommandId Id) sent,
        ulong? term,
        CancellationToken cancellation)
    {
        Queue<UInt128>? others = null;
        for (var attempt = first; ;)
        {
            try
            {
                return await attempt.ConfigureAwait(false);
            }
            catch (RaftException conflict) when (conflict.Code == RaftErrorCode.IdConflict && others?.Count != 0)
            {
                others ??= new(CommandHash.OthersOf(sent.Type, RequestFormat.JsonOf(sent.Bytes)));
                var next = RequestFormat.AddId(RequestFormat.WithoutId(sent.Bytes.Span), sent.Id, others.Dequeue());
                attempt = AddAsync<TResult>(next, term, cancellation);
            }
        }
    }

    /// <summary>Sends a query and returns its answer.</summary>
    public async ValueTask<TResult> ReadAsync<TResult>(
        IQuery<TState, TResult> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        var read = await SendAsync(commands.Encode(query, refusesLoss: true), consistency, cancellation)
            .ConfigureAwait(false);
        return ResultReader.Decode<TResult>(read.Answer, commands.Json);
    }

    /// <summary>Returns the answer to a query, and then each different one (docs/internals/regions.md).</summary>
    public async IAsyncEnumerable<TResult> WatchAsync<TResult>(
        IQuery<TState, TResult> query, PollSender polls, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var bytes = commands.Encode(query, refusesLoss: true);
        var poll = new WatchPoll(KeyRange.All, Cursor: default);
        ReadOnlyMemory<byte> last = default;
        while (true)
        {
            var cursor = (await polls.SendAsync(poll, cancellation).ConfigureAwait(false)).Cursor;
            if (cursor == poll.Cursor)
            {
                continue;
            }

            poll = poll with { Cursor = cursor };
            var read = await SendAsync(bytes, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
            if (!read.Answer.Span.SequenceEqual(last.Span))
            {
                last = read.Answer;
                yield return ResultReader.Decode<TResult>(read.Answer, commands.Json);
            }
        }
    }

    private ValueTask<ReadResult> SendAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
        stream.Retries.SendAsync(
            (Stream: stream, Query: query, Consistency: consistency),
            consistency == ReadConsistency.Local ? RepeatedRequest.LocalRead : RepeatedRequest.Read,
            static (request, limit) => request.Stream.ReadAsync(request.Query, request.Consistency, limit),
            cancellation);
}
