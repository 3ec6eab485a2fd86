using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>A snapshot that is being received.</summary>
internal sealed class IncomingTransfer
{
    /// <summary>Creates an accepted transfer.</summary>
    public IncomingTransfer(ulong number, StoreConnection from, ReplicaHost host, Message message, ISnapshotSink sink)
    {
        Number = number;
        From = from;
        Host = host;
        Message = message;
        Sink = sink;
    }

    /// <summary>The sender's number for it.</summary>
    public ulong Number { get; }

    /// <summary>The connection that delivers it.</summary>
    public StoreConnection From { get; }

    /// <summary>The receiving replica.</summary>
    public ReplicaHost Host { get; }

    /// <summary>The core's message that is stepped when it is complete.</summary>
    public Message Message { get; }

    /// <summary>Where it is written.</summary>
    public ISnapshotSink Sink { get; }

    /// <summary>When the transfer times out.</summary>
    public Instant Due { get; set; }

    /// <summary>The file that is being received; -1 before the first.</summary>
    public int File { get; set; } = -1;

    /// <summary>Received bytes of that file.</summary>
    public long OffsetBytes { get; set; }

    /// <summary>The snapshot's own files while they arrive, if it can have attached files; otherwise null.</summary>
    public ReceivedFiles? Own { get; set; }

    /// <summary>Where its attached files are written; null until its own files are complete.</summary>
    public IAttachedSink? Attached { get; set; }

    /// <summary>The part of the requested range that has not arrived. Empty while none is requested.</summary>
    public AttachedRange Missing { get; set; }

    /// <summary>Whether the next missing range must be found.</summary>
    public bool IsChecking => Attached is not null && Missing.LengthBytes == 0;

    /// <summary>When the sender is told next that the transfer goes on, while files are checked.</summary>
    public Instant ReportDue { get; set; }
}
