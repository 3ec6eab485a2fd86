using Sampan.Composition;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Watches;

namespace Sampan.GroupAccess;

/// <summary>Answers a poll for a typed state. The position of its cursor is the applied index.</summary>
internal sealed class StatePoll<TState> : IStateReader
    where TState : class, new()
{
    private ulong _index;
    private Task _nextChange = Task.CompletedTask;

    /// <summary>Waits until the group has applied a command after the cursor, and returns the present cursor.</summary>
    public async ValueTask<PollAnswer> RunAsync(
        GroupId group, StoreHost host, WatchPoll poll, CancellationToken cancellation)
    {
        var cursor = await ReadAsync(group, host, cancellation).ConfigureAwait(false);
        if (cursor == poll.Cursor)
        {
            await host.Polls.WaitAsync(group, _nextChange, poll.Wait, cancellation).ConfigureAwait(false);
            cursor = await ReadAsync(group, host, cancellation).ConfigureAwait(false);
        }

        return new PollAnswer(cursor);
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied)
    {
        var commands = (machine as ITypedMachine<TState>)?.Inner ?? (CommandStateMachine<TState>)machine;
        _index = applied.Index;
        _nextChange = commands.NextChange;
    }

    // A local read does not wake a group that hibernates.
    private async ValueTask<WatchCursor> ReadAsync(GroupId group, StoreHost host, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(WatchPoll.WaitMax, host.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            await new LocalChannel(group, host).Group.ReadAsync(this, ReadConsistency.Local, ended.Token)
                .ConfigureAwait(false);
            return new WatchCursor(host.Polls.ProcessJournal, _index);
        }
        catch (OperationCanceledException cause) when (!cancellation.IsCancellationRequested)
        {
            throw new RaftException(
                RaftErrorCode.TimedOut,
                RequestOutcome.NotApplied,
                $"the state of group {group} on store {host.Self} does not answer",
                cause);
        }
    }
}
