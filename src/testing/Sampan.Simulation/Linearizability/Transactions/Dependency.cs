namespace Sampan.Linearizability.Transactions;

/// <summary>An edge of a cycle: the first transaction must come before the second one.</summary>
internal readonly record struct Dependency
{
    /// <summary>The transaction that must come first.</summary>
    public required OperationId From { get; init; }

    /// <summary>The transaction that must come later.</summary>
    public required OperationId To { get; init; }

    /// <summary>The reason.</summary>
    public required DependencyKind Kind { get; init; }

    /// <summary>The key; null for process and real-time order.</summary>
    public string? Key { get; init; }

    /// <summary>The value that was written, read or missed.</summary>
    public long? Value { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Kind switch
    {
        DependencyKind.WriteWrite => $"{To} wrote {Value} of {Key} after a version of {From}",
        DependencyKind.WriteRead => $"{To} read {Value} of {Key}, which {From} wrote",
        DependencyKind.ReadWrite => $"{From} did not see {Value} of {Key}, which {To} wrote",
        DependencyKind.Process => $"one process ran {From} before {To}",
        _ => $"{From} returned before {To} was invoked",
    };
}
