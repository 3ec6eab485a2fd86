using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Network;

/// <summary>The transport of one process run of a store. Messages are sent at the local time of the worker.</summary>
internal sealed class SimulatedTransport : ITransport
{
    private readonly SimulatedNetwork _network;
    private readonly SimulatedProcess _process;
    private readonly SortedDictionary<StoreId, IReadOnlyList<string>> _addresses = [];
    private ITransportHandler? _handler;
    private ulong _lastConnection;

    /// <summary>Creates a transport that is not started.</summary>
    public SimulatedTransport(SimulatedNetwork network, StoreId store, SimulatedProcess process)
    {
        _network = network;
        _process = process;
        Store = store;
    }

    /// <summary>Its store.</summary>
    public StoreId Store { get; }

    /// <inheritdoc/>
    public string? AdvertisedAddress =>
        Lists is not null || _network.Listed is { HaveAddresses: true } ? ListedStores.AddressOf(Store) : null;

    /// <summary>The handler of its process run.</summary>
    public ITransportHandler Handler =>
        _handler ?? throw new InvalidOperationException("the transport was not started");

    /// <summary>Whether its own settings have a store; null if the network decides that.</summary>
    public Func<StoreId, bool>? Lists { get; init; }

    /// <summary>Called for each message when it is sent.</summary>
    public Action<StoreMessage>? Leaving { get; init; }

    /// <summary>Whether it is started and its process runs.</summary>
    public bool IsAlive { get; private set; }

    /// <inheritdoc/>
    public void Start(ITransportHandler handler)
    {
        _handler = handler;
        IsAlive = true;
        _network.Attach(this);
    }

    /// <inheritdoc/>
    public void Send(StoreId to, StoreMessage message)
    {
        if (IsAlive)
        {
            _process.Send(() =>
            {
                Leaving?.Invoke(message);
                _network.Send(this, to, message);
            });
        }
    }

    /// <summary>All simulated stores are correct, so a refused message is a bug.</summary>
    public void Expel(StoreConnection from, string reason) => throw new SimulationFailedException(
        $"store {Store} takes what store {from.Store} said for impossible: {reason}");

    /// <inheritdoc/>
    public void Disconnect(StoreId store, BootId boot, string reason)
    {
        if (IsAlive)
        {
            _process.Send(() => _network.Disconnect(this, store, boot));
        }
    }

    /// <inheritdoc/>
    public void SetAddresses(StoreId store, IReadOnlyList<string> addresses)
    {
        _addresses[store] = addresses;
        _process.Send(() => _network.AddressesChanged(this));
    }

    /// <summary>Whether it can connect to another store.</summary>
    public bool Knows(SimulatedTransport other) => (Lists?.Invoke(other.Store) ?? _network.IsListed(Store, other.Store))
        || (_addresses.TryGetValue(other.Store, out var addresses)
            && addresses.Contains(ListedStores.AddressOf(other.Store), StringComparer.Ordinal));

    /// <summary>Sends an answer at the local time of the calling worker.</summary>
    public void Answer(Action action) => _process.Send(action);

    /// <inheritdoc/>
    public void Stop() => Die();

    /// <summary>The process ended or the transport was stopped: nothing is delivered or sent anymore.</summary>
    public void Die()
    {
        if (IsAlive)
        {
            IsAlive = false;
            _network.Detach(this);
        }
    }

    /// <summary>The number of the next connection.</summary>
    public ulong NextConnection() => ++_lastConnection;
}
