namespace Sampan.Messaging;

/// <summary>Decides which handlers of a consumer group get a message.</summary>
internal static class HandlerChoice
{
    /// <summary>Returns the handlers that are called, of those whose type matches the message.</summary>
    /// <param name="matching">The handlers, beginning with that of the most derived type.</param>
    /// <param name="callsAll">Whether the defaults call every handler, also those that are not transactional.</param>
    public static List<IHandlerCall> Select(IReadOnlyList<IHandlerCall> matching, bool callsAll)
    {
        var firstPlain = matching.FirstOrDefault(one => one.Transaction is null);
        return [.. matching.Where(one => callsAll || one.Transaction is not null || one == firstPlain)];
    }

    /// <summary>
    /// Returns the transaction that the transactional handlers of a message share; null if there are none. Separate
    /// transactions would need separate records in the inbox, which a renamed or added handler would not find.
    /// </summary>
    public static HandlerTransaction? TransactionOf(IReadOnlyList<IHandlerCall> handlers)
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
