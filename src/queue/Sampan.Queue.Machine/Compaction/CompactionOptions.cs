using Sampan.Queue.Machine.Records;

namespace Sampan.Queue.Machine.Compaction;

/// <summary>What a leader needs for compactions. The values can differ between members and releases.</summary>
internal sealed record CompactionOptions
{
    /// <summary>The sizes of files.</summary>
    public required QueueOptions Files { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Decompresses the messages of a batch.</summary>
    public required Decompressor Expand { get; init; }

    /// <summary>The inverse of <see cref="Expand"/>.</summary>
    public required Func<int, ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> Compress { get; init; }

    /// <summary>Random bits, so that no producer can choose keys with equal hashes.</summary>
    public required (ulong First, ulong Second) HashKey { get; init; }

    /// <summary>The largest batch that is read. A compaction needs several times its size in memory.</summary>
    public int BatchBytesMax { get; init; } = RecordBatch.LargeBytesMax;

    /// <summary>The most keys of one pass over a partition. Each needs 20 bytes.</summary>
    public int KeysMax { get; init; } = 1_250_000;

    /// <summary>The most bytes of a new file in one command, which is how much other writes wait for.</summary>
    public int PartBytes { get; init; } = 256 << 10;
}
