using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>Sends the frames of snapshot transfers.</summary>
internal sealed class TransferFrames
{
    private readonly ITransport _transport;

    /// <summary>Creates it for a transport.</summary>
    public TransferFrames(ITransport transport) => _transport = transport;

    /// <summary>Offers a snapshot.</summary>
    public void Offer(OutgoingTransfer transfer, ReadOnlyMemory<byte> manifest) => Send(transfer.To, new SnapshotFrame
    {
        Kind = SnapshotFrameKind.Offer,
        Group = transfer.Host.Group,
        Transfer = transfer.Number,
        Message = transfer.Message,
        Manifest = manifest,
    });

    /// <summary>Sends the next bytes of a file.</summary>
    public void Chunk(OutgoingTransfer transfer, ReadOnlyMemory<byte> bytes) => Send(transfer.To, new SnapshotFrame
    {
        Kind = SnapshotFrameKind.Chunk,
        Group = transfer.Host.Group,
        Transfer = transfer.Number,
        File = transfer.File,
        OffsetBytes = transfer.OffsetBytes,
        Bytes = bytes,
    });

    /// <summary>Lets the sender send more bytes. With 0 bytes, it only learns that the transfer goes on.</summary>
    public void Acknowledge(IncomingTransfer transfer, int bytes) => Send(transfer.From.Store, new SnapshotFrame
    {
        Kind = SnapshotFrameKind.Credit,
        Group = transfer.Host.Group,
        Transfer = transfer.Number,
        CreditBytes = bytes,
    });

    /// <summary>Requests a range of an attached file.</summary>
    public void Request(IncomingTransfer transfer, AttachedRange range) => Send(transfer.From.Store, new SnapshotFrame
    {
        Kind = SnapshotFrameKind.Request,
        Group = transfer.Host.Group,
        Transfer = transfer.Number,
        Range = range,
    });

    /// <summary>Tells the sender that the snapshot is complete and durable.</summary>
    public void Done(StoreId to, GroupId group, ulong transfer) => Send(to, new SnapshotFrame
    {
        Kind = SnapshotFrameKind.Done,
        Group = group,
        Transfer = transfer,
    });

    /// <summary>Tells the other side that a transfer was aborted.</summary>
    public void Abort(StoreId to, GroupId group, ulong transfer, string reason) => Send(to, new SnapshotFrame
    {
        Kind = SnapshotFrameKind.Abort,
        Group = group,
        Transfer = transfer,
        Reason = reason,
    });

    private void Send(StoreId to, SnapshotFrame frame) => _transport.Send(to, StoreMessage.Of(frame));
}
