using Sampan.Json;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Sessions;

/// <summary>
/// Sends typed commands and queries to one of Sampan's own groups, and decodes the results. Its callers are independent
/// parts of a store, so their commands have no order, and none waits for another. Any thread.
/// </summary>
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

    /// <summary>
    /// Proposes a command and returns its result; see <see cref="CommandSender.SendAsync"/>. Throws a
    /// <see cref="CommandException"/> if the command refuses itself.
    /// </summary>
    public async ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, ulong? term, CancellationToken cancellation)
    {
        var sent = _commands.Encode(command);
        var result = await _sender.SendAsync(sent, term, cancellation).ConfigureAwait(false);
        return ResultReader.Decode<TResult>(result, _commands.Json);
    }

    /// <summary>Sends a query and returns its answer.</summary>
    public async ValueTask<TResult> ReadAsync<TResult>(
        IQuery<TState, TResult> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        var sent = _commands.Encode(query);
        var read = await _retries.SendAsync(
            (_channel, Query: sent, Consistency: consistency),
            consistency == ReadConsistency.Local ? RepeatedRequest.LocalRead : RepeatedRequest.Read,
            static (request, limit) => request._channel.ReadAsync(request.Query, request.Consistency, limit),
            cancellation).ConfigureAwait(false);
        return ResultReader.Decode<TResult>(read.Answer, _commands.Json);
    }
}
