using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Transport.Streams;

/// <summary>
/// Another store and its current stream. A newer stream closes the older one, and the loss of the older one is reported
/// before anything from the newer one is delivered.
/// </summary>
internal sealed class Peer
{
    // Guards the fields below. It is held during a delivery, so that nothing is delivered from a stream after its loss
    // was reported. The handler never blocks, but it may close the stream while it processes a message.
    private readonly Lock _gate = new();
    private readonly StoreId _store;
    private readonly ITransportHandler _handler;
    private PeerStream? _current;

    // The last lost connection, until its process is reported as stopped or a new connection opens.
    private StoreConnection? _lost;
    private ulong _lastNumber;
    private long? _evictedAt;

    /// <summary>Creates a peer without a stream.</summary>
    public Peer(StoreId store, ITransportHandler handler)
    {
        _store = store;
        _handler = handler;
    }

    /// <summary>Counts the traffic with the store.</summary>
    public TrafficCounter Counter { get; } = new();

    /// <summary>The current stream, if any.</summary>
    public PeerStream? Current
    {
        get
        {
            lock (_gate)
            {
                return _current;
            }
        }
    }

    /// <summary>
    /// The number of the newest stream; set as <see cref="PeerStream.NumberBefore"/> when a handshake is accepted.
    /// </summary>
    public ulong LastNumber
    {
        get
        {
            lock (_gate)
            {
                return _lastNumber;
            }
        }
    }

    /// <summary>
    /// Replaces the current stream with a newer one whose handshake was accepted. Returns false if the current one must
    /// stay, because both stores have connected at the same time.
    /// </summary>
    /// <remarks>
    /// Then both sides must keep the same connection, whichever opens first on each of them. Let S be the store with
    /// the smaller ID, L the other one.
    /// 1. A side that opened a connection has the last word in its handshake, and gives it up if it has another one by
    ///    then. L also gives its own up if it has already agreed to one of S.
    /// 2. So if both connections of a pair open, L had the last word on its own before it agreed to that of S. Then the
    ///    one of S opens on both sides after they agreed to that of L, and here it stays or replaces the other one.
    /// 3. A connection of L that S agreed to after its own had opened shows that L has lost that one. It replaces it.
    /// </remarks>
    public bool Open(PeerStream stream, BootId boot)
    {
        PeerStream? older;
        lock (_gate)
        {
            older = _current;
            if (older is { IsPreferred: true } && !stream.IsPreferred && older.Connection.Number > stream.NumberBefore)
            {
                return false;
            }

            if (older is not null)
            {
                _handler.PeerLost(older.Connection);
            }

            stream.Connection = new StoreConnection(_store, boot, ++_lastNumber);
            _current = stream;
            _lost = null;
            _handler.Opened(stream.Connection);
        }

        older?.End();
        return true;
    }

    /// <summary>
    /// Closes the current stream if the predicate accepts it. Returns null if it does not, or if the stream was already
    /// closed.
    /// </summary>
    public PeerStream? End(Predicate<StoreConnection> isMeant, string reason, long? evictedAt)
    {
        PeerStream? ended = null;
        lock (_gate)
        {
            if (_current is { EndReason: null } stream && isMeant(stream.Connection))
            {
                stream.EndReason = reason;
                _evictedAt = evictedAt ?? _evictedAt;
                ended = stream;
            }
        }

        ended?.End();
        return ended;
    }

    /// <summary>When a stream was last closed because of invalid data; null if never.</summary>
    public long? EvictedAt
    {
        get
        {
            lock (_gate)
            {
                return _evictedAt;
            }
        }
    }

    /// <summary>Delivers a message from a stream. Returns false if the stream was replaced or closed.</summary>
    public bool TryDeliver(PeerStream stream, StoreMessage message)
    {
        lock (_gate)
        {
            if (_current != stream || stream.EndReason is not null)
            {
                return false;
            }

            _handler.Received(stream.Connection, message);
            return true;
        }
    }

    /// <summary>Reports the end of a stream. Returns false if it was already replaced.</summary>
    public bool Close(PeerStream stream)
    {
        lock (_gate)
        {
            if (_current != stream)
            {
                return false;
            }

            _current = null;
            _lost = stream.Connection;
            _handler.PeerLost(stream.Connection);
            return true;
        }
    }

    /// <summary>Reports once that the process of the last lost connection has ended.</summary>
    public void Stopped()
    {
        lock (_gate)
        {
            if (_lost is { } connection)
            {
                _lost = null;
                _handler.PeerStopped(connection);
            }
        }
    }
}
