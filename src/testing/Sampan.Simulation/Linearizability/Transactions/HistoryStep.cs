namespace Sampan.Linearizability.Transactions;

/// <summary>One step of a transaction on one key. Immutable.</summary>
internal sealed class HistoryStep
{
    private HistoryStep(TransactionAction action, string key, long? value, long[]? elements)
    {
        Action = action;
        Key = key;
        Value = value;
        Elements = elements;
    }

    /// <summary>The kind of the step.</summary>
    public TransactionAction Action { get; }

    /// <summary>The key.</summary>
    public string Key { get; }

    /// <summary>The element that was appended; null for a read.</summary>
    public long? Value { get; }

    /// <summary>The list that was read, first element first. Null for an append and for an unanswered read.</summary>
    public IReadOnlyList<long>? Elements { get; }

    internal ReadOnlySpan<long> ElementSpan => Elements as long[];

    /// <summary>Creates a read of a list with its elements; null in the input of a transaction.</summary>
    public static HistoryStep ReadList(string key, IEnumerable<long>? elements) =>
        new(TransactionAction.ReadList, key, null, elements?.ToArray());

    /// <summary>Creates an append to a list. The elements of a key are unique over the whole history.</summary>
    public static HistoryStep Append(string key, long element) =>
        new(TransactionAction.Append, key, element, null);

    /// <inheritdoc/>
    public override string ToString() => Action == TransactionAction.Append
        ? $"append {Key} {Value}"
        : $"r {Key} {(Elements is null ? "?" : $"[{string.Join(' ', Elements)}]")}";
}
