using System.Net;
using Sampan.Etcd.Runtime.Maintenance;
using Sampan.Io;
using Sampan.Transport.Tls;

namespace Sampan.Server.Options;

/// <summary>The validated settings of one server.</summary>
internal sealed record ServerOptions
{
    // An entry may fill at most a quarter of a segment, which is 16 MiB, including the bytes that are added to the
    // request.
    private const int RequestBytesLimit = 15 * 1024 * 1024;
    private const int EntryOverheadBytes = 64 * 1024;
    private const int HeartbeatMillisecondsMax = 60_000;

    private const int ElectionMillisecondsMin = 50;
    private const int ElectionMillisecondsMax = 600_000;
    private const int HeartbeatsInElection = 5;

    // Randomized election timeouts differ by up to a quarter of the timeout. Five rounds of votes, each with a sync,
    // must fit into that time. Otherwise candidates can split the vote again and again.
    private const int RoundTripsInElection = 20;
    private const int RoundTripMillisecondsMax = 10_000;
    private const int StreamsDefault = 4096;
    private const int StreamsMax = 1 << 28;
    private const int TxnOperationsLimit = 1_000_000;
    private const int SnapshotEntriesMin = 1;
    private const int DefaultSnapshotEntries = 100_000;
    private const int SnapshotGrowthPercentMax = 1000;

    /// <summary>The name of the member.</summary>
    public required string Name { get; init; }

    /// <summary>The data directory.</summary>
    public required string DataPath { get; init; }

    /// <summary>
    /// What fails together with this member, such as a rack or a data center; empty if unknown. The key-value store
    /// distributes the copies of a key over different zones.
    /// </summary>
    public string Zone { get; init; } = string.Empty;

    /// <summary>The addresses at which the server listens for clients.</summary>
    public required IReadOnlyList<IPEndPoint> ClientEndpoints { get; init; }

    /// <summary>Those of <see cref="ClientEndpoints"/> that use TLS.</summary>
    public IReadOnlyList<IPEndPoint> TlsClientEndpoints { get; init; } = [];

    /// <summary>The addresses of the ports for health and metrics; usually none.</summary>
    public IReadOnlyList<IPEndPoint> MetricsEndpoints { get; init; } = [];

    /// <summary>Those of <see cref="MetricsEndpoints"/> that use TLS, with the certificates for clients.</summary>
    public IReadOnlyList<IPEndPoint> TlsMetricsEndpoints { get; init; } = [];

    /// <summary>The address at which the server answers DNS queries for services; null: none.</summary>
    public IPEndPoint? DnsEndpoint { get; init; }

    /// <summary>The address at which the server answers clients of Consul; null: none.</summary>
    public IPEndPoint? ConsulEndpoint { get; init; }

    /// <summary>The address at which the server listens for Kafka clients; null: none.</summary>
    public IPEndPoint? KafkaEndpoint { get; init; }

    /// <summary>The address at which Kafka clients reach this member; null: other options determine it.</summary>
    public DnsEndPoint? KafkaAdvertised { get; init; }

    /// <summary>The further ports for Kafka clients.</summary>
    internal IReadOnlyList<NamedListener> KafkaListeners { get; init; } = [];

    /// <summary>The session timeout of consumers with <c>group.protocol=consumer</c>.</summary>
    internal TimeSpan KafkaSessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>The partitions of a topic that is created on first use; 0: no topic is created that way.</summary>
    public int KafkaDefaultPartitions { get; init; } = 3;

    /// <summary>How long the first rebalance of a consumer group waits for another consumer.</summary>
    internal TimeSpan KafkaRebalanceDelay { get; init; }

    /// <summary>The time after which a consumer group without members and commits is deleted.</summary>
    internal TimeSpan KafkaGroupRetention { get; init; } = TimeSpan.FromDays(7);

    /// <summary>Whether a topic that asks for more replicas than the cluster has is refused.</summary>
    internal bool KafkaRequiresReplicas { get; init; }

    /// <summary>The offsets that a partition skips after a recovery or a rescue; null if it jumps.</summary>
    internal long? KafkaSkippedOffsets { get; init; }

    /// <summary>The most producers that all partitions remember together; 0: it depends on the memory.</summary>
    internal long KafkaProducersMax { get; init; }

    /// <summary>The URLs that the member list shows to clients.</summary>
    public required IReadOnlyList<string> ClientUrls { get; init; }

    /// <summary>The address at which the server listens for other members.</summary>
    public required IPEndPoint PeerEndpoint { get; init; }

