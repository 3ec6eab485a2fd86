using System.Numerics;

namespace Sampan.Queue.Records;

/// <summary>The output of a decompression. It has a limit, because a small batch can expand to gigabytes.</summary>
internal sealed class ExpandedBytes
{
    /// <summary>The limit. More bytes cause an <see cref="InvalidDataException"/>.</summary>
    public const int SizeBytesMax = 16 << 20;

    /// <summary>The text of the error for input that cannot be decompressed.</summary>
    public const string Damage = "the compressed messages of the batch are damaged";

    private byte[] _bytes = [];
    private int _length;

    /// <summary>The bytes so far.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, _length);

    /// <summary>Appends these bytes.</summary>
    public void Append(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Extend(bytes.Length));

    /// <summary>Appends a copy of the bytes that begin this far before the end. The two ranges can overlap.</summary>
    public void Repeat(long distance, long length)
    {
        if (distance < 1 || distance > _length)
        {
            throw new InvalidDataException(Damage);
        }

        var from = _length - (int)distance;
        var added = Extend(length);
        for (var i = 0; i < added.Length; i++)
        {
            added[i] = _bytes[from + i];
        }
    }

    private Span<byte> Extend(long length)
    {
        if (length > SizeBytesMax - _length)
        {
            throw new InvalidDataException("the messages of the batch have more than 16 MiB without compression");
        }

        var start = _length;
        _length += (int)length;
        if (_length > _bytes.Length)
        {
            Array.Resize(ref _bytes, (int)BitOperations.RoundUpToPowerOf2((uint)_length));
        }

        return _bytes.AsSpan(start, (int)length);
    }
}
