namespace Sampan.Linearizability.Transactions;

/// <summary>
/// A version of a list that a transaction read: the first elements of an array, without the transaction's own appends.
/// </summary>
internal readonly record struct ListRead(int Transaction, HistoryStep Step, int Length)
{
    public ReadOnlySpan<long> Elements => Step.ElementSpan[..Length];
}
