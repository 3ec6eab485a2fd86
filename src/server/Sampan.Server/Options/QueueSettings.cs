using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Sampan.Base;
using Sampan.Queue.Catalog;
using Sampan.Server.Gateways;

namespace Sampan.Server.Options;

/// <summary>Reads the settings of the message queue.</summary>
internal static class QueueSettings
{
    /// <summary>The setting with the address at which the member listens.</summary>
    public const string Listen = "listen-kafka-address";

    /// <summary>The setting with the address to which clients connect.</summary>
    public const string Advertise = "advertise-kafka-address";

    /// <summary>The setting with the number of partitions of a topic that a client creates by using it.</summary>
    public const string Partitions = "kafka-default-partitions";

    /// <summary>The setting with the number of idempotent producers that a member remembers.</summary>
    public const string Producers = "kafka-max-producers";

    /// <summary>The setting with the number of offsets that a partition skips after a loss of messages.</summary>
    public const string SkipOffsets = "kafka-skip-offsets";

    /// <summary>Says where offsets continue after a loss of messages, and what consumers need then.</summary>
    public const string SkipAdvice = $"Unless {SkipOffsets} is set, new messages get the offsets of lost ones. Clients "
        + "with leader epochs notice that. Restart other consumers, and reset the offsets that are stored elsewhere.";

    /// <summary>The port at which Kafka clients look for a server.</summary>
    public const int DefaultPort = 9092;

    /// <summary>The highest value of <see cref="Partitions"/>.</summary>
    public const int PartitionsMax = 1000;

    /// <summary>The setting with the time for which a new consumer group waits for further consumers.</summary>
    internal const string RebalanceDelay = "kafka-initial-rebalance-delay";

    /// <summary>The setting with the time after which an unused consumer group is deleted.</summary>
    internal const string GroupRetention = "kafka-group-retention";

    /// <summary>The setting that refuses topics which ask for more replicas than the cluster has.</summary>
    public const string RequireReplicas = "kafka-require-replicas";

    /// <summary>The setting with the session timeout of consumers with <c>group.protocol=consumer</c>.</summary>
    internal const string SessionTimeout = "kafka-session-timeout";

    private const string Example = "10.0.0.1:9092,outside=10.0.0.1:19092";
    private const string RequestLimit = "max-request-bytes";

    // Batches of 1 MiB, the commands that move delayed messages, and large consumer groups must fit into a log entry.
    private const int RequestBytesMin = 1_572_864;

    /// <summary>Returns the listeners, beginning with the one without a name; none if no address is given.</summary>
    internal static List<NamedListener> ReadListeners(Settings settings, IReadOnlyList<IPEndPoint> others)
    {
        var (listeners, advertised) = (new List<NamedListener>(), Split(settings, Advertise));
        foreach (var (name, text) in Split(settings, Listen))
        {
            if (!ListenAddress.TryParse(text, out var endpoint))
            {
                throw settings.Wrong(
                    Listen, "an IP address of this machine or localhost, and a port, as in 127.0.0.1:9092");
            }

            if (others.Concat(listeners.Select(one => one.Endpoint)).Any(one => SettingReader.AreSame(one, endpoint)))
            {
                throw settings.Wrong(
                    Listen,
                    "an address with a different port than the client, peer and metrics URLs and other listeners");
            }

            listeners.Add(new(name, endpoint, advertised.Remove(name, out var own) ? ReadHost(settings, own) : null));
        }

        return listeners is [{ Name.Length: > 0 }, ..]
            ? throw settings.Wrong(Listen, $"a list with one address that has no name, as in {Example}")
            : advertised.Count > 0
            ? throw settings.Wrong(Advertise, $"given only together with --{Listen}, and only for the names there")
            : listeners.Count > 0 && Quantities.ParseBytes(settings[RequestLimit]) < RequestBytesMin
            ? throw settings.Wrong(RequestLimit, $"at least {RequestBytesMin} on a member with --{Listen}")
            : listeners;
    }

    /// <summary>Returns the number of <see cref="SkipOffsets"/>; null if the offsets jump to the time.</summary>
    public static long? ReadSkippedOffsets(Settings settings)
    {
        const long CountMax = 1_000_000_000_000;
        var text = settings[SkipOffsets];
        if (text is "clock")
        {
            return null;
        }

        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count <= CountMax
            ? count
            : throw settings.Wrong(SkipOffsets, $"a number from 0 to {CountMax}, or clock");
    }

