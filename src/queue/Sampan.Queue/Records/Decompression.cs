using System.Buffers.Binary;
using System.IO.Compression;
using System.Runtime.InteropServices;
using K4os.Compression.LZ4.Streams;
using Snappier;
using ZstdSharp;

namespace Sampan.Queue.Records;

/// <summary>Decompresses the messages of a batch.</summary>
internal static class Decompression
{
    private const int SnappyBlocksHeaderBytes = 16;

    // Java's client divides Snappy into blocks, after these bytes and two version numbers.
    private static ReadOnlySpan<byte> SnappyBlocksMagic => [0x82, 0x53, 0x4E, 0x41, 0x50, 0x50, 0x59, 0];

    /// <summary>Throws an <see cref="InvalidDataException"/> if the bytes are damaged or expand too much.</summary>
    /// <param name="compression">0 none, 1 gzip, 2 Snappy, 3 LZ4, 4 Zstandard.</param>
    /// <param name="bytes">What follows the header of the batch.</param>
    public static ReadOnlyMemory<byte> Expand(int compression, ReadOnlyMemory<byte> bytes) =>
        Expand(compression, bytes, LimitOf(bytes.Length));

    /// <summary>
    /// Returns the function for a topic with this limit. If it allows large batches, a small one may expand as far,
    /// because a compaction can have made it from a large one. No result exceeds the second limit.
    /// </summary>
    public static Machine.Records.Decompressor For(int? batchBytesMax, int expandedBytesMax = int.MaxValue) =>
        (compression, bytes) => Expand(
            compression, bytes, Math.Min(expandedBytesMax, LimitOf(Math.Max(batchBytesMax ?? 0, bytes.Length))));

    private static int LimitOf(int batchBytes) =>
        batchBytes > Machine.RecordBatch.SizeBytesMax ? Machine.RecordBatch.LargeBytesMax : ExpandedBytes.SizeBytesMax;

    private static ReadOnlyMemory<byte> Expand(int compression, ReadOnlyMemory<byte> bytes, int limitBytes)
    {
        if (compression == 0)
        {
            return bytes;
        }

        var output = new ExpandedBytes(limitBytes);
        try
        {
            if (compression == 2)
            {
                ExpandSnappy(bytes.Span, output);
            }
            else if (compression == 4)
            {
                return ExpandZstandard(bytes.Span, output);
            }
            else
            {
                ExpandStream(compression, bytes, output);
            }
        }
        catch (Exception failure) when (failure is not (InvalidDataException or OutOfMemoryException))
        {
            // The libraries report damage with many types, which they do not document.
            throw new InvalidDataException("the compressed messages of the batch are damaged", failure);
        }

        return output.Written;
    }

    private static void ExpandStream(int compression, ReadOnlyMemory<byte> bytes, ExpandedBytes output)
    {
        using var input = MemoryMarshal.TryGetArray(bytes, out var own) && own.Array is { } array
            ? new MemoryStream(array, own.Offset, own.Count, writable: false)
            : new MemoryStream(bytes.ToArray());
        using Stream stream = compression == 1
            ? new GZipStream(input, CompressionMode.Decompress)
            : LZ4Stream.Decode(input);
        Span<byte> part = stackalloc byte[8192];
        while (stream.Read(part) is > 0 and var length)
        {
            part[..length].CopyTo(output.Extend(length));
        }
    }

    // A stream would allocate the window that the frame announces, up to 128 MiB. One call uses its output as the
    // window. If the frame does not state its size, the library returns an upper bound.
    private static ReadOnlyMemory<byte> ExpandZstandard(ReadOnlySpan<byte> bytes, ExpandedBytes output)
    {
        var into = output.Extend((long)Math.Min(Decompressor.GetDecompressedSize(bytes), (ulong)output.LimitBytes));
        using var decompressor = new Decompressor();
        return decompressor.TryUnwrap(bytes, into, out var length)
            ? output.Written[..length]
            : throw output.TooLarge();
    }

    private static void ExpandSnappy(ReadOnlySpan<byte> rest, ExpandedBytes output)
    {
        if (!rest.StartsWith(SnappyBlocksMagic))
        {
            ExpandSnappyBlock(rest, output);
            return;
        }

        for (rest = rest[SnappyBlocksHeaderBytes..]; !rest.IsEmpty;)
        {
            var block = rest.Slice(4, BinaryPrimitives.ReadInt32BigEndian(rest));
            ExpandSnappyBlock(block, output);
            rest = rest[(4 + block.Length)..];
        }
    }

    // The library allocates the length that a block claims, so the limit is checked first.
    private static void ExpandSnappyBlock(ReadOnlySpan<byte> block, ExpandedBytes output)
    {
        var into = output.Extend(unchecked((uint)Snappy.GetUncompressedLength(block)));
        if (Snappy.Decompress(block, into) != into.Length)
        {
            throw new InvalidDataException("a block of Snappy is shorter than its header says");
        }
    }
}
