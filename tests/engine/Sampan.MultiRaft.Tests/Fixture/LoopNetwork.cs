using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Tests.Fixture;

/// <summary>Connects the stores of a test. Messages wait in a queue until the test delivers them.</summary>
internal sealed class LoopNetwork
{
    private readonly Dictionary<StoreId, LoopTransport> _transports = [];
    private readonly Queue<(LoopTransport From, StoreId To, StoreMessage Message)> _queue = new();
    private readonly HashSet<StoreId> _cut = [];
    private readonly HashSet<(StoreId From, StoreId To)> _muted = [];

    /// <summary>Stores that neither tell nor learn which commands a program knows.</summary>
    public HashSet<StoreId> WithoutCatalog { get; } = [];

    /// <summary>Creates the transport of a store.</summary>
    public LoopTransport Join(StoreId store, BootId boot)
    {
        if (_transports.TryGetValue(store, out var ended))
        {
            // The connections of the previous process are closed.
            foreach (var other in _transports.Values.Where(other => other != ended))
            {
                other.Handler?.PeerLost(ConnectionOf(ended));
            }
        }

        var transport = new LoopTransport(store, boot, this);
        _transports[store] = transport;
        return transport;
    }

    /// <summary>Connects a started store with all others. They exchange handshakes.</summary>
    public void Connect(LoopTransport store)
    {
        foreach (var other in _transports.Values.Where(other => other != store && other.Handler is not null))
        {
            if (!IsMuted(store, other))
            {
                Introduce(store, other);
                Introduce(other, store);
            }
        }
    }

    /// <summary>Drops all messages in one direction, including handshakes, without closing the stream.</summary>
    public void Mute(int from, int to) => _muted.Add((new StoreId((ulong)from), new StoreId((ulong)to)));

    /// <summary>Drops all messages between two stores.</summary>
    public void Part(int one, int other)
    {
        Mute(one, other);
        Mute(other, one);
    }

    /// <summary>Repairs all connections. Stores that were never connected exchange handshakes.</summary>
    public void HealAll()
    {
        _cut.Clear();
        _muted.Clear();
        foreach (var store in _transports.Values.Where(store => store.Handler is not null).ToArray())
        {
            Connect(store);
        }
    }

    /// <summary>Disconnects a store completely and closes its streams.</summary>
    public void Cut(StoreId store)
    {
        _cut.Add(store);
        foreach (var other in _transports.Values)
        {
            if (other.Store != store)
            {
                other.Handler?.PeerLost(ConnectionOf(_transports[store]));
                _transports[store].Handler?.PeerLost(ConnectionOf(other));
            }
        }
    }

    /// <summary>Reports to the others that the process of a store, which is cut off, has probably ended.</summary>
    public void ReportStopped(StoreId store)
    {
        foreach (var other in _transports.Values.Where(other => other.Store != store))
        {
            other.Handler?.PeerStopped(ConnectionOf(_transports[store]));
        }
    }

    /// <summary>Makes the store reachable again.</summary>
    public void Heal(StoreId store) => _cut.Remove(store);

    /// <summary>Can replace a message in transit, or drop it by returning null.</summary>
    public Func<StoreId, StoreMessage, StoreMessage?>? Tap { get; set; }

    /// <summary>
    /// Sends a message of a store. Without a stream, a snapshot frame is reported as not sent, and other messages are
    /// dropped.
    /// </summary>
    public void Send(LoopTransport from, StoreId to, StoreMessage message)
    {
        var hasStream = !_cut.Contains(from.Store) && !_cut.Contains(to)
            && _transports.TryGetValue(to, out var target) && target.Handler is not null;
        if (!hasStream && message.Snapshot is not null)
        {
            from.Handler?.SnapshotUnsent(to, message.Snapshot);
            return;
        }

        if (message.Introduction is { } facts && WithoutCatalog.Overlaps([from.Store, to]))
        {
            message = StoreMessage.Of(facts with { Commands = [] });
        }

        var sent = Tap is null ? message : Tap(to, message);
        if (sent is not null)
        {
            _queue.Enqueue((from, to, sent));
        }
    }

    /// <summary>Sends a message as if it came from a store.</summary>
    public void Inject(StoreId from, StoreId to, StoreMessage message) => Send(_transports[from], to, message);

    /// <summary>Delivers a message to a store from any connection, even if it was not accepted.</summary>
    public void Arrive(StoreConnection from, StoreId to, StoreMessage message) =>
        _transports[to].Handler?.Received(from, message);

    /// <summary>Delivers a message to a store as if the other one had sent it.</summary>
    public void Arrive(StoreId from, StoreId to, StoreMessage message) =>
        Arrive(ConnectionOf(_transports[from]), to, message);

    /// <summary>Delivers the waiting messages. Returns whether there were any.</summary>
    public bool Deliver()
    {
        var count = _queue.Count;
        for (var i = 0; i < count; i++)
        {
            var (from, to, message) = _queue.Dequeue();
            var isCut = _cut.Contains(from.Store) || _cut.Contains(to) || _muted.Contains((from.Store, to));
            if (isCut || !_transports.TryGetValue(to, out var target) || target.Handler is null
                || _transports[from.Store] != from)
            {
                continue;
            }

            if (target.Accepted.Contains(from.Boot) && from.Accepted.Contains(target.Boot))
            {
                target.Handler.Received(ConnectionOf(from), message);
            }
            else if (message.Forward is not null)
            {
                // The loss of a forwarded proposal is always reported.
                from.Handler?.PeerLost(new StoreConnection(to, default, 0));
            }
        }

        return count > 0;
    }

    /// <summary>Closes the stream between two stores. They may connect again.</summary>
    public void End(LoopTransport one, BootId boot)
    {
        var other = _transports.Values.FirstOrDefault(transport => transport.Boot == boot);
        if (other is not null)
        {
            one.Accepted.Remove(other.Boot);
            other.Accepted.Remove(one.Boot);
            one.Handler?.PeerLost(ConnectionOf(other));
            other.Handler?.PeerLost(ConnectionOf(one));
        }
    }

    /// <summary>Connects all stores that are neither connected nor cut off.</summary>
    public void Redial()
    {
        var stores = _transports.Values
            .Where(store => store.Handler is not null && !_cut.Contains(store.Store))
            .ToArray();
        foreach (var one in stores)
        {
            foreach (var other in stores.Where(other => other.Store.CompareTo(one.Store) > 0))
            {
                if (!IsMuted(one, other) && !(one.Accepted.Contains(other.Boot) && other.Accepted.Contains(one.Boot)))
                {
                    Introduce(one, other);
                    Introduce(other, one);
                }
            }
        }
    }

    private bool IsMuted(LoopTransport one, LoopTransport other) =>
        _muted.Contains((one.Store, other.Store)) || _muted.Contains((other.Store, one.Store));

    private static void Introduce(LoopTransport from, LoopTransport to)
    {
        var hello = from.Handler!.Introduce(to.Store); // Both have started.
        to.Handler?.Decide(hello, new Reply(from, to));
    }

    private static StoreConnection ConnectionOf(LoopTransport transport) =>
        new(transport.Store, transport.Boot, transport.Boot.Value);

    private sealed class Reply(LoopTransport from, LoopTransport to) : IHandshakeReply
    {
        public void Accept()
        {
            if (to.Accepted.Add(from.Boot) && from.Accepted.Contains(to.Boot))
            {
                to.Handler?.Opened(ConnectionOf(from));
                from.Handler?.Opened(ConnectionOf(to));
            }
        }

        public void Refuse(string reason, Handshake? shown = null) => to.Refusals.Add(reason);
    }
}