    /// <summary>More addresses at which it listens for them; usually none.</summary>
    public IReadOnlyList<IPEndPoint> MorePeerEndpoints { get; init; } = [];

    /// <summary>The initial members of the cluster.</summary>
    public required IReadOnlyList<ClusterMember> Members { get; init; }

    /// <summary>This member.</summary>
    public required ClusterMember Self { get; init; }

    /// <summary>Whether this member founds the cluster, unless it has done so: the state is <c>new</c>.</summary>
    public required bool IsNewCluster { get; init; }

    /// <summary>The interval between heartbeats of a leader.</summary>
    public required TimeSpan HeartbeatInterval { get; init; }

    /// <summary>The time without messages from the leader after which a follower starts an election.</summary>
    public required TimeSpan ElectionTimeout { get; init; }

    /// <summary>The longest expected time from a vote request to its response, including one sync.</summary>
    public required TimeSpan ElectionRoundTrip { get; init; }

    /// <summary>The minimum number of entries between two snapshots.</summary>
    public required ulong SnapshotEntries { get; init; }

    /// <summary>
    /// The size that the log must reach since the last snapshot before the next one, in percent of that snapshot's
    /// size.
    /// </summary>
    public required int SnapshotGrowthPercent { get; init; }

    /// <summary>The bandwidth of all snapshots that this member sends; 0 for no limit.</summary>
    internal long SnapshotBytesPerSecond { get; init; }

    /// <summary>The maximum size of a request in bytes.</summary>
    public required int RequestBytesMax { get; init; }

    /// <summary>The maximum number of concurrent calls on a connection of a client.</summary>
    public int StreamsPerConnectionMax { get; init; } = StreamsDefault;

    /// <summary>The maximum number of operations in a transaction.</summary>
    public required int TxnOperationsMax { get; init; }

    /// <summary>How long the token of a user is valid after the login; null: no limit.</summary>
    public TimeSpan? TokenLifetime { get; init; }

    /// <summary>
    /// How long a token is valid after its last use; null: no limit. etcd's limit is five minutes, so its clients that
    /// never log in again keep working.
    /// </summary>
    public TimeSpan? TokenIdleLimit { get; init; }

    /// <summary>The keys of JSON Web Tokens; null: users get tokens of this cluster only.</summary>
    internal JwtSettings? Jwt { get; init; }

    /// <summary>The quota: the bytes of data above which the store refuses puts.</summary>
    public required long QuotaBytes { get; init; }

    /// <summary>The time between two comparisons of the members' data; null: it is not compared.</summary>
    public TimeSpan? HashInterval { get; init; }

    /// <summary>The time between two checks of all files; zero: they are not checked.</summary>
    internal TimeSpan FileCheckInterval { get; init; }

    /// <summary>How much history automatic compactions keep; null: it has no fixed length.</summary>
    public HistoryRetention? Retention { get; init; }

    /// <summary>Whether the member compacts the history when the quota or the memory limit is near.</summary>
    internal bool CompactsNearLimit { get; init; } = true;

    /// <summary>The origins of the web pages that may use the JSON API; <c>*</c> for all.</summary>
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Whether the client ports serve the page of the cluster, at <c>/ui/</c>.</summary>
    public bool HasPage { get; init; }

    /// <summary>The file that names the receivers of alarms; empty: alarms are only logged.</summary>
    public string AlarmFilePath { get; init; } = string.Empty;

    /// <summary>The folder with the passwords and rights of users; empty: none.</summary>
    internal string UsersPath { get; init; } = string.Empty;

    /// <summary>The time within which the first backup must succeed; zero: none is expected; null: not set.</summary>
    internal TimeSpan? FirstBackupWithin { get; init; }

    /// <summary>The roots whose alarms are sent besides those of the default root; null: all with services.</summary>
    internal IReadOnlyList<string>? MoreAlarmRoots { get; init; }

    /// <summary>The name of the cluster in alarm messages; empty: its ID.</summary>
    public string ClusterName { get; init; } = string.Empty;

    /// <summary>The interval between progress notifications of watchers that have no events.</summary>
    public TimeSpan WatchProgressInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The number of entries that a log keeps before a snapshot, for followers that lag.</summary>
    public ulong CompactionMarginEntries { get; init; } = 5_000;

    /// <summary>The size of a segment of the log in bytes.</summary>
    public int SegmentBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// For tests: the size of the queue's files and the distance of its checkpoints, equal on all members; 0: default.
    /// </summary>
    public int QueueFileBytes { get; init; }

