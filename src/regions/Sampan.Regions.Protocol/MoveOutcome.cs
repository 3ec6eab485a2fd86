using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>What the target region decided about a move. It keeps the latest outcome of each source region.</summary>
/// <param name="Move">The version of the source region when the move began.</param>
/// <param name="IsMoved">Whether the target region has the chunk; otherwise the move is aborted.</param>
/// <param name="Version">The version of the target region with the chunk; 0 if the move is aborted.</param>
internal readonly record struct MoveOutcome(ulong Move, bool IsMoved, ulong Version)
{
    /// <summary>Writes version of the move (8), moved (1), version of the target region (8).</summary>
    public void WriteTo(ByteWriter writer)
    {
        writer.UInt64(Move);
        writer.Byte(IsMoved ? (byte)1 : (byte)0);
        writer.UInt64(Version);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote.</summary>
    public static MoveOutcome ReadFrom(ref ByteReader reader) =>
        new(reader.UInt64(), reader.Byte() != 0, reader.UInt64());

    /// <summary>Reads an outcome from the start of these bytes.</summary>
    public static MoveOutcome ReadFrom(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return ReadFrom(ref reader);
    }
}
