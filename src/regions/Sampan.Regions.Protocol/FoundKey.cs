using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>What a request found at a key.</summary>
/// <param name="Key">The key, in the page of a scan; otherwise empty, because the caller knows it.</param>
/// <param name="Revision">
/// The revision of its last write; 0 if the key was absent, or if the operation did not need to read it.
/// </param>
/// <param name="Value">Its value, if the caller asked for it.</param>
/// <param name="Deleted">The number of keys that the deletion of a range removed, or that a query counted.</param>
internal readonly record struct FoundKey(
    ReadOnlyMemory<byte> Key, ulong Revision, ReadOnlyMemory<byte> Value, int Deleted = 0)
{
    /// <summary>When the key expires, or the first of the counted keys; 0 for never.</summary>
    public long ExpiresTicks { get; init; }

    /// <summary>Writes key (length, bytes), revision (8), value (length, bytes), deleted keys (4).</summary>
    public void WriteTo(ByteWriter writer)
    {
        writer.Bytes(Key.Span);
        writer.UInt64(Revision);
        writer.Bytes(Value.Span);
        writer.Int32(Deleted);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote.</summary>
    public static FoundKey ReadFrom(ref ByteReader reader) =>
        new(reader.Bytes(), reader.UInt64(), reader.Bytes(), reader.Int32());
}