    /// <summary>TLS for <see cref="TlsClientEndpoints"/>; null if there are none.</summary>
    internal TlsSettings? ClientTls { get; init; }

    /// <summary>Whether the common name of a client's certificate is the name of its user.</summary>
    internal bool AreCertificatesUsers { get; init; }

    /// <summary>TLS for connections between members; null: none.</summary>
    internal TlsSettings? PeerTls { get; init; }

    /// <inheritdoc cref="TlsReader.IsPeerPortUndecided"/>
    internal bool IsPeerPortUndecided { get; init; }

    /// <summary>How long self-signed certificates are valid.</summary>
    internal int SelfSignedYears { get; init; } = 1;

    /// <summary>Settings of etcd that were given but have no effect. The log lists them.</summary>
    public IReadOnlyList<string> IgnoredVariables { get; init; } = [];

    /// <summary>
    /// Whether changes of members are refused while the quorum is at risk (<c>--strict-reconfig-check</c>).
    /// </summary>
    public bool IsStrict { get; init; } = true;

    /// <summary>The ID of the cluster.</summary>
    public ulong ClusterId => JoinedClusterId ?? ClusterMember.ClusterIdOf(Members);

    /// <summary>
    /// Whether this member founds the cluster alone, at an address that other machines can dial. No other founder can
    /// then notice that it has lost its disk.
    /// </summary>
    internal bool FoundsAlone => IsNewCluster && Members is [{ PeerUrl: { IsLoopback: false } url }]
        && !SettingReader.IsWildcard(url);

    /// <summary>The stored ID, or that of the joined cluster; null if it follows from the initial members.</summary>
    internal ulong? JoinedClusterId { get; init; }

    /// <summary>
    /// Reads and validates the settings, also against each other. Throws <see cref="SettingException"/> for a wrong
    /// one, with its name, its value and the allowed values. Does not use the disk or the network.
    /// </summary>
    public static ServerOptions From(Settings settings) => From(settings, hasMembers: false);

    /// <summary>The same. If the data directory has recorded the members, any list of founders is accepted.</summary>
    internal static ServerOptions From(Settings settings, bool hasMembers)
    {
        var reader = new SettingReader(settings);
        var name = NameOf(settings);
        var members = hasMembers ? ListedIn(settings, reader, name) : MembersOf(settings, reader, name);
        var (heartbeat, election, roundTrip) = TimesOf(settings, reader);
        var quota = reader.Bytes("quota-backend-bytes", -1, long.MaxValue);
        var snapshotEntries = reader.Number("snapshot-count", 0, long.MaxValue);
        var (clients, peers) = EndpointsOf(settings, reader);
        var (clientUrls, self) = (reader.Urls("listen-client-urls"), SelfOf(members, name));
        var tls = new TlsReader(settings, reader);
        var metrics = MetricsUrls.Read(settings, reader, [.. peers, .. clients], clientUrls.Exists(TlsReader.IsTls));
        var kafka = QueueSettings.ReadListeners(settings, [.. peers, .. clients, .. metrics.All]);
        return new ServerOptions
        {
            Name = name,
            DataPath = DataPathOf(settings, name),
            Zone = ZoneOf(settings),
            ClientEndpoints = clients,
            TlsClientEndpoints = [.. clients.Where((_, i) => TlsReader.IsTls(clientUrls[i]))],
            MetricsEndpoints = metrics.All,
            TlsMetricsEndpoints = metrics.Tls,
            DnsEndpoint = DnsAddress.Read(settings),
            ConsulEndpoint = ConsulAddress.Read(settings, clientUrls),
            ClientTls = tls.Clients(clientUrls),
            AreCertificatesUsers = reader.Switch("client-cert-auth"),
            PeerTls = tls.Peers(
                reader.Urls("listen-peer-urls"), hasMembers ? [self] : members, self, hasPeers: members.Count > 1),
            IsPeerPortUndecided = tls.IsPeerPortUndecided(peers),
            SelfSignedYears = tls.SelfSignedYears,
            ClientUrls = ClientUrlsOf(settings, reader, members.Count),
            PeerEndpoint = peers[0],
            MorePeerEndpoints = peers[1..],
            Members = members,
            Self = self,
            IsNewCluster = IsNew(settings),
            HeartbeatInterval = TimeSpan.FromMilliseconds(heartbeat),
            ElectionTimeout = TimeSpan.FromMilliseconds(election),
            ElectionRoundTrip = TimeSpan.FromMilliseconds(roundTrip),
            SnapshotEntries = snapshotEntries == 0 ? DefaultSnapshotEntries : (ulong)snapshotEntries,
            SnapshotGrowthPercent = (int)reader.Number("snapshot-growth", 0, SnapshotGrowthPercentMax),
            SnapshotBytesPerSecond = reader.Bandwidth("snapshot-bytes-per-second"),
            RequestBytesMax = (int)reader.Bytes("max-request-bytes", 1, RequestBytesLimit),
            StreamsPerConnectionMax = StreamsOf(reader),
            TxnOperationsMax = (int)reader.Number("max-txn-ops", 1, TxnOperationsLimit),
            IsStrict = reader.Switch("strict-reconfig-check"),
            Origins = reader.Origins("cors"),
            HasPage = reader.Switch("enable-ui"),
            AlarmFilePath = settings["alarm-file"],
            UsersPath = settings["users-dir"],
            FirstBackupWithin = settings.IsGiven("first-backup-within")
                ? reader.Duration("first-backup-within", TimeSpan.FromMinutes(1))
                : null,
            MoreAlarmRoots = settings.IsGiven(AlarmRoots.Name) ? AlarmRoots.Read(settings, reader) : null,
            ClusterName = ClusterNameOf(settings),
            WatchProgressInterval = WatchProgressOf(settings, reader),
            TokenLifetime = reader.Seconds("auth-token-ttl", 0, int.MaxValue) is > 0 and var seconds
                ? TimeSpan.FromSeconds(seconds)
                : null,
            TokenIdleLimit = settings.IsGiven("auth-token-ttl") ? null : TimeSpan.FromHours(1),
            FileCheckInterval = reader.Duration("file-check-time", TimeSpan.FromSeconds(10)),
            HashInterval = reader.Duration(CurrentName(settings, "corrupt-check-time"), TimeSpan.FromSeconds(10))
                is var hashes && hashes > TimeSpan.Zero ? hashes : null,
            Retention = RetentionSettings.Read(settings),
            CompactsNearLimit = !settings.IsGiven("auto-compaction-retention"),
            Jwt = JwtSettings.Read(settings),
            IgnoredVariables = settings.Ignored,
            QuotaBytes = quota == 0 ? MemoryBudget.OfProcess().QuotaBytes : quota < 0 ? long.MaxValue : quota,
        }.WithKafka(settings, reader, kafka);
    }

