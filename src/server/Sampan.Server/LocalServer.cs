using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Io;
using Sampan.Server.Options;

namespace Sampan.Server;

/// <summary>
/// A cluster with one member in this process, for the development and the tests of services. Only programs of this
/// computer reach it. Its page is at <c>/ui/</c>.
/// </summary>
/// <example>
/// <code>
/// await using var cluster = await LocalServer.StartAsync();
/// builder.Configuration["SampanServices:Endpoints"] = cluster.Endpoint;
/// </code>
/// </example>
public sealed class LocalServer : IAsyncDisposable
{
    private const int DefaultPort = 2379;

    // The data of a test or of a developer is small, and small segments are created faster.
    private const int SegmentBytes = 8 * 1024 * 1024;

    private readonly StoreServer _server;
    private readonly ILoggerFactory _logs;
    private readonly string? _temporaryFolder;

    private LocalServer(int port, int kafkaPort, string dataPath, ILoggerFactory logs, string? temporaryFolder = null)
    {
        Endpoint = $"http://127.0.0.1:{port.ToString(CultureInfo.InvariantCulture)}";
        KafkaAddress = QueueSettings.Loopback(kafkaPort);
        _logs = logs;
        _temporaryFolder = temporaryFolder;
        var flags = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["name"] = "local",
            ["data-dir"] = dataPath,
            ["listen-client-urls"] = Endpoint,
            [QueueSettings.Listen] = KafkaAddress,
            // An application that is written for three members also runs against this one.
            [QueueSettings.RequireReplicas] = "false",
            // Without other members, no vote can be late, so the cluster can begin sooner.
            ["heartbeat-interval"] = "20",
            ["election-timeout"] = "100",
            ["enable-ui"] = "true",
        };
        var options = ServerOptions.From(
            Settings.Gather(flags, new Dictionary<string, string>(StringComparer.Ordinal), filePath: null)) with
        {
            // No other member connects, so any port is right.
            PeerEndpoint = new IPEndPoint(IPAddress.Loopback, 0),
            SegmentBytes = SegmentBytes,
        };
        _server = new StoreServer(options, new BootTimeProvider(), logs);
    }

    /// <summary>The address for clients, such as <c>http://127.0.0.1:2379</c>.</summary>
    public string Endpoint { get; }

    /// <summary>
    /// The address for Kafka clients, such as <c>127.0.0.1:9092</c>: the value of their <c>BootstrapServers</c>.
    /// </summary>
    public string KafkaAddress { get; }

    /// <summary>
    /// Starts a cluster for a test, at free ports. <see cref="DisposeAsync"/> deletes its data.
    /// </summary>
    /// <exception cref="ServerFailedException">The cluster cannot start.</exception>
    public static async Task<LocalServer> StartAsync(CancellationToken cancellation = default)
    {
        while (true)
        {
            var folder = Directory.CreateTempSubdirectory("sampan-test-").FullName;
            var ports = QueueSettings.FindFreePorts(0, 0);
            var server = new LocalServer(ports[0], ports[1], folder, NullLoggerFactory.Instance, folder);
            if (await server.TryStartAsync(cancellation).ConfigureAwait(false))
            {
                return server;
            }
        }
    }

    /// <summary>
    /// Starts a cluster for a program in development, where <c>AddSampanServices</c> looks for one: at the address in
    /// the setting <c>SampanServices:Endpoints</c>, by default <c>http://127.0.0.1:2379</c>. Returns null if that is
    /// on another computer, or if another program listens there, such as <c>sampan dev</c>. With the default address,
    /// Kafka clients use port 9092 if it is free; see <see cref="KafkaAddress"/>.
    /// </summary>
    /// <param name="configuration">The configuration of the program.</param>
    /// <param name="dataPath">The data directory, which is kept.</param>
    /// <param name="cancellation">Cancels the start.</param>
    /// <exception cref="ServerFailedException">The cluster cannot start.</exception>
    public static async Task<LocalServer?> StartIfNeededAsync(
        IConfiguration configuration,
        string dataPath = "sampan-data/cluster",
        CancellationToken cancellation = default)
    {
        if (PortOf(configuration.GetSection("SampanServices:Endpoints")) is not { } port)
        {
            return null;
        }

        // The program has no logs yet.
        const string Category = "Sampan.LocalServer";
        var logs = LoggerFactory.Create(
            log => log.AddConsole().SetMinimumLevel(LogLevel.Error).AddFilter(Category, LogLevel.Information));
        var kafkaPort = QueueSettings.FindFreePorts(port == DefaultPort ? QueueSettings.DefaultPort : 0)[0];
        var server = new LocalServer(port, kafkaPort, dataPath, logs);
        if (!await server.TryStartAsync(cancellation).ConfigureAwait(false))
        {
            return null;
        }

        Log.LocalServerRuns(logs.CreateLogger(Category), server.Endpoint);
        return server;
    }

    /// <summary>Stops the cluster. Programs that use it should have stopped before.</summary>
    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync().ConfigureAwait(false);
        _logs.Dispose();
        if (_temporaryFolder is not null && Directory.Exists(_temporaryFolder))
        {
            Directory.Delete(_temporaryFolder, recursive: true);
        }
    }

    // Returns false if another program listens at the port.
    private async Task<bool> TryStartAsync(CancellationToken cancellation)
    {
        var isStarted = false;
        try
        {
            await _server.StartAsync(cancellation).ConfigureAwait(false);
            isStarted = true;
        }
        catch (ServerFailedException exception)
            when (exception.InnerException is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse })
        {
            // The caller tries another port, or uses what listens there.
        }
        finally
        {
            if (!isStarted)
            {
                await DisposeAsync().ConfigureAwait(false);
            }
        }

        return isStarted;
    }

    // The port of the only endpoint, if this computer can listen there; otherwise null.
    private static int? PortOf(IConfigurationSection setting)
    {
        var values = setting.GetChildren().Select(endpoint => endpoint.Value).Prepend(setting.Value);
        return values.OfType<string>().ToArray() switch
        {
            [] => DefaultPort,
            [var only] when Uri.TryCreate(
                only.Contains("://", StringComparison.Ordinal) ? only : $"http://{only}", UriKind.Absolute, out var url)
                && url.IsLoopback && url.Scheme is "http" => url.Port,
            _ => null,
        };
    }
}
