namespace Sampan.Linearizability.Transactions;

/// <summary>Limits of a check of transactions. It takes linear time, except for the search for short cycles.</summary>
internal sealed record TransactionCheckOptions
{
    /// <summary>The number of anomalies to describe. All are counted.</summary>
    public int AnomaliesMax { get; init; } = 100;

    /// <summary>
    /// The number of dependencies to store, about 24 bytes each. If there are more, a check that finds no violation is
    /// unknown.
    /// </summary>
    public int DependenciesMax { get; init; } = 50_000_000;

    /// <summary>
    /// The number of dependencies to follow in the search for the shortest cycle of the exact kind. Above this limit,
    /// cycles are still found, but they may be longer than necessary and reported as a kind that only stronger levels
    /// forbid.
    /// </summary>
    public long CycleStepsMax { get; init; } = 200_000_000;

    /// <summary>Throws <see cref="ArgumentOutOfRangeException"/> if a limit is not positive.</summary>
    public void Validate()
    {
        Bound.RequirePositive(AnomaliesMax, nameof(AnomaliesMax));
        Bound.RequirePositive(DependenciesMax, nameof(DependenciesMax));
        Bound.RequirePositive(CycleStepsMax, nameof(CycleStepsMax));
    }
}
