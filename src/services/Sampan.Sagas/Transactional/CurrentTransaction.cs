namespace Sampan.Transactional;

/// <summary>
/// The transaction in which the calling code runs. Senders and sagas are singletons, and other singletons can hold
/// them, so a scope cannot tell them about the transaction. Any thread.
/// </summary>
internal sealed class CurrentTransaction
{
    private readonly AsyncLocal<RunningTransaction?> _running = new();

    /// <summary>The transaction; null if there is none. It can have ended, if the code has outlived it.</summary>
    public RunningTransaction? Value => _running.Value;

    /// <summary>Sets the transaction until the calling asynchronous method returns.</summary>
    public void Enter(RunningTransaction? transaction) => _running.Value = transaction;

    /// <summary>
    /// Throws unless the calling code is outside of a transaction, or has outlived one that committed.
    /// </summary>
    /// <param name="problem">Says which call cannot join a transaction, and what to do instead.</param>
    public async Task RequireNoneAsync(string problem)
    {
        if (Value is not { } transaction)
        {
            return;
        }

        if (transaction.IsOpen)
        {
            throw new InvalidOperationException(problem);
        }

        await transaction.RequireCommitAsync().ConfigureAwait(false);
    }
}
