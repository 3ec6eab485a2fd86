using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.Server.Endpoints;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Transport;
using Sampan.Transport.Tls;

namespace Sampan.Server.Stores;

/// <summary>Translates the options of a server into those of its store and its certificates.</summary>
internal static class StoreSettings
{
    // A command is one byte longer than its request, and messages between members add more.
    private const int CommandOverheadBytes = 64;

    // The store replays 256 MiB of log quickly, and they are little compared to the data that it may hold.
    private const int LogSegmentsPerSnapshot = 4;

    /// <summary>The options of the store and of its port for other members.</summary>
    public static HostOptions Of(ServerOptions options, StoreEnvironment machine) => new()
    {
        Store = StoreOptionsOf(options, machine),
        Port = PortOf(options, machine.Time) with
        {
            AlsoListen = options.MorePeerEndpoints,
            // Members that are added later learn it from the others.
            AdvertisedAddress = AddressOf(options),
            Peers = PeersOf(options, static _ => true),
        },
        DataPath = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.DataPath)),
        SegmentBytes = options.SegmentBytes,
    };

    /// <summary>
    /// Reads the certificates for clients; null if no client port uses TLS. Throws <see cref="InvalidDataException"/>
    /// with a sentence.
    /// </summary>
    public static ClientPortTls? OpenClientTls(ServerOptions options, TimeProvider time, ILogger logger)
    {
        var hosts = options.ClientUrls.Select(url => UrlHost.Of(new Uri(url)))
            .Concat(options.TlsClientEndpoints.Select(endpoint => $"{endpoint.Address}"))
            .Append("localhost")
            .Distinct(StringComparer.OrdinalIgnoreCase);
        var folder = Path.Combine(Path.GetFullPath(options.DataPath), "fixtures", "client");
        return WithCertificate(
            options.ClientTls, [.. hosts], options.SelfSignedYears, time, folder) is { } settings
            ? new ClientPortTls(settings, time, logger)
            : null;
    }

    /// <summary>
    /// Prepares questions to the members of a cluster. Throws <see cref="ServerFailedException"/> if the certificates
    /// cannot be used.
    /// </summary>
    public static MembersQuestion AskMembers(ServerOptions options, TimeProvider time, IPeerEvents events)
    {
        try
        {
            return new MembersQuestion(PortOf(options, time), time, events);
        }
        catch (ArgumentException exception) when (exception.InnerException is InvalidDataException cause)
        {
            throw NoPeerTls(exception, cause);
        }
    }

    /// <summary>The certificates for members cannot be used.</summary>
    public static ServerFailedException NoPeerTls(ArgumentException exception, InvalidDataException cause) =>
        new($"TLS between members is not possible: {cause.Message}.", exception);

    /// <summary>
    /// Returns the address at which others connect to this member. It is null for a single member whose URL only itself
    /// can use.
    /// </summary>
    public static string? AddressOf(ServerOptions options) => SettingReader.IsWildcard(options.Self.PeerUrl)
        ? null
        : StoreAddress.Of(options.Self.PeerUrl).ToString();

    /// <summary>Returns the other members of the settings that are wanted, by ID, with their addresses.</summary>
    public static PeerAddress[] PeersOf(ServerOptions options, Func<ulong, bool> isWanted) =>
    [
        .. options.Members.Where(member => member.Id != options.Self.Id && isWanted(member.Id)).Select(member =>
            new PeerAddress(new StoreId(member.Id), UrlHost.Of(member.PeerUrl), member.PeerUrl.Port)),
    ];

    private static PeerTransportOptions PortOf(ServerOptions options, TimeProvider time) => new()
    {
        Store = new StoreId(options.Self.Id),
        Listen = options.PeerEndpoint,
        Tls = WithCertificate(
            options.PeerTls, [UrlHost.Of(options.Self.PeerUrl)], options.SelfSignedYears, time, folder: null),
        Peers = [],
    };

    private static TlsSettings? WithCertificate(
        TlsSettings? settings, IReadOnlyList<string> hosts, int years, TimeProvider time, string? folder) =>
        settings is { Certificate: null }
            ? settings with { SelfSigned = new(hosts, years, time, folder) }
            : settings;

    private static StoreOptions StoreOptionsOf(ServerOptions options, StoreEnvironment machine) => new()
    {
        MemberList = EtcdGroup.Id,
        FoundsAlone = options.FoundsAlone,

        // A restored cluster has another ID than its only founder computes after the loss of its disk.
        YieldsToOtherClusters = options.FoundsAlone && KnownMembers.Read(machine.Files, options.DataPath).Length == 0,
        Store = new StoreId(options.Self.Id),
        ClusterId = options.ClusterId,
        Incarnation = new Incarnation(machine.NextRandom(), machine.NextRandom()),
        Boot = new BootId(machine.NextRandom()),
        ElectionTimeout = options.ElectionTimeout,
        HeartbeatInterval = options.HeartbeatInterval,
        ElectionRoundTrip = options.ElectionRoundTrip,
        SnapshotEntries = options.SnapshotEntries,
        SnapshotLogBytes = LogSegmentsPerSnapshot * (long)options.SegmentBytes,
        SnapshotGrowthPercent = options.SnapshotGrowthPercent,
        SnapshotBytesPerSecond = options.SnapshotBytesPerSecond,
        CompactionMarginEntries = options.CompactionMarginEntries,
        CommandBytesMax = options.RequestBytesMax + CommandOverheadBytes,
    };
}
