using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Network;
using Sampan.Testing.Workers;
using Sampan.Transport;

namespace Sampan.Lives.Tests.Machines;

/// <summary>The port of one process in the simulated network.</summary>
internal sealed class Connections : IPeerNetwork
{
    private readonly World _world;
    private readonly SimulatedTransport _transport;
    private readonly StorePair[] _pairs;
    private readonly SortedSet<StoreId> _known = [];
    private IReadOnlyList<PeerAddress> _listed;

    public Connections(World world, SimulatedProcess process, PeerTransportOptions options)
    {
        _world = world;
        _listed = options.Peers;
        _pairs = [.. world.Network.Pairs.Where(pair => pair.First == options.Store || pair.Second == options.Store)];
        _transport = new SimulatedTransport(world.Network, options.Store, process)
        {
            Lists = store => _listed.Any(peer => peer.Store == store),
        };
    }

    public ITransport Messages => _transport;

    public string Endpoint => ListedStores.AddressOf(_transport.Store);

    private IEnumerable<StoreId> Connected => _pairs.Select(pair => pair.PeerOf(_transport)).OfType<StoreId>();

    public void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
        _listed = peers;
        _world.Network.AddressesChanged(_transport);
    }

    public bool IsConnected(StoreId store) => Connected.Contains(store);

    // No bytes exist, so an open connection receives one in each tick.
    public IReadOnlyList<PeerTraffic> GetTraffic()
    {
        var connected = Connected.ToHashSet();
        _known.UnionWith(connected.Concat(_listed.Select(peer => peer.Store)));
        return
        [
            .. _known.Select(store => new PeerTraffic
            {
                Store = store,
                IsConnected = connected.Contains(store),
                ReceivedBytes = connected.Contains(store) ? _world.Timeline.Now.Ticks : 0,
                SentBytes = 0,
                SendFailures = 0,
            }),
        ];
    }

    public Task<Handshake?> AskMembersAsync(PeerAddress peer)
    {
        var answer = new TaskCompletionSource<Handshake?>();
        var isRunning = _world.Network.TryGet(peer.Store, out var other);
        other?.Handler.Decide(Handshake.MembersQuestion, new Reply(shown => other.Answer(() => End(shown))));
        _world.Plan(isRunning ? TimeSpan.FromSeconds(5) : _world.Network.DrawLatency(), () => End(shown: null));
        return answer.Task;

        void End(Handshake? shown) => _ = _transport.IsAlive && answer.TrySetResult(shown);
    }

    public void Dispose() => _transport.Die();

    private sealed class Reply(Action<Handshake?> refused) : IHandshakeReply
    {
        public void Accept() => Assert.Fail("A question was accepted as a store.");

        public void Refuse(string reason, Handshake? shown = null) => refused(shown);
    }
}
