using System.Buffers;

namespace Sampan.Transport.Streams;

/// <summary>
/// Collects the parts of one message in pooled memory. The memory quadruples when needed, so the cost of adding many
/// small parts is linear. Used by one thread.
/// </summary>
internal sealed class PartBuffer
{
    private byte[] _bytes = [];

    /// <summary>The number of bytes.</summary>
    public int Count { get; private set; }

    /// <summary>All bytes, which are valid until the next change.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes.AsMemory(0, Count);

    /// <summary>Adds a part.</summary>
    public void Add(ReadOnlySpan<byte> part)
    {
        if (_bytes.Length - Count < part.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent((int)Math.Min((Count + (long)part.Length) * 4, Array.MaxLength));
            _bytes.AsSpan(0, Count).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }

        part.CopyTo(_bytes.AsSpan(Count));
        Count += part.Length;
    }

    /// <summary>Clears the buffer.</summary>
    public void Clear()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, Count) = ([], 0);
    }
}
