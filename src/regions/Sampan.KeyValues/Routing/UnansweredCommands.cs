using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Routing;

/// <summary>The commands that a client has sent to one region and no longer retries. Any thread.</summary>
/// <remarks>
/// A copy of such a command can still arrive. To settle it, the client sends a command without an effect at the same
/// position of the session. A region executes each position at most once, so after any answer the copy has either
/// taken effect or never will.
/// </remarks>
internal sealed class UnansweredCommands(IGroupChannel channel, RequestRetries retries, UnsettledWrites unsettled)
{
    // Otherwise they would fill the memory while the region is unavailable.
    private const int CommandsMax = 256;

    // Guards the commands.
    private readonly Lock _gate = new();
    private readonly List<UnsettledWrite> _commands = [];

    /// <summary>Adds a command. One without a position in a session was never sent.</summary>
    public void Add(ReadOnlyMemory<byte> command)
    {
        if (RequestFormat.TryReadCommand(command.Span, out var position) && position.Session != 0
            && unsettled.Add(RegionFormat.OperationsOf(command) ?? [], () => ReplaceAsync(position)) is { } write)
        {
            lock (_gate)
            {
                _commands.Add(write);
            }
        }
    }

    /// <summary>Settles all commands if there are too many. The caller awaits this before it sends another.</summary>
    public Task MakeRoomAsync(CancellationToken cancellation)
    {
        List<UnsettledWrite> all;
        lock (_gate)
        {
            if (_commands.Count >= CommandsMax)
            {
                _commands.RemoveAll(static command => command.IsSettled);
            }

            if (_commands.Count < CommandsMax)
            {
                return Task.CompletedTask;
            }

            all = [.. _commands];
        }

        return UnsettledWrite.SettleAllAsync(all, cancellation);
    }

    private async Task ReplaceAsync(SessionPosition position)
    {
        // No write has this ID, and the step needs no permission.
        var nothing = TransactionStep.CommandOf(new TransactionStep(TransactionStepKind.Forget, id: 0).Encode().Span);
        RequestFormat.Place(nothing, position);
        try
        {
            await retries.SendAsync(
                (Channel: channel, Command: nothing),
                RepeatedRequest.Recognized,
                static (request, limit) => request.Channel.ProposeAsync(request.Command, term: null, limit),
                CancellationToken.None).ConfigureAwait(false);
        }
        catch (RaftException failure) when (failure is { Code: RaftErrorCode.UnknownGroup, IsFinal: true })
        {
            // The region was lost, and its sessions with it.
        }
    }
}
