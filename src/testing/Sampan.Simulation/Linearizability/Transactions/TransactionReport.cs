namespace Sampan.Linearizability.Transactions;

/// <summary>The result of a check of transactions.</summary>
internal sealed class TransactionReport
{
    internal TransactionReport(AnomalyList anomalies, bool isComplete, bool areCyclesExact)
    {
        Anomalies = anomalies.Described;
        AnomalyCount = anomalies.Count;
        Forbidden = anomalies.Forbidden;
        IsComplete = isComplete;
        AreCyclesExact = areCyclesExact;
    }

    /// <summary>The anomalies, up to the limit in the options: first those of single reads, then cycles.</summary>
    public IReadOnlyList<Anomaly> Anomalies { get; }

    /// <summary>
    /// The number of anomalies. Each strongly connected component counts once, with the kind that the weakest level
    /// forbids.
    /// </summary>
    public int AnomalyCount { get; }

    /// <summary>Whether all dependencies were included.</summary>
    public bool IsComplete { get; }

    /// <summary>Whether the kind of every cycle is exact; false if <c>CycleStepsMax</c> was reached.</summary>
    public bool AreCyclesExact { get; }

    private IReadOnlySet<ConsistencyLevel> Forbidden { get; }

    /// <summary>
    /// Whether the level allows the history. <see cref="ConsistencyResult.Holds"/> means that nothing in the history
    /// contradicts the level. Violations that no transaction read stay invisible.
    /// </summary>
    public ConsistencyResult OutcomeAt(ConsistencyLevel level)
    {
        if (Forbidden.Any(forbidden => forbidden <= level))
        {
            return ConsistencyResult.Violated;
        }

        var mayBeMisnamed = !AreCyclesExact && Forbidden.Count > 0;
        return IsComplete && !mayBeMisnamed ? ConsistencyResult.Holds : ConsistencyResult.Unknown;
    }
}
