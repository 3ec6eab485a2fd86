namespace Sampan.Linearizability.Models;

/// <summary>The answer of a store with revisions.</summary>
internal readonly record struct RevisionedOutput
{
    /// <summary>
    /// The store's revision in the response header: for a change, the revision that it created; otherwise, the newest
    /// one.
    /// </summary>
    public required long Revision { get; init; }

    /// <summary>The value that was read; null if the key did not exist.</summary>
    public string? Value { get; init; }

    /// <summary>The mod revision of the key that was read; 0 if it did not exist.</summary>
    public long ModRevision { get; init; }

    /// <summary>Whether a delete found the key, or a comparison succeeded; true for a put.</summary>
    public bool HasChanged { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        HasChanged ? $"changed at {Revision}" : $"{Value ?? "nil"} of {ModRevision} at {Revision}";
}
