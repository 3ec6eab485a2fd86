namespace Sampan.Linearizability.Reports;

/// <summary>Limits of a timeline.</summary>
internal sealed record TimelineOptions
{
    /// <summary>The title of the page.</summary>
    public string Title { get; init; } = "History";

    /// <summary>
    /// The maximum number of operations to draw and to list: those around the operation that could not be placed, or
    /// the first ones.
    /// </summary>
    public int OperationsMax { get; init; } = 400;

    /// <summary>Throws <see cref="ArgumentOutOfRangeException"/> if a limit is not positive.</summary>
    public void Validate() => Bound.RequirePositive(OperationsMax, nameof(OperationsMax));
}
