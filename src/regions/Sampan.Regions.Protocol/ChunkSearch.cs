using Sampan.Base;
using Sampan.Placement.Rules;

namespace Sampan.Regions.Protocol;

/// <summary>
/// Describes the next chunk that should move to another region: some keys at one end of the range, of about 1 MiB or,
/// if a single one is larger, this one.
/// </summary>
internal readonly record struct ChunkSearch
{
    /// <summary>The size of a chunk.</summary>
    public const int ChunkBytes = 1 << 20;

    private const byte AtEnd = 1;
    private const byte Whole = 2;

    /// <summary>Whether the chunk is at the end of the range; otherwise it is at its start.</summary>
    public bool IsAtEnd { get; init; }

    /// <summary>A chunk at the end has no key before this one; empty if any is allowed.</summary>
    public ReadOnlyMemory<byte> FirstKey { get; init; }

    /// <summary>
    /// Whether the chunk may be the whole range. Otherwise a chunk of a small region has about half of its bytes.
    /// </summary>
    public bool MayEmptyRegion { get; init; }

    /// <summary>
    /// The number of first parts that keep keys together (<see cref="KeyGroups"/>). More than a chunk of such keys is
    /// divided nevertheless, but only while it moves.
    /// </summary>
    public int KeepTogether { get; init; }

    /// <summary>A lower limit than <see cref="ChunkBytes"/>, for stores with small entries; 0 for none.</summary>
    public int BytesMax { get; init; }

    /// <summary>The size of this chunk.</summary>
    public int Limit => BytesMax is > 0 and < ChunkBytes ? BytesMax : ChunkBytes;

    /// <summary>Writes flags (1), the first key (length, bytes), the number of parts (4) and the limit (4).</summary>
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)((IsAtEnd ? AtEnd : 0) + (MayEmptyRegion ? Whole : 0)));
        writer.Bytes(FirstKey.Span);
        writer.Int32(KeepTogether);
        writer.Int32(BytesMax);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote.</summary>
    public static ChunkSearch ReadFrom(ref ByteReader reader)
    {
        var flags = reader.Byte();
        return new ChunkSearch
        {
            IsAtEnd = (flags & AtEnd) != 0,
            MayEmptyRegion = (flags & Whole) != 0,
            FirstKey = reader.Bytes(),
            KeepTogether = reader.Int32(),
            BytesMax = reader.Int32(),
        };
    }
}