    /// <summary>
    /// Throws <see cref="ArgumentException"/> for a wrong option, with its name, its value and the allowed values. The
    /// result of <see cref="From"/> is always valid.
    /// </summary>
    public void Validate()
    {
        Require(Name.Length > 0, nameof(Name), Name, "a name");
        Require(DataPath.Length > 0, nameof(DataPath), DataPath, "a directory");
        Require(ClientEndpoints.Count > 0, nameof(ClientEndpoints), "empty", "at least one");
        Require(Members.Contains(Self), nameof(Members), string.Join(", ", Members), $"a list with {Self}");
        Require(
            HeartbeatInterval >= TimeSpan.FromMilliseconds(1),
            nameof(HeartbeatInterval),
            $"{HeartbeatInterval}",
            "at least a millisecond");
        Require(
            ElectionTimeout >= HeartbeatsInElection * HeartbeatInterval
                && ElectionTimeout > RoundTripsInElection * ElectionRoundTrip && ElectionRoundTrip > TimeSpan.Zero,
            nameof(ElectionTimeout),
            $"{ElectionTimeout}",
            $"at least {HeartbeatsInElection} times HeartbeatInterval and above {RoundTripsInElection} times "
            + $"ElectionRoundTrip ({ElectionRoundTrip}), which is above 0");
        Require(
            SnapshotEntries >= SnapshotEntriesMin,
            nameof(SnapshotEntries),
            $"{SnapshotEntries}",
            $"at least {SnapshotEntriesMin}");
        Require(
            SnapshotGrowthPercent is >= 0 and <= SnapshotGrowthPercentMax,
            nameof(SnapshotGrowthPercent),
            $"{SnapshotGrowthPercent}",
            $"from 0 to {SnapshotGrowthPercentMax}");
        Require(
            RequestBytesMax is >= 1 and <= RequestBytesLimit,
            nameof(RequestBytesMax),
            $"{RequestBytesMax}",
            $"from 1 to {RequestBytesLimit}");
        Require(TxnOperationsMax >= 1, nameof(TxnOperationsMax), $"{TxnOperationsMax}", "at least 1");
        Require(
            KafkaDefaultPartitions is >= 0 and <= QueueSettings.PartitionsMax,
            nameof(KafkaDefaultPartitions),
            $"{KafkaDefaultPartitions}",
            $"from 0 to {QueueSettings.PartitionsMax}");
        Require(QuotaBytes >= 1, nameof(QuotaBytes), $"{QuotaBytes}", "at least 1");
        Require(
            SegmentBytes / 4 >= RequestBytesMax + EntryOverheadBytes,
            nameof(SegmentBytes),
            $"{SegmentBytes}",
            $"at least 4 times the largest entry, RequestBytesMax ({RequestBytesMax}) and {EntryOverheadBytes}");
    }

