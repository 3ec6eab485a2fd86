using System.Numerics;

namespace Sampan.Queue.Records;

/// <summary>The output of a decompression. It has a limit, because a small batch can expand to gigabytes.</summary>
internal sealed class ExpandedBytes(int limitBytes)
{
    /// <summary>The limit for a batch that every topic can have.</summary>
    public const int SizeBytesMax = 16 << 20;

    private byte[] _bytes = [];
    private int _length;

    /// <summary>The limit. More bytes cause an <see cref="InvalidDataException"/>.</summary>
    public int LimitBytes => limitBytes;

    /// <summary>The bytes so far.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, _length);

    /// <summary>Returns the exception for more bytes than the limit.</summary>
    public InvalidDataException TooLarge() =>
        new($"the messages of the batch have more than {LimitBytes >> 20} MiB without compression");

    /// <summary>Adds so many bytes, which the caller must fill.</summary>
    public Span<byte> Extend(long length)
    {
        if (length > LimitBytes - _length)
        {
            throw TooLarge();
        }

        var start = _length;
        _length += (int)length;
        if (_length > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Min(LimitBytes, (int)BitOperations.RoundUpToPowerOf2((uint)_length)));
        }

        return _bytes.AsSpan(start, (int)length);
    }
}
