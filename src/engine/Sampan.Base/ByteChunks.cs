namespace Sampan.Base;

/// <summary>
/// Memory for many small byte sequences that live for different times: slices of 64 KiB chunks, which are
/// garbage-collected and never reused, because a use after return would corrupt data. A slice saves the header of an
/// array, and no array is so large that its collection is expensive. Used by one thread at a time.
/// </summary>
internal sealed class ByteChunks
{
    private const int ChunkBytes = 64 * 1024;

    private byte[] _chunk = [];
    private int _used;

    /// <summary>Returns a slice of this length. The caller must write all of it: its content is undefined.</summary>
    public Memory<byte> Take(int bytes)
    {
        if (bytes > ChunkBytes / 4)
        {
            return GC.AllocateUninitializedArray<byte>(bytes);
        }

        if (_used + bytes > _chunk.Length)
        {
            _chunk = GC.AllocateUninitializedArray<byte>(ChunkBytes);
            _used = 0;
        }

        var slice = _chunk.AsMemory(_used, bytes);
        _used += bytes;
        return slice;
    }

    /// <summary>Returns a copy.</summary>
    public ReadOnlyMemory<byte> Copy(ReadOnlySpan<byte> bytes)
    {
        var copy = Take(bytes.Length);
        bytes.CopyTo(copy.Span);
        return copy;
    }
}
