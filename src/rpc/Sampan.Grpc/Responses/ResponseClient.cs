using Microsoft.AspNetCore.Connections.Features;

namespace Sampan.Grpc.Responses;

/// <summary>What a <see cref="ResponseBudget"/> knows of a connection. The lock of the budget guards it.</summary>
internal sealed class ResponseClient(IConnectionLifetimeFeature? connection)
{
    private const int ProgressBytes = 128 * 1024;

    /// <summary>Closes the connection; null for calls from inside the process.</summary>
    public IConnectionLifetimeFeature? Connection => connection;

    /// <summary>The leases that wait for bytes, the oldest first.</summary>
    public LinkedList<ResponseLease> Waiting { get; } = [];

    /// <summary>The number of leases that refer to this object.</summary>
    public int Leases { get; set; }

    /// <summary>The number of leases whose bytes wait for the client.</summary>
    public int Sending { get; set; }

    /// <summary>The bytes of all leases.</summary>
    public long HeldBytes { get; set; }

    /// <summary>The bytes that the client has accepted since it last made progress.</summary>
    public long AcceptedBytes { get; set; }

    /// <summary>The number of ticks since it last made progress.</summary>
    public int SlowTicks { get; private set; }

    /// <summary>Counts a tick of the budget.</summary>
    public void Tick()
    {
        SlowTicks++;
        if (Sending == 0 || AcceptedBytes >= Math.Min(HeldBytes, ProgressBytes))
        {
            SlowTicks = 0;
            AcceptedBytes = 0;
        }
    }
}
