using System.Collections.Concurrent;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Streams;

/// <summary>
/// Sends messages on the open streams of the peers, and reports the messages that cannot be sent. Any thread.
/// </summary>
internal sealed class PeerSender(ConcurrentDictionary<StoreId, Peer> peers)
{
    private readonly SharedAppends _appends = new();

    // Streams with messages that wait for a flush. Each is here once.
    private readonly ConcurrentQueue<PeerStream> _waiting = new();

    /// <summary>Sends a message. If it may wait, it is sent at the latest by the next <see cref="Flush"/>.</summary>
    public void Send(StoreId to, StoreMessage message, bool mayWait, ITransportHandler? handler)
    {
        var traffic = PriorityClasses.TrafficOf(message);
        var stream = peers.TryGetValue(to, out var peer) ? peer.Current : null;
        if (stream is not null && TrySend(stream, traffic, message, mayWait))
        {
            return;
        }

        peer?.Counter.AddSendFailure();
        if (traffic == Traffic.Append)
        {
            handler?.PeerUnreachable(to, message.Group);
        }
        else if (stream is not null && (traffic == Traffic.Snapshot || message.Forward is not null))
        {
            // This message must not be lost without its stream, so the stream is closed. The stream's thread reports
            // the loss.
            stream.End();
        }
        else if (message.Forward is not null)
        {
            handler?.PeerLost(new StoreConnection(to, default, 0));
        }
        else if (message.Snapshot is not null)
        {
            handler?.SnapshotUnsent(to, message.Snapshot);
        }
    }

    /// <summary>Sends the messages that wait.</summary>
    public void Flush()
    {
        while (_waiting.TryDequeue(out var stream))
        {
            stream.Flush();
        }

        _appends.Clear();
    }

    private bool TrySend(PeerStream stream, Traffic traffic, StoreMessage message, bool mayWait)
    {
        var entries = message.Raft is { Kind: MessageKind.Append } append ? _appends.Encode(append.Entries) : null;
        var isSent = stream.TrySend(traffic, message, mayWait, out var waits, entries);
        entries?.Release();
        if (waits)
        {
            _waiting.Enqueue(stream);
        }

        return isSent;
    }
}
