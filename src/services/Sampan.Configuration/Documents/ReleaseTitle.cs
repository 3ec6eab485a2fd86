namespace Sampan.Documents;

/// <summary>The members of a <see cref="StoredRelease"/> that lists show. Reading it skips the values.</summary>
internal sealed record ReleaseTitle
{
    /// <inheritdoc cref="StoredRelease.Author"/>
    public string? Author { get; init; }

    /// <inheritdoc cref="StoredRelease.Time"/>
    public DateTimeOffset Time { get; init; }

    /// <inheritdoc cref="StoredRelease.Note"/>
    public string? Note { get; init; }
}
