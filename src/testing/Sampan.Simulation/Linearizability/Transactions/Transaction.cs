namespace Sampan.Linearizability.Transactions;

/// <summary>
/// The steps of a transaction, in order. In a history of transactions, the input contains the requested steps, with
/// reads without values. The output contains the same steps with the values that were read.
/// </summary>
internal sealed class Transaction
{
    /// <summary>Creates a transaction with these steps.</summary>
    public Transaction(params IEnumerable<HistoryStep> steps) => Steps = [.. steps];

    /// <summary>The steps.</summary>
    public IReadOnlyList<HistoryStep> Steps { get; }

    /// <inheritdoc/>
    public override string ToString() => $"[{string.Join(", ", Steps)}]";
}
