using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Log;
using Sampan.Testing.Files;

namespace Sampan.Fuzz.Tests.Targets;

/// <summary>The decoders of the log.</summary>
internal static class LogTargets
{
    private const string Folder = "/log";

    private static readonly GroupId _group = new(1);

    private static readonly LogOptions _options = new()
    {
        SegmentBytes = 64 * 1024,
        EntryBytesMax = 8 * 1024,
        Owner = new Incarnation(0x1234, 0x5678),
    };

    /// <summary>The header of a segment, a batch or a sync marker.</summary>
    public static FuzzTarget Header { get; } = new()
    {
        Name = "header",
        Decode = bytes => BlockHeader.TryRead(bytes, _options.Owner, out var header) == HeaderState.Sound
            ? () => Write(header)
            : null,
        Seeds = () =>
        [
            Write(BlockHeader.OfSegment(3, 9, 16)), Write(BlockHeader.OfMark(3, 9, 5)),
            Write(new BlockHeader(HeaderKind.Batch, 3, 9, 5, 500, 4, 77)),
        ],
        Seal = bytes => SealHeader(bytes),
    };

    /// <summary>
    /// The records of a batch. They are applied to an empty store, and the result is written as a state block.
    /// </summary>
    public static FuzzTarget Records { get; } = new()
    {
        Name = "records",
        Decode = bytes => Replay(bytes, HeaderKind.State) ?? Replay(bytes, HeaderKind.Batch),
        Seeds = () => [Body([Bootstrap]), Body([Bootstrap, Timeout], Entries()), Body([Bootstrap, Peer], Entries())],
        Seal = bytes => SealRecords(bytes),
        // The records are replayed twice, and each replay allocates a buffer of 64 KiB.
        FixedBytes = 192 * 1024,
    };

    /// <summary>A whole segment, as a start reads it. The zeros at the end of each block are left out.</summary>
    public static FuzzTarget Segment { get; } = new()
    {
        Name = "segment",
        Decode = bytes =>
        {
            var disk = new SimulatedFileSystem(new Prng(1));
            disk.CreateDirectory(Folder);
            using (var file = disk.Open(PathOf(1), FileOpenMode.CreateNew))
            {
                file.Write(0, Unpack(bytes));
            }

            try
            {
                SegmentedLog.Open(disk, Folder, _options, out _).Dispose();
                return () => [];
            }
            catch (StorageDamagedException)
            {
                return null;
            }
        },
        Seeds = () => [Pack(Log(batches: 0)), Pack(Log(batches: 1)), Pack(Log(batches: 4))],
        Seal = SealBlocks,
        // For preallocated segments and the read buffer.
        FixedBytes = 4 * 1024 * 1024,
    };

    private static StoreRecord Bootstrap => new()
    {
        Kind = StoreRecordKind.BootstrapMark,
        Group = _group,
        Replica = new ReplicaId(1),
        Configuration = Configuration.Of([new Member(new ReplicaId(1), new StoreId(1))], []),
    };

    private static StoreRecord Timeout => new()
    {
        Kind = StoreRecordKind.ElectionTimeout,
        ElectionTimeout = TimeSpan.FromSeconds(1),
    };

    private static StoreRecord Peer => new()
    {
        Kind = StoreRecordKind.PeerIncarnation,
        Peer = new StoreId(2),
        Incarnation = new Incarnation(7, 8),
    };

    private static string PathOf(ulong sequence) => $"{Folder}/{sequence:x16}.log";

    private static PersistTask Entries(ulong first = 1)
    {
        var task = new PersistTask(_group, 1) { HardState = new HardState(1, new ReplicaId(1), 0) };
        for (var i = 0UL; i < 3; i++)
        {
            task.Entries.Add(new Entry(EntryKind.Command, 1, first + i, 5, new byte[10 + i]));
        }

        return task;
    }

    private static byte[] Write(BlockHeader header)
    {
        var bytes = new byte[LogFormat.HeaderBytes];
        header.Write(bytes, _options.Owner);
        return bytes;
    }

    private static byte[] Body(StoreRecord[] records, PersistTask? task = null)
    {
        var buffer = new BatchBuffer(_options.Owner);
        Array.ForEach(records, buffer.Add);
        if (task is not null)
        {
            buffer.Add(task);
        }

        return buffer.Body.ToArray();
    }

