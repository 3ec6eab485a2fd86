using System.IO.Compression;
using K4os.Compression.LZ4.Streams;
using Snappier;
using ZstdSharp;

namespace Sampan.Queue.Records;

/// <summary>
/// Compresses the messages of a batch. The result depends on the version of a library, so only a leader may use this.
/// </summary>
internal static class Compression
{
    /// <summary>The inverse of <see cref="Decompression"/>.</summary>
    public static ReadOnlyMemory<byte> Compress(int compression, ReadOnlyMemory<byte> bytes)
    {
        if (compression is 0 or 2)
        {
            return compression == 0 ? bytes : Snappy.CompressToArray(bytes.Span);
        }

        if (compression == 4)
        {
            using var compressor = new Compressor();
            return compressor.Wrap(bytes.Span).ToArray();
        }

        // Java's client reads only independent blocks of LZ4.
        using var output = new MemoryStream();
        using (Stream stream = compression == 1
            ? new GZipStream(output, CompressionLevel.Optimal, leaveOpen: true)
            : LZ4Stream.Encode(output, new LZ4EncoderSettings { ChainBlocks = false }, leaveOpen: true))
        {
            stream.Write(bytes.Span);
        }

        return output.GetBuffer().AsMemory(0, (int)output.Length);
    }
}
