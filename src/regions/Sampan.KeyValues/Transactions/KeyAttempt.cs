using Sampan.Ambient;

namespace Sampan.Transactions;

/// <summary>One run of the function of <c>TransactAsync</c>, as the current transaction. Any thread.</summary>
internal sealed class KeyAttempt(KeyValueStore store, KeyTransaction keys) : RunningTransaction
{
    /// <summary>The store.</summary>
    public KeyValueStore Store => store;

    /// <summary>The transaction.</summary>
    public KeyTransaction Keys => keys;

    /// <summary>Whether the function is transactional code, and not one that the application has passed.</summary>
    public bool IsTransactionalCode { get; set; }

    /// <summary>Returns the innermost transaction of the calling code in a store; null if there is none.</summary>
    public static KeyAttempt? Find(KeyValueStore store)
    {
        for (var one = CurrentTransaction.Value; one is not null; one = one.Outer)
        {
            if (one is KeyAttempt attempt && attempt.Store == store)
            {
                return attempt;
            }
        }

        return null;
    }
}
