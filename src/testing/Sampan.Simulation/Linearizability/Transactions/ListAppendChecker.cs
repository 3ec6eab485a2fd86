namespace Sampan.Linearizability.Transactions;

/// <summary>
/// Checks transactions that append unique elements to lists and read whole lists (Kingsbury and Alvaro, "Elle:
/// Inferring Isolation Anomalies from Experimental Observations", VLDB 2020). A read shows the order of all versions of
/// the list so far. This defines the dependencies between transactions, and certain cycles of them are violations (Adya
/// 1999). Every reported anomaly is proven. Only what was read can be checked, so a workload should change its keys
/// regularly and read often.
/// <para>
/// Time and memory are linear in the sizes of the transactions and of their reads, plus the limited search for short
/// cycles. Synchronous, deterministic, on the caller's thread.
/// </para>
/// </summary>
internal static class ListAppendChecker
{
    /// <summary>
    /// Checks a history whose steps are <see cref="TransactionAction.Append"/> and
    /// <see cref="TransactionAction.ReadList"/>. An unanswered transaction counts as committed if any of its elements
    /// was read.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// An element was appended twice to the same key, so it does not identify its transaction.
    /// </exception>
    public static TransactionReport Check(
        History<Transaction, Transaction> history,
        TransactionCheckOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(history);
        options ??= new TransactionCheckOptions();
        options.Validate();
        var analysis = new ListAppendAnalysis(history, options);
        return analysis.Report();
    }
}
