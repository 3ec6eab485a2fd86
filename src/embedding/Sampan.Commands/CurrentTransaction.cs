using Sampan.Ambient;

namespace Sampan;

/// <summary>
/// The transaction in which the calling code runs: that of transactional code, or that of
/// <c>KeyValueStore.TransactAsync</c>. Each write of Sampan joins it, or throws an
/// <see cref="InvalidOperationException"/>. Any thread.
/// </summary>
public static class CurrentTransaction
{
    // Stores, locks and senders share no container, so nothing else could tell all of them about the transaction.
    private static readonly AsyncLocal<RunningTransaction?> _running = new();

    /// <summary>The transaction; null if there is none. It can have ended, if the code has outlived it.</summary>
    internal static RunningTransaction? Value => _running.Value;

    /// <summary>
    /// Makes the calling code, and the tasks that it starts, act outside of the transaction until the result is
    /// disposed. Their writes take effect at once, stay after a rollback, and are repeated in each attempt.
    /// </summary>
    /// <example>
    /// <code>
    /// using (CurrentTransaction.Suppress())
    /// {
    ///     await store.AddAsync("statistics/attempts", 1);
    /// }
    /// </code>
    /// </example>
    public static IDisposable Suppress()
    {
        var suppression = new Suppression(Value);
        Enter(transaction: null);
        return suppression;
    }

    /// <summary>Sets the transaction until the calling asynchronous method returns.</summary>
    internal static void Enter(RunningTransaction? transaction) => _running.Value = transaction;

    /// <summary>
    /// Returns the transaction that a write must join; null if there is none. Code that has outlived a transaction
    /// waits for its outcome, and gets an exception unless it has committed.
    /// </summary>
    internal static async ValueTask<RunningTransaction?> FindOpenAsync()
    {
        var transaction = Value;
        while (transaction is { IsOpen: false })
        {
            await transaction.RequireCommitAsync().ConfigureAwait(false);
            transaction = transaction.Outer;
        }

        return transaction;
    }

    /// <summary>Adds a write to the transaction. Returns false if there is none, so the caller acts alone.</summary>
    /// <param name="tryAdd">Adds the write. It returns false if the transaction has just closed.</param>
    internal static async ValueTask<bool> TryJoinAsync(Func<RunningTransaction, ValueTask<bool>> tryAdd)
    {
        while (await FindOpenAsync().ConfigureAwait(false) is { } transaction)
        {
            if (await tryAdd(transaction).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Throws if the calling code runs in a transaction, or has outlived one that has not committed.</summary>
    /// <param name="problem">Says which call cannot join a transaction, and what to do instead.</param>
    internal static async ValueTask RequireNoneAsync(string problem)
    {
        if (await FindOpenAsync().ConfigureAwait(false) is not null)
        {
            throw Refuse(problem);
        }
    }

    /// <summary>Returns the error for a call that cannot join the transaction.</summary>
    internal static InvalidOperationException Refuse(string problem) => new(
        $"{problem} To act outside of the transaction on purpose, wrap the call in "
        + "using (CurrentTransaction.Suppress()).");

    private sealed class Suppression(RunningTransaction? suppressed) : IDisposable
    {
        public void Dispose() => Enter(suppressed);
    }
}
