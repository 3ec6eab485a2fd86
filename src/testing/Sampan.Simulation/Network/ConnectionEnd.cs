using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Simulation.Network;

/// <summary>The state of a connection as one of its ends knows it.</summary>
internal sealed class ConnectionEnd
{
    private readonly Instant[] _lastArrivals = new Instant[3];
    private readonly List<(int Priority, StoreMessage Message)> _held = [];

    /// <summary>The transport that the stream ends in.</summary>
    public SimulatedTransport? Transport { get; set; }

    /// <summary>This end's ID of the connection, while it considers it open.</summary>
    public StoreConnection? Connection { get; set; }

    /// <summary>The connection that this end considers open; 0 for none.</summary>
    public ulong Epoch { get; set; }

    /// <summary>For a broken connection: messages that would arrive after this time are lost.</summary>
    public Instant LostAfter { get; set; } = Instant.Never;

    /// <summary>Whether messages to this end are blocked.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>Blocked messages to this end.</summary>
    public List<(int Priority, StoreMessage Message)> Held => _held;

    /// <summary>A stream begins.</summary>
    public void Open(SimulatedTransport transport, StoreConnection connection, ulong epoch)
    {
        Transport = transport;
        Connection = connection;
        Epoch = epoch;
        LostAfter = Instant.Never;
        Array.Clear(_lastArrivals);
        _held.Clear();
    }

    /// <summary>This end considers the connection closed.</summary>
    public void Close()
    {
        Connection = null;
        Epoch = 0;
        _held.Clear();
    }

    /// <summary>
    /// When a message of a priority class arrives that could arrive at <paramref name="at"/>: never before an earlier
    /// one.
    /// </summary>
    public Instant Order(int lane, Instant at)
    {
        _lastArrivals[lane] = Instant.Max(_lastArrivals[lane].After(TimeSpan.FromTicks(1)), at);
        return _lastArrivals[lane];
    }
}
