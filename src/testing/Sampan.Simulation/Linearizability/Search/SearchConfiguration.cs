namespace Sampan.Linearizability.Search;

/// <summary>
/// The state of a search: the placed operations, described by the operations that are missing, and the model's state.
/// The hash covers the answered operations and the state, but not the unanswered ones. So configurations that may cover
/// each other have the same hash.
/// </summary>
internal readonly ref struct SearchConfiguration
{
    public required ulong Hash { get; init; }

    public required int State { get; init; }

    /// <summary>The first return event of an operation that is not placed.</summary>
    public required int OpenReturn { get; init; }

    /// <summary>
    /// Answered operations that were invoked before that return and are not placed, in ascending order.
    /// </summary>
    public required ReadOnlySpan<int> Missing { get; init; }

    /// <summary>
    /// For each class of unanswered operations with placed ones, the class and how many are placed, ascending by class.
    /// </summary>
    public required ReadOnlySpan<int> Unanswered { get; init; }
}
