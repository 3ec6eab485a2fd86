using System.Globalization;
using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>Derives the settings of the Kafka client from those of the connection to the cluster.</summary>
internal static class KafkaSettings
{
    /// <summary>The setting with the Kafka addresses of the members.</summary>
    public const string Addresses = "SampanServices:Kafka";

    private const int DefaultPort = 9092;

    // With other values, messages could be lost, doubled or reordered.
    private static readonly string[] _fixed =
    [
        "acks", "enable.idempotence", "transactional.id", "group.id", "group.protocol", "enable.auto.commit",
        "enable.auto.offset.store", "enable.partition.eof", "partition.assignment.strategy",
    ];

    /// <summary>Applies the changes of the application, or throws if one would break a guarantee.</summary>
    public static void Change<T>(T config, IEnumerable<Action<T>> changes)
        where T : ClientConfig
    {
        var before = _fixed.Select(config.Get).ToList();
        foreach (var change in changes)
        {
            change(config);
        }

        if (_fixed.Where((name, i) => !string.Equals(config.Get(name), before[i], StringComparison.Ordinal))
            .FirstOrDefault() is { } changed)
        {
            throw new InvalidOperationException(
                $"The Kafka setting {changed} was changed to \"{config.Get(changed)}\". These settings cannot be "
                + $"changed: {string.Join(", ", _fixed)}.");
        }
    }

    /// <summary>Returns the settings that producers and consumers share.</summary>
    /// <param name="addresses">The values of <see cref="Addresses"/>. Each can be a list with commas.</param>
    /// <param name="cluster">The settings of the connection.</param>
    /// <param name="endpoints">The endpoints of the connection.</param>
    public static Dictionary<string, string> Of(
        IEnumerable<string> addresses, EtcdClientOptions cluster, IReadOnlyList<Uri> endpoints)
    {
        if (cluster.Tls is not null)
        {
            throw new ArgumentException(
                "The Kafka client cannot use the setting Tls. Set TrustedCaFile, CertificateFile and KeyFile instead.",
                nameof(cluster));
        }

        string[] given =
        [
            .. addresses.SelectMany(list => list.Split([',', ';', ' '], StringSplitOptions.RemoveEmptyEntries))
                .Select(Check),
        ];
        var isTls = endpoints.Any(endpoint => endpoint.Scheme is "https");
        var config = new ClientConfig
        {
            BootstrapServers = string.Join(
                ',',
                given.Length > 0
                    ? given
                    : endpoints.Select(endpoint => $"{endpoint.Host}:{DefaultPort}").Distinct(StringComparer.Ordinal)),
            SecurityProtocol = (isTls, cluster.UserName) switch
            {
                (true, null) => SecurityProtocol.Ssl,
                (true, _) => SecurityProtocol.SaslSsl,
                (false, null) => SecurityProtocol.Plaintext,
                (false, _) => SecurityProtocol.SaslPlaintext,
            },
            SaslMechanism = cluster.UserName is null ? null : SaslMechanism.Plain,
            SaslUsername = cluster.UserName,
            SaslPassword = cluster.Password,
            SslCaLocation = cluster.TrustedCaFile,
            SslCertificateLocation = cluster.CertificateFile,
            SslKeyLocation = cluster.KeyFile,
            AllowAutoCreateTopics = true,
            SocketKeepaliveEnable = true,
            SocketNagleDisable = true,
            ReconnectBackoffMaxMs = 1000,
        };
        return new Dictionary<string, string>(config, StringComparer.Ordinal);
    }

    private static string Check(string address)
    {
        var colon = address.LastIndexOf(':');
        return colon > 0 && !address.Contains('/', StringComparison.Ordinal)
            && ushort.TryParse(address.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var port) && port > 0
            ? address
            : throw new ArgumentException(
                $"{Addresses} contains \"{PlainText.Name(address)}\"; each address must be like 10.0.0.1:9092.",
                nameof(address));
    }
}
