using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Sends messages between stores. Each priority class of a pair of stores keeps the order of its messages as long as
/// their stream exists. If a stream breaks, any number of the last messages is lost, and
/// <see cref="ITransportHandler.PeerLost"/> is called. Sending never blocks and never fails: a message that cannot be
/// sent is dropped, and a dropped append is reported as unreachable.
/// <para>
/// A forwarded proposal or its answer is lost only together with its stream, so that no caller waits for an answer that
/// cannot come. If there is no stream or its queue is full, the transport closes the stream and calls
/// <see cref="ITransportHandler.PeerLost"/>. The same applies to a frame of a snapshot transfer, because the receiver
/// would wait forever for the next one. If the queue is full, the transport closes the stream; if there is no stream,
/// it calls <see cref="ITransportHandler.SnapshotUnsent"/>.
/// </para>
/// </summary>
public interface ITransport
{
    /// <summary>
    /// The address at which other stores connect to this one, as <c>host:port</c>; null if it is unknown. The store
    /// reports it to the others, and the leaders of its groups record it in their configurations.
    /// </summary>
    string? AdvertisedAddress => null;

    /// <summary>Starts to connect, to accept connections and to deliver messages.</summary>
    void Start(ITransportHandler handler);

    /// <summary>
    /// Sends a message to a store. Can be called from any thread. Messages to unknown stores are dropped.
    /// </summary>
    void Send(StoreId to, StoreMessage message);

    /// <summary>
    /// Does the same as <see cref="Send"/>, but the message may wait until the caller calls <see cref="Flush"/>. So
    /// several messages to a store need one write, and wake it once.
    /// </summary>
    void Enqueue(StoreId to, StoreMessage message) => Send(to, message);

    /// <summary>Writes the messages that wait. Can be called from any thread.</summary>
    void Flush()
    {
    }

    /// <summary>
    /// Closes a stream that delivered something that a correct store never sends. Can be called from any thread. The
    /// reason is logged and counted for the administrator. Does nothing if the stream is already closed.
    /// </summary>
    void Expel(StoreConnection from, string reason);

    /// <summary>
    /// Closes the stream of a process run of a store, if there is one, because the store is silent or no longer
    /// accepted as this incarnation. The store may connect again. Can be called from any thread.
    /// </summary>
    void Disconnect(StoreId store, BootId boot, string reason);

    /// <summary>
    /// Reports the addresses of a store, as <c>host:port</c>: first the one that it reported itself, then those in the
    /// configurations of groups. They replace the last reported ones; an empty list means that no group names the store
    /// any longer. The transport connects to the store if it has no connection. Can be called from any thread, also
    /// before <see cref="Start"/>. A transport with fixed connections ignores it.
    /// </summary>
    void SetAddresses(StoreId store, IReadOnlyList<string> addresses)
    {
    }

    /// <summary>Closes all streams. Nothing is delivered after this. Can be called repeatedly.</summary>
    void Stop();
}
