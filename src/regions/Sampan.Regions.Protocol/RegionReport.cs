using Sampan.Base;
using Sampan.Model;

namespace Sampan.Regions.Protocol;

/// <summary>How a region describes itself.</summary>
/// <param name="Range">Its range; null if it is empty.</param>
/// <param name="Version">Rises with each change of the range, and after each aborted move.</param>
/// <param name="Revision">Rises with each write.</param>
/// <param name="LastTarget">The target region of the latest move out of it; 0 if there was none.</param>
/// <param name="Move">The open move, whose chunk is not served.</param>
internal readonly record struct RegionReport(
    KeyRange? Range, ulong Version, ulong Revision, GroupId LastTarget, OpenMove? Move)
{
    /// <summary>
    /// Writes range, version (8), revision (8), last target (8), and 0; or 1 and the open move.
    /// </summary>
    public void WriteTo(ByteWriter writer)
    {
        writer.Range(Range);
        writer.UInt64(Version, Revision, LastTarget.Value);
        writer.Byte(Move is null ? (byte)0 : (byte)1);
        Move?.WriteTo(writer);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote.</summary>
    public static RegionReport ReadFrom(ref ByteReader reader) => new(
        reader.Range(),
        reader.UInt64(),
        reader.UInt64(),
        new GroupId(reader.UInt64()),
        reader.Byte() == 0 ? null : OpenMove.ReadFrom(ref reader));

    /// <summary>Whether the region serves a key.</summary>
    public bool Serves(ReadOnlySpan<byte> key) =>
        Range is { } range && range.Contains(key) && !(Move is { } move && move.Chunk.Contains(key));

    /// <summary>Whether the region serves all keys of a range that is not empty.</summary>
    public bool Serves(in KeyRange keys) =>
        Range is { } range && range.Includes(keys) && !(Move is { } move && move.Chunk.Overlaps(keys));
}
