using System.IO.Compression;
using K4os.Compression.LZ4.Streams;
using Sampan.Base;
using Sampan.Queue.Records;
using Snappier;

namespace Sampan.Queue.Tests.Delays;

/// <summary>Each compression has a limit, and damage gives one type of exception.</summary>
public sealed class DecompressionTests
{
    private const int SnappyInBlocks = 5;

    public static TheoryData<int> Compressions => [1, 2, 3, 4, SnappyInBlocks];

    [Theory]
    [MemberData(nameof(Compressions))]
    public void A_batch_expands_to_at_most_16_MiB(int compression)
    {
        const int Limit = ExpandedBytes.SizeBytesMax;
        Assert.Equal(Limit, Expand(compression, Compress(compression, new byte[Limit])).Length);
        var refused = Assert.Throws<InvalidDataException>(
            () => Expand(compression, Compress(compression, new byte[Limit + 1])));
        Assert.Contains("16 MiB", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Compressions))]
    public void Damaged_bytes_give_other_bytes_or_an_invalid_data_exception(int compression)
    {
        var random = new Prng(1);
        byte[] plain = [.. Enumerable.Range(0, 600).Select(_ => (byte)random.NextBelow(3))];
        var whole = Compress(compression, plain);
        Assert.Equal(plain, Expand(compression, whole).ToArray());
        var failures = Enumerable.Range(0, 300).Select(round =>
        {
            var damaged = whole[..(round % 3 == 0 ? 1 + random.NextBelow(whole.Length) : whole.Length)];
            damaged[random.NextBelow(Math.Min(damaged.Length, round % 2 == 0 ? 24 : 999))] =
                (byte)random.NextBelow(256);
            return Record.Exception(() => Expand(compression, damaged))?.GetType();
        });
        Assert.Equal([typeof(InvalidDataException)], failures.OfType<Type>().Distinct());
    }

    [Fact]
    public void A_small_batch_expands_further_only_in_a_topic_with_large_messages()
    {
        var small = Compress(4, new byte[20_000_000]);
        Assert.Equal(20_000_000, Decompression.For(2_000_000)(4, small).Length);
        Assert.Throws<InvalidDataException>(() => Decompression.For(1_048_588)(4, small));
    }

    [Fact]
    public void The_window_that_a_Zstandard_frame_announces_takes_no_memory()
    {
        // The frame has a window of 1 GiB, no size, and one block with one byte.
        Assert.Equal([7], Expand(4, [0x28, 0xB5, 0x2F, 0xFD, 0, 20 << 3, 9, 0, 0, 7]).ToArray());
    }

    private static ReadOnlyMemory<byte> Expand(int compression, byte[] bytes) =>
        Decompression.Expand(compression == SnappyInBlocks ? 2 : compression, bytes);

    private static byte[] Compress(int compression, byte[] plain)
    {
        switch (compression)
        {
            case 2:
                return Snappy.CompressToArray(plain);
            case SnappyInBlocks:
                var blocks = plain.Chunk((plain.Length / 2) + 1).Select(part => Snappy.CompressToArray(part))
                    .SelectMany(block => BitConverter.GetBytes(block.Length).Reverse().Concat(block));
                return [0x82, .. "SNAPPY"u8, 0, 0, 0, 0, 1, 0, 0, 0, 1, .. blocks];
        }

        using var output = new MemoryStream();
        using (Stream stream = compression switch
        {
            1 => new GZipStream(output, CompressionLevel.Fastest),
            3 => LZ4Stream.Encode(output),
            _ => new ZstdSharp.CompressionStream(output),
        })
        {
            stream.Write(plain);
        }

        return output.ToArray();
    }
}
