using Sampan.MultiRaft.Abstractions;
using Sampan.Watches;

namespace Sampan.Sessions;

/// <summary>
/// Carries requests to a group: directly in the process of a store, by gRPC from elsewhere. Failures are
/// <see cref="RaftException"/>s. Any thread.
/// </summary>
internal interface IGroupChannel
{
    /// <summary>What the channel reads from the context in which it is called.</summary>
    CallerContext Context => CallerContext.Unused;

    /// <summary>Proposes a run once, and returns when it has its results.</summary>
    ValueTask ProposeAsync(CommandRun run) => new(SingleCommands.ProposeAsync(this, run));

    /// <summary>
    /// Proposes a command once and returns its result. If there is a term, the command is refused unless it is
    /// appended in this term.
    /// </summary>
    ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation);

    /// <summary>Sends a query once.</summary>
    ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation);

    /// <summary>Sends the poll of a watch once.</summary>
    ValueTask<PollAnswer> PollAsync(WatchPoll poll, CancellationToken cancellation) =>
        throw new RaftException(RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, "The group has no watches.");
}
