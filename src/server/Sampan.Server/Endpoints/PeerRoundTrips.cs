using System.Collections.Concurrent;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.Transport;

namespace Sampan.Server.Endpoints;

/// <summary>
/// Samples the round-trip times to the other members. Runs as a job of the server; any thread can read the histograms.
/// </summary>
internal sealed class PeerRoundTrips
{
    /// <summary>The time between two samples, as in etcd.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly PeerTransport _transport;
    private readonly ConcurrentDictionary<StoreId, DurationHistogram> _histograms = new();

    /// <summary>Creates it for the connections of a transport.</summary>
    public PeerRoundTrips(PeerTransport transport) => _transport = transport;

    /// <summary>The histograms of all members to which a connection was open, in the order of their IDs.</summary>
    public IEnumerable<KeyValuePair<StoreId, DurationHistogram>> All =>
        _histograms.ToArray().OrderBy(pair => pair.Key);

    /// <summary>Takes a sample of each open connection.</summary>
    public Task SampleAsync(CancellationToken cancellation)
    {
        foreach (var peer in _transport.GetTraffic())
        {
            if (peer.RoundTrip is { } time)
            {
                _histograms.GetOrAdd(peer.Store, _ => DurationHistogram.ForRoundTrips()).Add(time);
            }
        }

        return Task.CompletedTask;
    }
}
