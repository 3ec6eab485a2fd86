namespace Sampan.Transactional;

/// <summary>One attempt of transactional code, as senders and sagas see it. Any thread.</summary>
internal abstract class RunningTransaction
{
    private readonly TaskCompletionSource _closed = new();
    private readonly TaskCompletionSource<bool> _committed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether the code is still running, so that its calls belong to the transaction.</summary>
    public bool IsOpen => !_closed.Task.IsCompleted;

    /// <summary>Notes that the code has ended.</summary>
    public void Close() => _closed.TrySetResult();

    /// <summary>Notes the outcome. Only the first call counts.</summary>
    public void End(bool hasCommitted)
    {
        Close();
        _committed.TrySetResult(hasCommitted);
    }

    /// <summary>
    /// Adds the start or the signal of a saga. Returns false if the calling task has outlived the transaction, and the
    /// transaction has committed. The caller then acts without it.
    /// </summary>
    public abstract Task<bool> TryAddAsync(SagaOrder order);

    /// <summary>Waits for the outcome, and throws unless the transaction has committed.</summary>
    public async Task RequireCommitAsync()
    {
        if (!await _committed.Task.ConfigureAwait(false))
        {
            throw new InvalidOperationException(
                "This task began inside a transaction that has not committed, so it must have no effect. Await the "
                + "task in the transaction, or start it outside.");
        }
    }
}
