namespace Sampan;

/// <summary>The result of an <see cref="EtcdTransaction"/>.</summary>
public sealed class EtcdTransactionResult
{
    internal EtcdTransactionResult(bool isApplied, EtcdKeys found, int attempts) =>
        (IsApplied, Found, Attempts) = (isApplied, found, attempts);

    /// <summary>Whether the keys were changed. If not, another client had changed one of them before.</summary>
    public bool IsApplied { get; }

    /// <summary>
    /// Whether an attempt got no answer, and the retry found changed keys. Either that attempt or another client has
    /// changed them, so <see cref="IsApplied"/> only says whether the first written key has this transaction's value.
    /// </summary>
    public bool IsOutcomeUnknown { get; internal init; }

    /// <summary>The revision of the change, or the one at which it was refused.</summary>
    public long Revision => Found.Revision;

    /// <summary>The keys of a refused transaction as they are now; of an applied one, none.</summary>
    public EtcdKeys Found { get; }

    /// <summary>How many keys the last attempt has deleted.</summary>
    internal long Deleted { get; init; }

    /// <summary>How often the request was sent. A member can still execute an attempt that it did not answer.</summary>
    internal int Attempts { get; }
}
