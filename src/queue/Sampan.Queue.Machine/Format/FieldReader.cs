using System.Buffers.Binary;

namespace Sampan.Queue.Machine.Format;

/// <summary>
/// Reads what <see cref="FieldWriter"/> has written. After a missing field, all fields are 0 or empty, so the caller
/// checks once, at the end.
/// </summary>
internal ref struct FieldReader
{
    private ReadOnlySpan<byte> _rest;

    /// <summary>Creates a reader of these bytes.</summary>
    public FieldReader(ReadOnlySpan<byte> bytes) => _rest = bytes;

    /// <summary>Whether a field was missing.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Whether more fields can be read.</summary>
    public readonly bool HasMore => !_rest.IsEmpty;

    /// <summary>Whether every field was there, and nothing follows.</summary>
    public readonly bool IsComplete => !IsDamaged && _rest.IsEmpty;

    /// <summary>Reads one byte.</summary>
    public byte Byte() => Bytes(1) is [var value] ? value : (byte)0;

    /// <summary>Reads whether a byte is not 0.</summary>
    public bool Flag() => Byte() != 0;

    /// <summary>Reads 4 bytes.</summary>
    public int Int32() => BinaryPrimitives.TryReadInt32LittleEndian(Bytes(4), out var value) ? value : 0;

    /// <summary>Reads 4 bytes.</summary>
    public uint UInt32() => BinaryPrimitives.TryReadUInt32LittleEndian(Bytes(4), out var value) ? value : 0;

    /// <summary>Reads 8 bytes.</summary>
    public long Int64() => BinaryPrimitives.TryReadInt64LittleEndian(Bytes(8), out var value) ? value : 0;

    /// <summary>Reads 8 bytes.</summary>
    public ulong UInt64() => BinaryPrimitives.TryReadUInt64LittleEndian(Bytes(8), out var value) ? value : 0;

    /// <summary>Reads 12 bytes.</summary>
    public PartitionId Partition() => new(Int64(), Int32());

    /// <summary>Reads the number of items of a list. Each item has at least one byte.</summary>
    public int Count()
    {
        var count = Int32();
        return count >= 0 && count <= _rest.Length ? count : Bytes(-1).Length;
    }

    /// <summary>Reads so many bytes.</summary>
    public ReadOnlySpan<byte> Bytes(int length)
    {
        if (length < 0 || length > _rest.Length)
        {
            IsDamaged = true;
            _rest = default;
            return default;
        }

        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }
}
