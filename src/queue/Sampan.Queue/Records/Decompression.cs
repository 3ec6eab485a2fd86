using System.Buffers.Binary;
using System.IO.Compression;
using ZstdSharp;

namespace Sampan.Queue.Records;

/// <summary>
/// Decompresses the messages of a batch. Snappy and LZ4 only copy bytes, so they need no library. The checksums of LZ4
/// are skipped, because the batch has a CRC.
/// </summary>
internal static class Decompression
{
    private const int Lz4Magic = 0x184D2204;

    // Java's client divides Snappy into blocks, after these bytes and two version numbers.
    private static ReadOnlySpan<byte> SnappyBlocksMagic => [0x82, 0x53, 0x4E, 0x41, 0x50, 0x50, 0x59, 0];

    /// <summary>Throws an <see cref="InvalidDataException"/> if the bytes are damaged or expand to more than 16 MiB.</summary>
    /// <param name="compression">0 none, 1 gzip, 2 Snappy, 3 LZ4, 4 Zstandard.</param>
    /// <param name="bytes">What follows the header of the batch.</param>
    public static ReadOnlyMemory<byte> Expand(int compression, ReadOnlyMemory<byte> bytes)
    {
        if (compression == 0)
        {
            return bytes;
        }

        var output = new ExpandedBytes();
        switch (compression)
        {
            case 2:
                ExpandSnappy(bytes.Span, output);
                break;
            case 3:
                ExpandLz4(bytes.Span, output);
                break;
            default:
                ExpandStream(isGzip: compression == 1, bytes, output);
                break;
        }

        return output.Written;
    }

    private static void ExpandStream(bool isGzip, ReadOnlyMemory<byte> bytes, ExpandedBytes output)
    {
        using var input = new MemoryStream(bytes.ToArray());
        using Stream stream = isGzip ? new GZipStream(input, CompressionMode.Decompress) : new DecompressionStream(input);
        Span<byte> part = stackalloc byte[8192];
        try
        {
            while (stream.Read(part) is > 0 and var length)
            {
                output.Append(part[..length]);
            }
        }
        catch (Exception exception) when (exception is ZstdException or IOException)
        {
            throw new InvalidDataException(ExpandedBytes.Damage, exception);
        }
    }

    private static void ExpandSnappy(ReadOnlySpan<byte> rest, ExpandedBytes output)
    {
        if (!rest.StartsWith(SnappyBlocksMagic))
        {
            ExpandSnappyBlock(rest, output);
            return;
        }

        Take(ref rest, 16);
        while (!rest.IsEmpty)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(Take(ref rest, 4));
            ExpandSnappyBlock(Take(ref rest, length), output);
        }
    }

    private static void ExpandSnappyBlock(ReadOnlySpan<byte> rest, ExpandedBytes output)
    {
        long end = output.Written.Length;
        for (long shift = 0, part = 0x80; part >= 0x80 && shift <= 28; shift += 7)
        {
            part = TakeNumber(ref rest, 1);
            end += (part & 0x7F) << (int)shift;
        }

        while (!rest.IsEmpty)
        {
            var tag = (int)TakeNumber(ref rest, 1);
            var upper = tag >> 2;
            switch (tag & 3)
            {
                case 0:
                    var length = 1 + (upper < 60 ? upper : TakeNumber(ref rest, upper - 59));
                    output.Append(Take(ref rest, length));
                    break;
                case 1:
                    output.Repeat(((upper >> 3) << 8) + TakeNumber(ref rest, 1), 4 + (upper & 7));
                    break;
                default:
                    output.Repeat(TakeNumber(ref rest, (tag & 3) == 2 ? 2 : 4), 1 + upper);
                    break;
            }
        }

        Require(output.Written.Length == end);
    }

    private static void ExpandLz4(ReadOnlySpan<byte> rest, ExpandedBytes output)
    {
        do
        {
            Require(TakeNumber(ref rest, 4) == Lz4Magic);

            // The flags must have version 1, and no dictionary.
            var flags = TakeNumber(ref rest, 1);
            Require((flags & 0xC1) == 0x40);
            var (hasBlockSums, hasSize, hasSum) = ((flags & 0x10) != 0, (flags & 8) != 0, (flags & 4) != 0);
            Take(ref rest, hasSize ? 10 : 2);
            while (TakeNumber(ref rest, 4) is > 0 and var size)
            {
                // The highest bit marks a block without compression.
                var block = Take(ref rest, size & int.MaxValue);
                if (size > int.MaxValue)
                {
                    output.Append(block);
                }
                else
                {
                    ExpandLz4Block(block, output);
                }

                Take(ref rest, hasBlockSums ? 4 : 0);
            }

            Take(ref rest, hasSum ? 4 : 0);
        }
        while (!rest.IsEmpty);
    }

    private static void ExpandLz4Block(ReadOnlySpan<byte> rest, ExpandedBytes output)
    {
        while (true)
        {
            var token = TakeNumber(ref rest, 1);
            var literals = TakeLz4Length(ref rest, token >> 4);
            output.Append(Take(ref rest, literals));
            if (rest.IsEmpty)
            {
                return;
            }

            var distance = TakeNumber(ref rest, 2);
            output.Repeat(distance, 4 + TakeLz4Length(ref rest, token & 15));
        }
    }

    private static long TakeLz4Length(ref ReadOnlySpan<byte> rest, long length)
    {
        for (var hasMore = length == 15; hasMore;)
        {
            var part = TakeNumber(ref rest, 1);
            length += part;
            hasMore = part == 255;
        }

        return length;
    }

    // Reads a little-endian number without a sign.
    private static long TakeNumber(ref ReadOnlySpan<byte> rest, int sizeBytes)
    {
        var bytes = Take(ref rest, sizeBytes);
        long number = 0;
        for (var i = 0; i < bytes.Length; i++)
        {
            number |= (long)bytes[i] << (8 * i);
        }

        return number;
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest, long length)
    {
        Require(length >= 0 && length <= rest.Length);
        var taken = rest[..(int)length];
        rest = rest[(int)length..];
        return taken;
    }

    private static void Require(bool condition)
    {
        if (!condition)
        {
            throw new InvalidDataException(ExpandedBytes.Damage);
        }
    }
}
