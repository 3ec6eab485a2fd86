using System.Globalization;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Ranges;
using Sampan.Regions.Protocol;

namespace Sampan.Transactions;

/// <summary>Runs the function of one transaction until its reads are still current when it commits.</summary>
internal sealed class TransactionRun(
    KeyValueStore store, WriteCoordinator coordinator, TimeSpan timeLimit, CancellationToken cancellation)
{
    // The delays grow until the callers of a busy key rarely meet.
    private static readonly TimeSpan _firstDelay = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan _longestDelay = TimeSpan.FromMilliseconds(256);

    private ReadOnlyMemory<byte> _contended;
    private bool _isRangeContended;
    private int _conflicts;

    /// <summary>Returns the result of the run that has committed, or throws its exception.</summary>
    public async Task<TResult> RunAsync<TResult>(Func<KeyTransaction, Task<TResult>> function)
    {
        using var limit = new CancellationTokenSource(timeLimit, coordinator.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            while (true)
            {
                ended.Token.ThrowIfCancellationRequested();
                if (await TryRunAsync(function, ended.Token).ConfigureAwait(false) is { } run)
                {
                    return await run.ConfigureAwait(false);
                }

                var longest = Backoff.Delay(_firstDelay, _longestDelay, attempt: _conflicts++);
                await Task.Delay(coordinator.DrawDelay(longest), coordinator.Time, ended.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException canceled)
            when (limit.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new RaftException(RaftErrorCode.TimedOut, RequestOutcome.NotApplied, Explain(), canceled);
        }
    }

    private static async Task<TResult> CallAsync<TResult>(
        Func<KeyTransaction, Task<TResult>> function, KeyAttempt attempt)
    {
        CurrentTransaction.Enter(attempt);
        return await function(attempt.Keys).WaitAsync(attempt.Keys.Cancellation).ConfigureAwait(false);
    }

    // Returns the completed task of the function; null after a conflict.
    private async ValueTask<Task<TResult>?> TryRunAsync<TResult>(
        Func<KeyTransaction, Task<TResult>> function, CancellationToken ended)
    {
        var transaction = new KeyTransaction(store, ended);
        var attempt = new KeyAttempt(store, transaction);
        var hasCommitted = false;
        try
        {
            var run = CallAsync(function, attempt);
            await ((Task)run).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            attempt.Close();
            var (writes, reads) = transaction.End(hasWrites: run.IsCompletedSuccessfully);
            ended.ThrowIfCancellationRequested();
            var isDecided = run.Exception?.InnerException is RaftException
                || await TryCommitAsync(transaction.ListRanges(), writes, reads).ConfigureAwait(false);
            hasCommitted = isDecided && run.IsCompletedSuccessfully;
            return isDecided ? run : null;
        }
        finally
        {
            await attempt.EndAsync(hasCommitted).ConfigureAwait(false);
        }
    }

    // The time limit does not interrupt the write, whose outcome would then be unknown.
    private async Task<bool> TryCommitAsync(List<RangeCheck> ranges, WriteOperation[] writes, int reads)
    {
        if (ranges.Count > 0)
        {
            var commit = new RangeCommit(coordinator, ranges, cancellation);
            var outcome = await store.ExecuteAsync(commit, writes).ConfigureAwait(false);
            return HasCommitted(outcome, commit.Operations, ranges.Count + reads);
        }

        // A single read is consistent by itself.
        if ((writes, reads) is ([], _) or ([{ Kind: OperationKind.Check }], 1))
        {
            return true;
        }

        var result = await store.ExecuteAsync(writes, isOfLock: false, cancellation).ConfigureAwait(false);
        return HasCommitted(result, writes, reads);
    }

    // Returns false after a conflict, and throws if a condition of the function has failed.
    private bool HasCommitted(KeyWriteResult result, WriteOperation[] writes, int reads)
    {
        if (result.FailedCondition is not { } failed)
        {
            return true;
        }

        _contended = writes[failed].Key;
        _isRangeContended = writes[failed].ReadsRange;
        if (failed >= reads)
        {
            var key = KeyText.Of(_contended.Span);
            var reason = writes[failed].NeedsPresence && result.IsFailedKeyAbsent
                ? $"The key \"{key}\" does not exist."
                : $"The condition on \"{key}\" does not hold.";
            throw new KeyConditionException(reason) { Key = _contended };
        }

        return false;
    }

    private string Explain() => $"The transaction did not commit within {timeLimit}: " + (_conflicts == 0
        ? "its function did not return, or a key that it reads is unavailable."
        : string.Create(
            CultureInfo.InvariantCulture,
            $"other writes changed its keys {_conflicts} times, most recently {NameContended()}."));

    private string NameContended() =>
        $"{(_isRangeContended ? "in the range from " : string.Empty)}\"{KeyText.Of(_contended.Span)}\"";
}
