using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Backups;

/// <summary>Keeps a store that lags, or is cut off from the others, from saving an old state as a backup.</summary>
internal sealed class CurrentState : IStateReader
{
    /// <summary>
    /// Waits until this store has applied all commands that have completed on any store. Throws a
    /// <see cref="RaftException"/> if no majority confirms that in time.
    /// </summary>
    public static async Task AwaitAsync(IRaftGroup group, RequestRetries retries, CancellationToken cancellation)
    {
        try
        {
            await retries.SendAsync(group, RepeatedRequest.Read, ReadAsync, cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure) when (failure.Code == RaftErrorCode.TimedOut)
        {
            throw new RaftException(
                failure.Code,
                RequestOutcome.NotApplied,
                $"This store cannot confirm that it has the latest commands of group {group.Id}: "
                + $"{failure.Message.TrimEnd('.')}. To save its own copy, which can be old, pass "
                + "ReadConsistency.Local, or --local in the CLI.",
                failure);
        }
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied)
    {
        // The caller needs only the moment of the read.
    }

    private static async ValueTask<bool> ReadAsync(IRaftGroup group, CancellationToken cancellation)
    {
        await group.ReadAsync(new CurrentState(), ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        return true;
    }
}
