namespace Sampan.Regions.Backups;

/// <summary>A record of a backup whose bytes are produced later.</summary>
/// <param name="Kind">What it contains.</param>
/// <param name="Measure">Returns its size. This can take long.</param>
/// <param name="Read">Returns its bytes in pieces, after it was measured.</param>
/// <param name="View">Is disposed after the backup.</param>
internal sealed record FrozenPart(
    ArchiveRecordKind Kind, Func<long> Measure, Func<IEnumerable<ReadOnlyMemory<byte>>> Read, IDisposable? View = null)
{
    /// <summary>Returns a record that is complete in memory.</summary>
    public static FrozenPart Of(ArchiveRecordKind kind, byte[] bytes) => new(kind, () => bytes.Length, () => [bytes]);
}
