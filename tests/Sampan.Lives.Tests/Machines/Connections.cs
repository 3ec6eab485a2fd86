using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Network;
using Sampan.Transport;

namespace Sampan.Lives.Tests.Machines;

/// <summary>
/// The port of one process. The simulated network connects computers, and this class translates their numbers to the
/// IDs of stores. So a store can move, and two computers can claim one ID.
/// </summary>
internal sealed class Connections : IPeerNetwork, ITransport, ITransportHandler
{
    private readonly World _world;
    private readonly Computer _computer;
    private readonly PeerTransportOptions _options;
    private readonly SimulatedTransport _wire;
    private readonly IPeerEvents _events;
    private readonly SortedDictionary<StoreId, IReadOnlyList<string>> _reported = [];

    // The latest connection of each store, and the store that was last seen on each computer.
    private readonly SortedDictionary<StoreId, StoreConnection> _routes = [];
    private readonly Dictionary<StoreId, StoreId> _stores = [];
    private readonly HashSet<StoreId> _open = [];
    private readonly HashSet<string> _refusals = [];
    private IReadOnlyList<PeerAddress> _listed;
    private ITransportHandler? _handler;

    public Connections(World world, Computer computer, PeerTransportOptions options, IPeerEvents events)
    {
        _world = world;
        _computer = computer;
        _options = options;
        _events = events;
        _listed = options.Peers;
        _wire = new SimulatedTransport(world.Network, computer.Number, computer.Process!) { Lists = TryDial };
    }

    public ITransport Messages => this;

    public string Endpoint => ListedStores.AddressOf(_wire.Store);

    public string? AdvertisedAddress => _options.AdvertisedAddress;

    private ITransportHandler Handler => _handler ?? throw new InvalidOperationException("The store has not started.");

    /// <summary>Sends the question of a store that has no connection yet.</summary>
    public static Task<Handshake?> AskAsync(World world, StoreId from, string host)
    {
        var answer = new TaskCompletionSource<Handshake?>();
        var to = Computer.NumberOf(host);
        if (world.Network.TryGet(to, out var other) && world.AreLinked(from, to))
        {
            var reply = new Reply(inner: null, (_, shown) => other.Answer(() => answer.TrySetResult(shown)));
            ((Connections)other.Handler).Handler.Decide(Handshake.MembersQuestion, reply);
        }

        var limit = other is null ? world.Network.DrawLatency() : TimeSpan.FromSeconds(5);
        world.Plan(limit, () => answer.TrySetResult(null));
        return answer.Task;
    }

    public async Task<Handshake?> AskMembersAsync(PeerAddress peer)
    {
        var answer = await AskAsync(_world, _wire.Store, peer.Host);
        return _wire.IsAlive ? answer : await new TaskCompletionSource<Handshake?>().Task;
    }

