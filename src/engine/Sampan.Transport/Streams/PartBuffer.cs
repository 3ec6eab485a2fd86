using System.Buffers;

namespace Sampan.Transport.Streams;

/// <summary>
/// Collects the parts of one message in pooled memory, so that only the complete message is allocated. The memory
/// quadruples when needed, so the cost of adding many small parts is linear. Used by one thread.
/// </summary>
internal sealed class PartBuffer
{
    private byte[] _bytes = [];

    /// <summary>The number of bytes.</summary>
    public int Count { get; private set; }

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

    /// <summary>Returns all bytes and clears the buffer.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        var whole = GC.AllocateUninitializedArray<byte>(Count);
        _bytes.AsSpan(0, Count).CopyTo(whole);
        ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, Count) = ([], 0);
        return whole;
    }
}
