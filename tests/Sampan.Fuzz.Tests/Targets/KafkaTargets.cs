using System.IO.Compression;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Connections;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Records;
using Sampan.Server.Tests.Queue;
using Sampan.Testing;

namespace Sampan.Fuzz.Tests.Targets;

/// <summary>The decoders of Kafka's protocol.</summary>
internal static class KafkaTargets
{
    private static readonly KafkaService _service = new([new(3, 0, 1, 1, ReadEachKind)], new ManualTime(), 1 << 20);

    /// <summary>
    /// The header, the requests before the login, and each kind of field. The other handlers need a running member, so
    /// the tests of the server fuzz them.
    /// </summary>
    public static FuzzTarget Request { get; } = new()
    {
        Name = "kafka-request",
        Decode = bytes =>
        {
            using var connection = new KafkaConnection(
                _service, Stream.Null, new KafkaFrames.Root(), "host", CancellationToken.None);
            var handled = connection.HandleAsync(bytes, null).AsTask();
            return handled.IsCompletedSuccessfully ? () => []
                : handled.Exception?.InnerException is InvalidDataException ? null
                : throw new InvalidOperationException("the request is neither answered nor refused", handled.Exception);
        },
        Seeds = () =>
        [
            .. ((string[])
            [
                "18 3 'a 'b .", "17 1 'PLAIN", "36 2 * .", "3 0 #1 'a #1 i1 * null b1 h1 l1",
                "3 1 #1 'a #1 i1 * . null b1 h1 l1 .",
            ]).Select(text => KafkaFrames.Request(text, [0, 97, 0, 98])),
        ],

        // A string has twice the bytes of its UTF-8, and each element of an array becomes an object.
        FixedBytes = 16 << 20,
    };

    /// <summary>A batch with any compression. An accepted batch without compression must be readable.</summary>
    public static FuzzTarget Batch { get; } = new()
    {
        Name = "kafka-batch",
        Decode = bytes =>
        {
            if (RecordBatch.Check(bytes) != BatchProblem.None)
            {
                return null;
            }

            try
            {
                _ = BatchMessageReader.Read(bytes).Count();
                return () => [];
            }
            catch (InvalidDataException) when (RecordBatch.Compression(bytes) != 0)
            {
                return null;
            }
        },
        Seeds = Batches,
        Seal = KafkaFrames.Seal,

        // The output grows by doubling.
        FixedBytes = (2 * ExpandedBytes.SizeBytesMax) + (1 << 20),
    };

    /// <summary>The assignment or subscription of a classic consumer whose group changes its protocol.</summary>
    public static FuzzTarget Assignment { get; } = new()
    {
        Name = "kafka-assignment",
        Decode = bytes => (ClassicFormat.ReadAssignment(bytes), ClassicFormat.ReadOwned(bytes)) is (null, null)
            ? null
            : () => [],
        Seeds = () =>
        {
            var assigned = ClassicFormat.WriteAssignment([new("a", 0, [1, 2]), new("b", 0, [])]);
            return [assigned, [0, 1, .. ClassicFormat.WriteSubscription(["a"]).Skip(2), .. assigned.Skip(2)]];
        },

        // Each topic becomes an object.
        FixedBytes = 4 << 20,
    };

    /// <summary>The start of a large Produce. The connection must never discard bytes of the next request.</summary>
    public static FuzzTarget Oversized { get; } = new()
    {
        Name = "kafka-oversized",
        Decode = bytes => OversizedBatch.Find(bytes, bytes.Length + 1000, _ => 0) is not { } found ? null
            : found.UnreadBytes is > 0 and <= 1000 ? () => []
            : throw new InvalidOperationException("the batch does not end within its request"),
        Seeds = () => ((string[])["0 3 null h1 i0 #1 'a #1 i0 *", "0 9 null h1 i0 #1 'a #1 i0 * . . ."])
            .Select(text => KafkaFrames.Request(text, KafkaFrames.Batch(900))[..110]),
        FixedBytes = 1 << 20,
    };

    private static Task ReadEachKind(KafkaCall call, CancellationToken cancellation)
    {
        var request = call.Request;
        _ = request.ReadStructs(
            () => (request.ReadString(), request.ReadValues(request.ReadInt32), request.ReadBytes()));
        call.Response.WriteString(request.ReadNullableString());
        _ = (request.ReadBool(), request.ReadInt16(), request.ReadInt64());
        return Task.CompletedTask;
    }

    private static IEnumerable<byte[]> Batches()
    {
        // The value of the message has 16 zeros, from position 7 on. Snappy and LZ4 repeat the first one. In LZ4, a
        // repetition must begin at least 12 bytes before the end.
        var plain = KafkaFrames.Batch(valueBytes: 16);
        var records = plain[RecordBatch.HeaderBytes..];
        using var gzip = new MemoryStream();
        using (var stream = new GZipStream(gzip, CompressionLevel.Fastest))
        {
            stream.Write(records);
        }

        using var zstd = new ZstdSharp.Compressor();
        byte[] snappy = [(byte)records.Length, 7 << 2, .. records[..8], 13, 1, 11 << 2, .. records[15..]];
        byte[] lz4 = [0x83, .. records[..8], 1, 0, 0xC0, .. records[15..]];
        return
        [
            plain, With(1, gzip.ToArray()), With(2, snappy),
            With(2, [0x82, .. "SNAPPY"u8, 0, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, (byte)snappy.Length, .. snappy]),
            With(3, [4, 0x22, 0x4D, 0x18, 0x60, 0x40, 0x82, (byte)lz4.Length, 0, 0, 0, .. lz4, 0, 0, 0, 0]),
            With(4, zstd.Wrap(records).ToArray()),
        ];

        byte[] With(byte compression, byte[] compressed)
        {
            byte[] batch = [.. plain[..RecordBatch.HeaderBytes], .. compressed];
            batch[BatchParser.FlagsPosition] = compression;
            KafkaFrames.Seal(batch);
            return batch;
        }
    }
}