    // Returns the name by which a setting is given: until etcd 3.5, some begin with "experimental".
    private static string CurrentName(Settings settings, string name) =>
        !settings.IsGiven(name) && settings.IsGiven($"experimental-{name}") ? $"experimental-{name}" : name;

    private static TimeSpan WatchProgressOf(Settings settings, SettingReader reader)
    {
        var name = CurrentName(settings, "watch-progress-notify-interval");
        var interval = reader.Duration(name, TimeSpan.FromMilliseconds(100));
        return interval == TimeSpan.Zero ? TimeSpan.FromMinutes(10) : interval;
    }

    private static (long Heartbeat, long Election, long RoundTrip) TimesOf(Settings settings, SettingReader reader)
    {
        const string Election = "election-timeout";
        const string RoundTrip = "election-round-trip";
        var heartbeat = reader.Milliseconds("heartbeat-interval", 1, HeartbeatMillisecondsMax);
        var election = reader.Milliseconds(Election, ElectionMillisecondsMin, ElectionMillisecondsMax);
        var roundTrip = reader.Milliseconds(RoundTrip, 1, RoundTripMillisecondsMax);
        if (!settings.IsGiven(RoundTrip))
        {
            // A short election timeout, such as users of etcd choose, is meant for a fast network and fast disks.
            roundTrip = Math.Min(roundTrip, (election - 1) / RoundTripsInElection);
        }

        if (election < HeartbeatsInElection * heartbeat)
        {
            throw settings.Wrong(
                Election, $"at least {HeartbeatsInElection} times --heartbeat-interval, which is {heartbeat}");
        }

        return election > RoundTripsInElection * roundTrip
            ? (heartbeat, election, roundTrip)
            : throw settings.Wrong(
                Election, $"above {RoundTripsInElection} times --{RoundTrip}, which is {roundTrip}");
    }

    /// <summary>Reads the name of the member.</summary>
    internal static string NameOf(Settings settings)
    {
        var name = settings["name"];
        return name.Length == 0 || name.AsSpan().IndexOfAny("=,/\\ ") >= 0 || name.Any(char.IsControl)
            ? throw settings.Wrong("name", "a name without '=', ',', slashes and spaces")
            : name;
    }

    // Messages contain the name in Markdown and between quotes.
    private static string ClusterNameOf(Settings settings) =>
        settings["cluster-name"] is { Length: <= 64 } name
            && name.All(character => char.IsLetterOrDigit(character) || character is '.' or '-' or '_')
            ? name
            : throw settings.Wrong("cluster-name", "a name of up to 64 letters, digits, dots, hyphens and underscores");

    // Rules name zones in lists.
    private static string ZoneOf(Settings settings) =>
        settings["zone"] is var zone && (zone.Contains(',', StringComparison.Ordinal) || zone.Any(char.IsControl))
            ? throw settings.Wrong("zone", "a name without commas")
            : zone;

    /// <summary>Reads the data directory.</summary>
    internal static string DataPathOf(Settings settings, string name) =>
        !FileNames.IsPath(settings["data-dir"])
            ? throw settings.Wrong("data-dir", "the path of a directory; JSON needs two backslashes for one")
            : FileNames.Resolve(
                settings["data-dir"].Length > 0 ? settings["data-dir"] : FileNames.Of($"{name}.sampan"));

