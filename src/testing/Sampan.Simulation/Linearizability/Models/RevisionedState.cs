namespace Sampan.Linearizability.Models;

/// <summary>
/// The state of one key of a store with revisions. The revision of an unanswered change is first known only as a range.
/// Later answers narrow the range.
/// </summary>
internal readonly record struct RevisionedState
{
    /// <summary>The value; null if the key does not exist.</summary>
    public string? Value { get; init; }

    /// <summary>The lowest possible mod revision; 0 if the key does not exist.</summary>
    public long ModRevisionMin { get; init; }

    /// <summary>The highest possible mod revision; equal to the lowest one if the revision is known.</summary>
    public long ModRevisionMax { get; init; }

    /// <summary>The lowest possible revision of the store.</summary>
    public long StoreRevisionMin { get; init; }

    /// <inheritdoc/>
    public override string ToString()
    {
        var mod = ModRevisionMin == ModRevisionMax ? $"{ModRevisionMin}" : $"{ModRevisionMin} or later";
        var key = Value is null ? "no key" : $"{Value} of {mod}";
        return $"{key}, store at {StoreRevisionMin}";
    }
}
