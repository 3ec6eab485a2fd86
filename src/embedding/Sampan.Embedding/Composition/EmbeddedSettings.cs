using System.Net.Sockets;
using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.Store;
using Sampan.Transport;

namespace Sampan.Composition;

/// <summary>Translates the settings of an embedded store, which are valid, into those of its host.</summary>
internal static class EmbeddedSettings
{
    // A store writes several empty segments at its first start, so they are smaller than a server's.
    private const int SegmentBytes = 16 * 1024 * 1024;

    /// <summary>The settings of the host.</summary>
    public static HostOptions Of(SampanOptions options, StoreEnvironment environment)
    {
        var interval = options.ElectionTimeout / 10;
        return new HostOptions
        {
            Store = new StoreOptions
            {
                Store = new StoreId(options.Store),
                ClusterId = RandomBits.Of(options.Cluster.Trim()),
                Incarnation = new Incarnation(environment.NextRandom(), environment.NextRandom()),
                Boot = new BootId(environment.NextRandom()),
                ElectionTimeout = options.ElectionTimeout,
                HeartbeatInterval = interval,
                ElectionRoundTrip = interval / 10,
                MayBeReadmitted = true,
                LeaseReads = options.LeaseReads,
                SnapshotBytesPerSecond = options.SnapshotBytesPerSecond,
                SnapshotLogBytes = options.SnapshotLogBytes > 0 ? options.SnapshotLogBytes : 4L * SegmentBytes,

                // Each snapshot delays the syncs of the log. This is the factor of the Raft thesis, section 5.1.2.
                SnapshotGrowthPercent = 400,
                LongReplayBytes = options.SnapshotLogBytes > 0 ? options.SnapshotLogBytes : 8L * SegmentBytes,
                SnapshotInterval = TimeSpan.FromSeconds(5),
            },
            Port = options.Stores.Count == 0 ? null : PortOf(options),
            DataPath = options.FullDataPath,
            SegmentBytes = Math.Max(SegmentBytes, StoreBuilder.SegmentBytesOf(options.GroupsMax)),
        };
    }

    /// <summary>The other stores in the settings.</summary>
    public static PeerAddress[] PeersOf(SampanOptions options) =>
    [
        .. options.Stores.Where(store => store.Key != options.Store).OrderBy(store => store.Key).Select(store =>
        {
            var address = AddressText.Read(store.Value);
            return new PeerAddress(new StoreId(store.Key), address.Host, address.Port);
        }),
    ];

    /// <summary>Explains why the port of a store cannot be opened.</summary>
    public static string ExplainPort(SampanOptions options, SocketException exception)
    {
        var reason = exception.SocketErrorCode == SocketError.AddressAlreadyInUse
            ? "the port is in use"
            : exception.Message.TrimEnd('.');
        return $"Cannot listen for other stores at {OwnAddressOf(options)} (setting Stores:{options.Store}): {reason}.";
    }

    private static StoreAddress OwnAddressOf(SampanOptions options) => AddressText.Read(options.Stores[options.Store]);

    private static PeerTransportOptions PortOf(SampanOptions options) => new()
    {
        Store = new StoreId(options.Store),
        Listen = AddressText.EndpointOf(OwnAddressOf(options)),
        AdvertisedAddress = OwnAddressOf(options).ToString(),
        Peers = PeersOf(options),
        Certificates = options.Certificates is not { IsNone: false } files
            ? null
            : new PeerCertificates
            {
                CertificatePath = files.Certificate,
                KeyPath = files.Key,
                AuthorityPath = files.Authority,
            },
    };
}