    /// <summary>Returns the session timeout, which must allow several heartbeats.</summary>
    internal static TimeSpan ReadSessionTimeout(Settings settings) =>
        Quantities.ParseDuration(settings[SessionTimeout]) is { TotalSeconds: >= 3, TotalMinutes: <= 30 } time
            ? time
            : throw settings.Wrong(SessionTimeout, "a time such as 45s, from 3s to 30m");

    /// <summary>Returns the retention of groups.</summary>
    internal static TimeSpan ReadGroupRetention(Settings settings) =>
        Quantities.ParseDuration(settings[GroupRetention]) is { TotalHours: >= 1, TotalDays: <= 36_500 } time
            ? time
            : throw settings.Wrong(GroupRetention, "a time such as 12h or 30d, from 1h to 36500d");

    /// <summary>
    /// Returns the address that the cluster gives to clients; null if the member has no port for them. A member that
    /// listens on all its addresses has the host of its first client URL.
    /// </summary>
    internal static DnsEndPoint? AddressOf(ServerOptions options) =>
        options.KafkaEndpoint is { } listen ? options.KafkaAdvertised ?? DefaultOf(options, listen) : null;

    /// <summary>Returns the addresses that the cluster gives to the clients of the named listeners.</summary>
    internal static KafkaListener[] ListenersOf(ServerOptions options) =>
    [
        .. from listener in options.KafkaListeners
           let address = listener.Advertised ?? DefaultOf(options, listener.Endpoint)
           select new KafkaListener(listener.Name, address.Host, address.Port),
    ];

    /// <summary>Returns the loopback address with a port, as a setting.</summary>
    public static string Loopback(int port) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");

    /// <summary>
    /// Returns different ports of the loopback address that are free now: each preferred one if possible, otherwise, or
    /// for 0, one that the system chooses. Kafka itself often runs on the computer of a developer.
    /// </summary>
    public static int[] FindFreePorts(params IReadOnlyList<int> preferred)
    {
        var listeners = new List<Socket>();
        try
        {
            foreach (var port in preferred)
            {
                listeners.Add(TryListen(port) ?? TryListen(0)
                    ?? throw new ServerFailedException("No port of this computer is free for Kafka clients."));
            }

            return [.. listeners.Select(socket => ((IPEndPoint?)socket.LocalEndPoint)?.Port ?? 0)];
        }
        finally
        {
            listeners.ForEach(socket => socket.Dispose());
        }
    }

    private static DnsEndPoint DefaultOf(ServerOptions options, IPEndPoint listen) => new(
        listen.Address.Equals(IPAddress.Any) || listen.Address.Equals(IPAddress.IPv6Any)
            ? new Uri(options.ClientUrls[0]).IdnHost
            : listen.Address.ToString(),
        listen.Port);

    private static DnsEndPoint ReadHost(Settings settings, string text) =>
        Uri.TryCreate($"kafka://{text}", UriKind.Absolute, out var url) && url is { Port: > 0, IdnHost.Length: <= 255 }
            && text.AsSpan().IndexOfAny("/@?# ") < 0 && !SettingReader.IsWildcard(url)
            ? new DnsEndPoint(url.IdnHost, url.Port)
            : throw settings.Wrong(Advertise, "a host that clients can reach and a port, as in sampan1.example:9092");

    // Returns the addresses of a setting by their names.
    private static SortedDictionary<string, string> Split(Settings settings, string setting)
    {
        var addresses = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var part in settings[setting] is { Length: > 0 } text ? text.Split(',') : [])
        {
            var fields = part.Split('=', 2, StringSplitOptions.TrimEntries);
            if ((fields is [var name, _] && Topic.FindNameProblem(name) is not null)
                || !addresses.TryAdd(fields.Length == 2 ? fields[0] : string.Empty, fields[^1]))
            {
                throw settings.Wrong(
                    setting,
                    $"a list whose further addresses have different names of letters and digits, as in {Example}");
            }
        }

        return addresses;
    }

    private static Socket? TryListen(int port)
    {
        Socket? socket = null;
        try
        {
            socket = Transport.ListenSocket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket?.Dispose();
            return null;
        }
    }
}
