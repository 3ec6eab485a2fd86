using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Sessions;

/// <summary>Sends typed commands and queries to a group, and decodes the results. Any thread.</summary>
internal sealed class CommandClient<TState>
    where TState : class, new()
{
    private readonly CommandSet<TState> _commands;
    private readonly IGroupChannel _channel;
    private readonly RequestRetries _retries;
    private readonly CommandSender _sender;

    /// <summary>A client of one group.</summary>
    public CommandClient(
        CommandSet<TState> commands, IGroupChannel channel, TimeSpan requestTimeout, TimeProvider time)
    {
        _commands = commands;
        _channel = channel;
        _retries = new RequestRetries(requestTimeout, time);
        _sender = new CommandSender(channel, _retries);
    }

    /// <summary>What happens if the JSON of a command or query loses a part of it.</summary>
    public LossPolicy? Losses { get; init; }

    /// <summary>
    /// Proposes a command and returns its result; see <see cref="CommandSender.SendAsync"/>. Throws a
    /// <see cref="CommandException"/> if the command refuses itself.
    /// </summary>
    public async ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, ulong? term, CancellationToken cancellation)
    {
        var sent = _commands.Encode(command, Losses);
        return Decode<TResult>(await _sender.SendAsync(sent, term, cancellation).ConfigureAwait(false));
    }

    /// <summary>Sends a query and returns its answer.</summary>
    public async ValueTask<TResult> ReadAsync<TResult>(
        IQuery<TState, TResult> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        var sent = _commands.Encode(query, Losses);
        var read = await _retries.SendAsync(
            (_channel, Query: sent, Consistency: consistency),
            consistency == ReadConsistency.Local ? RepeatedRequest.LocalRead : RepeatedRequest.Read,
            static (request, limit) => request._channel.ReadAsync(request.Query, request.Consistency, limit),
            cancellation).ConfigureAwait(false);
        return Decode<TResult>(read.Answer);
    }

    private JsonTypeInfo<TResult> TypeOf<TResult>() =>
        (JsonTypeInfo<TResult>)_commands.Json.GetTypeInfo(typeof(TResult));

    private TResult Decode<TResult>(ReadOnlyMemory<byte> result)
    {
        var content = result.Span[1..];
        var kind = (ResultKind)result.Span[0];
        return kind switch
        {
            // It is null only if the command returned null.
            ResultKind.Value => JsonSerializer.Deserialize(content, TypeOf<TResult>())!,
            ResultKind.Refused => throw new CommandException(Encoding.UTF8.GetString(content)),
            ResultKind.Unreadable => throw new InvalidOperationException(
                $"The request succeeded, but {Encoding.UTF8.GetString(content)}."),
            _ => throw new RaftException(
                RaftErrorCode.SessionEnded,
                RequestOutcome.Unknown,
                $"The group has no result for the command ({kind})."),
        };
    }
}
