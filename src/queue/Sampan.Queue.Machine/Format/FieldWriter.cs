using System.Buffers.Binary;

namespace Sampan.Queue.Machine.Format;

/// <summary>Writes little-endian fields into memory whose size the caller has computed.</summary>
/// <remarks>Unlike <see cref="Base.ByteWriter"/>, it allocates nothing.</remarks>
internal ref struct FieldWriter
{
    private Span<byte> _rest;

    /// <summary>Creates a writer that begins at the start of <paramref name="into"/>.</summary>
    public FieldWriter(Span<byte> into) => _rest = into;

    /// <summary>Whether the memory is full.</summary>
    public readonly bool IsComplete => _rest.IsEmpty;

    /// <summary>Writes one byte.</summary>
    public void Byte(byte value) => Take(1)[0] = value;

    /// <summary>Writes 1 or 0.</summary>
    public void Flag(bool value) => Byte(value ? (byte)1 : (byte)0);

    /// <summary>Writes 4 bytes.</summary>
    public void Int32(int value) => BinaryPrimitives.WriteInt32LittleEndian(Take(4), value);

    /// <summary>Writes 4 bytes.</summary>
    public void UInt32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Take(4), value);

    /// <summary>Writes 8 bytes.</summary>
    public void Int64(long value) => BinaryPrimitives.WriteInt64LittleEndian(Take(8), value);

    /// <summary>Writes 8 bytes.</summary>
    public void UInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Take(8), value);

    /// <summary>Writes 12 bytes.</summary>
    public void Partition(PartitionId partition)
    {
        Int64(partition.Topic);
        Int32(partition.Number);
    }

    /// <summary>Writes these bytes without their length.</summary>
    public void Raw(scoped ReadOnlySpan<byte> value) => value.CopyTo(Take(value.Length));

    private Span<byte> Take(int length)
    {
        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }
}