    public void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
        _listed = peers;
        _world.Network.AddressesChanged(_wire);
    }

    public void SetMembers(Member[] members)
    {
        // The addresses of former members are not remembered.
    }

    public bool IsConnected(StoreId store) => _open.Contains(store);

    // No bytes exist, so an open connection receives one in each tick.
    public IReadOnlyList<PeerTraffic> GetTraffic() =>
    [
        .. _routes.Keys.Union(_listed.Select(peer => peer.Store)).Select(store => new PeerTraffic
        {
            Store = store,
            IsConnected = IsConnected(store),
            ReceivedBytes = IsConnected(store) ? _world.Timeline.Now.Ticks : 0,
            SentBytes = 0,
            SendFailures = 0,
        }),
    ];

    public void Start(ITransportHandler handler)
    {
        _handler = handler;
        _wire.Start(this);
    }

    public void Send(StoreId to, StoreMessage message)
    {
        _world.Sent?.Invoke(message);
        if (IsConnected(to))
        {
            _wire.Send(_routes[to].Store, message);
            return;
        }

        // The reports of a dropped message name a computer that does not exist.
        var nowhere = new StoreId(~to.Value);
        _stores[nowhere] = to;
        _wire.Answer(() => _world.Network.ReportDropped(_wire, nowhere, message));
    }

    public void Expel(StoreConnection from, string reason)
    {
        Disconnect(from.Store, from.Boot, reason);
        if (!_computer.MayExpel)
        {
            _world.Fail($"{Endpoint} expels {from.Store}: {reason}");
        }
    }

    public void Disconnect(StoreId store, BootId boot, string reason) =>
        _wire.Disconnect(_routes.GetValueOrDefault(store).Store, boot, reason);

    public void SetAddresses(StoreId store, IReadOnlyList<string> addresses)
    {
        _reported[store] = addresses;
        _wire.Answer(() => _world.Network.AddressesChanged(_wire));
    }

    public void Stop() => _wire.Die();

    public void Dispose() => Stop();

    public Handshake Introduce(StoreId to) => Handler.Introduce(StoreOn(to));

    public void Decide(Handshake handshake, IHandshakeReply reply) => Handler.Decide(
        handshake,
        new Reply(reply, (reason, shown) =>
        {
            Show(shown, handshake.Boot);
            if (_refusals.Add(reason))
            {
                _events.OnRefused($"store {handshake.Store}", reason);
            }
        }));

    public void Opened(StoreConnection connection)
    {
        var store = _stores[connection.Store] = StoreOn(connection.Store);
        if (IsConnected(store))
        {
            Disconnect(store, _routes[store].Boot, "a newer connection replaces it");
            PeerLost(_routes[store]);
        }

        _routes[store] = connection;
        _open.Add(store);
        _events.OnConnected(store, ListedStores.AddressOf(connection.Store));
        Handler.Opened(Translate(connection));
    }

    public void Received(StoreConnection from, StoreMessage message)
    {
        if (IsCurrent(from))
        {
            Handler.Received(Translate(from), message);
        }
    }

    public void PeerLost(StoreConnection connection)
    {
        if (connection.Number == 0 || (IsCurrent(connection) && _open.Remove(_stores[connection.Store])))
        {
            Handler.PeerLost(Translate(connection));
        }
    }

    public void PeerStopped(StoreConnection connection) => Handler.PeerStopped(Translate(connection));

    public void PeerUnreachable(StoreId store, GroupId group) => Handler.PeerUnreachable(_stores[store], group);

    public void SnapshotUnsent(StoreId store, SnapshotFrame frame) => Handler.SnapshotUnsent(_stores[store], frame);

    // The simulated handshake has no hello after a refusal. A second process needs it to learn that it is a copy.
    private void Show(Handshake? shown, BootId to)
    {
        if (shown is null)
        {
            return;
        }

        foreach (var computer in _world.Network.Pairs.SelectMany(pair => new[] { pair.First, pair.Second }).Distinct())
        {
            if (_world.Network.TryGet(computer, out var other) && other.Handler.Introduce(_wire.Store).Boot == to)
            {
                other.Answer(() => other.Handler.Decide(shown, new Reply(inner: null, (_, _) => { })));
            }
        }
    }

    private bool IsCurrent(StoreConnection connection) => _routes[_stores[connection.Store]] == connection;

    private StoreConnection Translate(StoreConnection connection) =>
        connection with { Store = _stores[connection.Store] };

    private StoreId StoreOn(StoreId computer) =>
        _world.Network.TryGet(computer, out var other) ? ((Connections)other.Handler)._options.Store : default;

    // If another store listens at an address, it gets the hello, and the caller then ends the connection.
    private bool TryDial(StoreId computer)
    {
        var address = ListedStores.AddressOf(computer);
        var expected = _listed.Where(peer => Computer.NumberOf(peer.Host) == computer).Select(peer => peer.Store)
            .Concat(_reported.Where(one => one.Value.Contains(address, StringComparer.Ordinal)).Select(one => one.Key))
            .ToArray();
        var isExpected = expected.Contains(StoreOn(computer));
        if (!isExpected && expected.Length > 0 && _world.Network.TryGet(computer, out var other))
        {
            var hello = Handler.Introduce(expected[0]);
            other.Answer(() => other.Handler.Decide(hello, new Reply(inner: null, (_, _) => { })));
        }

        return isExpected;
    }

    private sealed class Reply(IHandshakeReply? inner, Action<string, Handshake?> refused) : IHandshakeReply
    {
        public void Accept() => inner?.Accept();

        public void Refuse(string reason, Handshake? shown = null)
        {
            refused(reason, shown);
            inner?.Refuse(reason, shown);
        }
    }
}
