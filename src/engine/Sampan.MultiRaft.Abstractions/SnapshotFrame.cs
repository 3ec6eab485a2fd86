using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// One step of a snapshot transfer. Every transfer gets an answer or ends: each side ends it when its stream is lost,
/// when a frame could not be sent, and when the other side has not responded for long.
/// </summary>
public sealed class SnapshotFrame
{
    /// <summary>The kind of the step.</summary>
    public required SnapshotFrameKind Kind { get; init; }

    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>The ID of the transfer, unique in the process run of the sending store.</summary>
    public required ulong Transfer { get; init; }

    /// <summary>
    /// Offer: the Raft message that belongs to the snapshot. The receiver passes it to its core when the snapshot is
    /// durable.
    /// </summary>
    public Message? Message { get; init; }

    /// <summary>Offer: the manifest.</summary>
    public ReadOnlyMemory<byte> Manifest { get; init; }

    /// <summary>
    /// Chunk: the position of the file in the manifest; the number of files in it for the requested attached file.
    /// </summary>
    public int File { get; init; }

    /// <summary>Chunk: the offset in the file, which is always the end of the previous chunk.</summary>
    public long OffsetBytes { get; init; }

    /// <summary>Chunk: the bytes.</summary>
    public ReadOnlyMemory<byte> Bytes { get; init; }

    /// <summary>Credit: how many more bytes the sender may send.</summary>
    public int CreditBytes { get; init; }

    /// <summary>Request: the range that the sender shall send in chunks.</summary>
    public AttachedRange Range { get; init; }

    /// <summary>Abort: the reason.</summary>
    public string Reason { get; init; } = string.Empty;
}
