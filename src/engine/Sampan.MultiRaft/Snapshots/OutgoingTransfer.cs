using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>A snapshot that is being sent: its progress and its window.</summary>
internal sealed class OutgoingTransfer
{
    /// <summary>Creates a transfer that was not offered yet.</summary>
    public OutgoingTransfer(ReplicaHost host, StoreId to, Message message)
    {
        Host = host;
        To = to;
        Message = message;
    }

    /// <summary>The sending replica.</summary>
    public ReplicaHost Host { get; }

    /// <summary>The receiving store.</summary>
    public StoreId To { get; }

    /// <summary>The core's message that requested it. It identifies the transfer for the core.</summary>
    public Message Message { get; }

    /// <summary>Its number, unique in this process run; 0 before it was offered.</summary>
    public ulong Number { get; set; }

    /// <summary>The snapshot; null before it was offered, and after its end.</summary>
    public ISnapshotSource? Source { get; set; }

    /// <summary>Its attached files, while <see cref="Source"/> is open; null if it has none.</summary>
    public IAttachedSource? Attached { get; set; }

    /// <summary>The part of the requested range of an attached file that was not sent yet.</summary>
    public AttachedRange Requested { get; set; }

    /// <summary>The connection by which the receiver answered; null before its first answer.</summary>
    public StoreConnection? Over { get; set; }

    /// <summary>When the transfer times out; after a refusal, when that is reported.</summary>
    public Instant Due { get; set; }

    /// <summary>When its progress is reported next.</summary>
    public Instant ReportDue { get; set; }

    /// <summary>Whether it ended because its snapshot is unreadable.</summary>
    public bool IsUnreadable { get; set; }

    /// <summary>The file that is being sent; the number of own files when all of them are sent.</summary>
    public int File { get; set; }

    /// <summary>Sent bytes of that file.</summary>
    public long OffsetBytes { get; set; }

    /// <summary>Bytes that may be sent now.</summary>
    public int WindowBytes { get; set; }

    /// <summary>Whether bytes remain and may be sent now.</summary>
    public bool MaySend =>
        Source is not null && (File < Source.Files.Count || Requested.LengthBytes > 0) && WindowBytes > 0;
}
