using System.Data;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>The database and the isolation level of a handler.</summary>
internal sealed record HandlerTransaction(ITransactionLoop Loop, IsolationLevel Isolation)
{
    /// <summary>
    /// Returns the transaction that the transactional handlers of a message share; null if there are none. Separate
    /// transactions would need separate records in the inbox, which a renamed or added handler would not find.
    /// </summary>
    public static HandlerTransaction? Of(IReadOnlyList<IHandlerCall> handlers)
    {
        if (handlers is not [var first, ..])
        {
            return null;
        }

        if (handlers.FirstOrDefault(one => one.Transaction != first.Transaction) is { } other)
        {
            throw new InvalidOperationException(
                $"{first.Handler.Name} and {other.Handler.Name} get the same message in one transaction, but state "
                + "different databases or isolation levels. Add .Group(\"NAME\") to one of them.");
        }

        return first.Transaction;
    }
}