    /// <summary>Reads the initial members.</summary>
    internal static List<ClusterMember> MembersOf(Settings settings, SettingReader reader, string name)
    {
        const string Advertised = "initial-advertise-peer-urls";
        const string Cluster = "initial-cluster";
        var token = settings["initial-cluster-token"];
        var advertised = reader.SingleUrl(Advertised);
        var members = reader.Members(Cluster, token);
        if (members.Count == 0)
        {
            if (!IsNew(settings))
            {
                throw settings.Wrong(Cluster, "the list of all members when --initial-cluster-state is existing");
            }

            members = [ClusterMember.Of(name, advertised, token)];
        }

        var self = members.SingleOrDefault(member => string.Equals(member.Name, name, StringComparison.Ordinal))
            ?? throw settings.Wrong(Cluster, $"a list that contains this member, '{name}', once");
        if (advertised != self.PeerUrl)
        {
            throw settings.Wrong(
                Advertised, $"the URL that --{Cluster} gives '{name}', {ClusterMember.Text(self.PeerUrl)}");
        }

        // A cluster with one member does not need an address that others can reach. `docker run` examples for etcd use
        // 0.0.0.0.
        return members.Count == 1 || !members.Exists(member => SettingReader.IsWildcard(member.PeerUrl))
            ? members
            : throw settings.Wrong(
                settings.IsGiven(Cluster) ? Cluster : Advertised, "addresses that others can reach, not 0.0.0.0");
    }

    private static List<ClusterMember> ListedIn(Settings settings, SettingReader reader, string name)
    {
        var token = settings["initial-cluster-token"];
        var self = ClusterMember.Of(name, reader.SingleUrl("initial-advertise-peer-urls"), token);
        try
        {
            var others = reader.Members("initial-cluster", token)
                .Where(member => member.Id != self.Id && !string.Equals(member.Name, name, StringComparison.Ordinal));
            return [self, .. others];
        }
        catch (SettingException)
        {
            return [self];
        }
    }

    private static (List<IPEndPoint> Clients, List<IPEndPoint> Peers) EndpointsOf(
        Settings settings, SettingReader reader)
    {
        const string Clients = "listen-client-urls";
        const string Peers = "listen-peer-urls";
        var peers = reader.Endpoints(Peers);
        var clients = reader.Endpoints(Clients);
        return clients.Exists(client => peers.Exists(peer => SettingReader.AreSame(client, peer)))
            ? throw settings.Wrong(Clients, $"a URL with a different port than --{Peers}, {settings[Peers]}")
            : (clients, peers);
    }

    private static List<string> ClientUrlsOf(Settings settings, SettingReader reader, int members)
    {
        const string Advertised = "advertise-client-urls";
        const string Listen = "listen-client-urls";
        var urls = reader.Urls(settings[Advertised].Length > 0 ? Advertised : Listen);
        return urls.Exists(SettingReader.IsWildcard) && (members > 1 || !settings.IsGiven(Advertised))
            ? throw settings.Wrong(
                Advertised, $"given when --{Listen} names no address that clients could use")
            : urls.ConvertAll(ClusterMember.Text);
    }

    private static ClusterMember SelfOf(List<ClusterMember> members, string name) =>
        members.Single(member => string.Equals(member.Name, name, StringComparison.Ordinal));

    private static bool IsNew(Settings settings) => settings["initial-cluster-state"] switch
    {
        "new" => true,
        "existing" => false,
        _ => throw settings.Wrong("initial-cluster-state", "new or existing"),
    };

    private static void Require(bool condition, string setting, string value, string allowed)
    {
        if (!condition)
        {
            throw new ArgumentException($"{setting} is {value}; it must be {allowed}.", setting);
        }
    }

    // etcd's default is the largest number of 32 bits.
    private static int StreamsOf(SettingReader reader) =>
        (int)Math.Min(reader.Number("max-concurrent-streams", 1, uint.MaxValue), StreamsMax);

    private ServerOptions WithKafka(Settings settings, SettingReader reader, List<NamedListener> kafka) => this with
    {
        KafkaEndpoint = kafka.FirstOrDefault()?.Endpoint,
        KafkaAdvertised = kafka.FirstOrDefault()?.Advertised,
        KafkaListeners = [.. kafka.Skip(1)],
        KafkaSessionTimeout = QueueSettings.ReadSessionTimeout(settings),
        KafkaGroupRetention = QueueSettings.ReadGroupRetention(settings),
        KafkaSkippedOffsets = QueueSettings.ReadSkippedOffsets(settings),
        KafkaProducersMax = reader.Number(QueueSettings.Producers, 0, int.MaxValue),
        KafkaRequiresReplicas = reader.Switch(QueueSettings.RequireReplicas),
        KafkaDefaultPartitions = (int)reader.Number(QueueSettings.Partitions, 0, QueueSettings.PartitionsMax),
        KafkaRebalanceDelay =
            TimeSpan.FromMilliseconds(reader.Milliseconds(QueueSettings.RebalanceDelay, 0, 60_000)),
    };
}
