using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>Ends a dispute of the replicas in favor of the one on this store.</summary>
internal static class StateChoice
{
    /// <summary>
    /// Returns when this replica has applied the choice. Throws a <see cref="RaftException"/> if it has no dispute, or
    /// if another state is chosen first.
    /// </summary>
    public static async Task RunAsync(GuardedGroup group, RequestRetries retries, CancellationToken cancellation)
    {
        if (!group.Trust.Now.Trust.IsDisputed)
        {
            throw Refuse(group);
        }

        // A choice that arrives twice finds no dispute the second time.
        await retries.SendAsync(group, RepeatedRequest.Recognized, ChooseAsync, cancellation).ConfigureAwait(false);
        if (group.Trust.Now.Trust.IsWrong)
        {
            throw Refuse(group);
        }
    }

    private static async ValueTask<bool> ChooseAsync(GuardedGroup group, CancellationToken limit)
    {
        var raft = group.Running ?? throw new RaftException(
            RaftErrorCode.Stopped, RequestOutcome.NotApplied, $"Group {group.Id} has stopped on this store.");
        var entry = RequestFormat.EncodeChoice(group.Rules.Store);

        // A leader with a dispute withholds the result, so only this replica can tell whether the entry has arrived.
        await GuardedGroup.TryProposeAsync(raft, entry, limit).ConfigureAwait(false);
        await group.WakeAsync(limit).ConfigureAwait(false);
        return !group.Trust.Now.Trust.IsDisputed ? true : throw new RaftException(
            RaftErrorCode.NoLeader, RequestOutcome.Unknown, $"Group {group.Id} has not applied the choice yet.");
    }

    private static RaftException Refuse(GuardedGroup group) => new(
        RaftErrorCode.InvalidRequest,
        RequestOutcome.NotApplied,
        group.Trust.Now is { Trust.IsWrong: true } wrong
            ? $"Store {group.Rules.Store} cannot keep its state of group {group.Id}. {wrong.Cause}"
            : $"Store {group.Rules.Store} has no dispute about the state of group {group.Id}, so nothing is chosen.");
}
