namespace Sampan.MultiRaft.Abstractions;

/// <summary>Steps of a snapshot transfer. The values are part of the wire format.</summary>
public enum SnapshotFrameKind : byte
{
    /// <summary>From the sender: offers a snapshot, with its manifest and its Raft message.</summary>
    Offer = 1,

    /// <summary>From the receiver: allows the sender to send more bytes.</summary>
    Credit = 2,

    /// <summary>From the sender: bytes of a file, in order.</summary>
    Chunk = 3,

    /// <summary>From the receiver: the snapshot is complete and durable, or not needed.</summary>
    Done = 4,

    /// <summary>From either side: the transfer is aborted, with a reason.</summary>
    Abort = 5,

    /// <summary>From the receiver: requests a range of an attached file. Since version 9 of the protocol.</summary>
    Request = 6,
}
