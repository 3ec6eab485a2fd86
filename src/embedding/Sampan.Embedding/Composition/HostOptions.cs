using Sampan.Io;
using Sampan.MultiRaft;
using Sampan.Transport;

namespace Sampan.Composition;

/// <summary>The settings of a store and of its port, from which <see cref="StoreHost"/> composes it.</summary>
internal sealed record HostOptions
{
    private static readonly TimeSpan _slowCallMin = TimeSpan.FromMilliseconds(1);

    /// <summary>The store; the host adds the peers of the port.</summary>
    public required StoreOptions Store { get; init; }

    /// <summary>The port for other stores. Null if there are none, so that no port is opened.</summary>
    public required PeerTransportOptions? Port { get; init; }

    /// <summary>The data directory.</summary>
    public required string DataPath { get; init; }

    /// <summary>The size of a log segment.</summary>
    public required int SegmentBytes { get; init; }

    /// <summary>When a step of a worker counts as slow or stalled.</summary>
    public WorkerThreadOptions Watch
    {
        get
        {
            var half = Store.HeartbeatInterval / 2;
            return new WorkerThreadOptions
            {
                SlowCallLimit = half > _slowCallMin ? half : _slowCallMin,
                StallLimit = Store.ElectionTimeout,
            };
        }
    }
}