    private static Func<byte[]>? Replay(byte[] body, HeaderKind kind)
    {
        var count = 0;
        for (var reader = new LogRecordReader(body); reader.TryNext(out _);)
        {
            count++;
        }

        var replay = new LogReplay(_options.Owner);
        var header = new BlockHeader(kind, Segment: 1, Batch: 1, Block: 1, body.Length, count, BodyCrc: 0);
        return replay.Take(header, body) is null ? () => State(replay) : null;
    }

    private static byte[] State(LogReplay replay)
    {
        var state = new BatchBuffer(_options.Owner);
        replay.Table.WriteState(state);
        return state.Body.ToArray();
    }

    // Creates the first segment of a log.
    private static byte[] Log(int batches)
    {
        var disk = new SimulatedFileSystem(new Prng(1));
        disk.CreateDirectory(Folder);
        using var log = SegmentedLog.Open(disk, Folder, _options, out _);
        for (var i = 0; i < batches; i++)
        {
            log.Append(i == 0 ? [] : [Entries((ulong)(3 * i) - 2)], i == 0 ? [Bootstrap] : []);
        }

        return disk.Peek(PathOf(1));
    }

    // Encodes each block as its length (2 bytes) and its bytes.
    private static byte[] Pack(byte[] segment) =>
    [
        .. segment.Chunk(LogFormat.BlockBytes).SelectMany(block =>
        {
            var length = block.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
            return (byte[])[(byte)length, (byte)(length >> 8), .. block.AsSpan(0, length)];
        }),
    ];

    private static byte[] Unpack(byte[] packed)
    {
        var segment = new byte[_options.SegmentBytes];
        var from = packed.AsSpan();
        for (var at = 0; at < segment.Length && from.Length >= 2; at += LogFormat.BlockBytes)
        {
            var length = Math.Min(BinaryPrimitives.ReadUInt16LittleEndian(from), from.Length - 2);
            from.Slice(2, Math.Min(length, LogFormat.BlockBytes)).CopyTo(segment.AsSpan(at));
            from = from[(2 + length)..];
        }

        return segment;
    }

    // The checksums cover complete blocks, including the omitted zeros.
    private static void SealBlocks(byte[] packed)
    {
        var segment = Unpack(packed);
        for (var (at, from) = (0, 0); at < segment.Length && from + 2 <= packed.Length; at += LogFormat.BlockBytes)
        {
            var length = Math.Min(
                BinaryPrimitives.ReadUInt16LittleEndian(packed.AsSpan(from)), packed.Length - from - 2);
            if (length >= LogFormat.HeaderBytes && length <= LogFormat.BlockBytes)
            {
                SealBatch(segment.AsSpan(at));
                segment.AsSpan(at, length).CopyTo(packed.AsSpan(from + 2));
            }

            from += 2 + length;
        }
    }

    private static void SealBatch(Span<byte> rest)
    {
        var bodyBytes = BinaryPrimitives.ReadInt32LittleEndian(rest[28..]);
        if (rest[5] is (byte)HeaderKind.State or (byte)HeaderKind.Batch
            && bodyBytes >= 0 && bodyBytes <= rest.Length - LogFormat.HeaderBytes)
        {
            var end = LogFormat.Blocks(LogFormat.HeaderBytes + bodyBytes) * LogFormat.BlockBytes;
            var body = rest[LogFormat.HeaderBytes..end];
            SealRecords(body[..bodyBytes]);
            BinaryPrimitives.WriteUInt32LittleEndian(rest[36..], Crc32C.Of(body));
        }

        SealHeader(rest);
    }

    private static void SealHeader(Span<byte> bytes)
    {
        const int checksumAt = LogFormat.HeaderBytes - 4;
        if (bytes.Length >= LogFormat.HeaderBytes)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(bytes[checksumAt..], Crc32C.Of(bytes[..checksumAt]));
        }
    }

    private static void SealRecords(Span<byte> body)
    {
        while (body.Length >= LogFormat.RecordHeaderBytes)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(body[4..]);
            if (length < LogFormat.RecordHeaderBytes || length > body.Length)
            {
                return;
            }

            LogRecord.Seal(body[..length]);
            body = body[Math.Min(LogFormat.Padded(length), body.Length)..];
        }
    }
}
