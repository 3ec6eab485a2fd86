using System.CommandLine;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Sampan.Cli.Alarms;
using Sampan.Cli.Commands;
using Sampan.Cli.Output;
using Sampan.Io;
using Sampan.Server.Options;

namespace Sampan.Cli.Dev;

/// <summary><c>sampan dev</c>: runs some stores on the loopback address, each in its own process.</summary>
internal static class DevCommand
{
    private const string Token = "sampan-dev";
    private const int DefaultPort = 2379;

    // The default number of stores.
    private const int Nodes = 3;

    // The stores share one disk. Small segments are created faster and need less space.
    private const int SegmentBytes = 16 * 1024 * 1024;

    // The default ports are those of etcd's examples. With another port, all ports are close together, below the range
    // for outgoing connections.
    private static readonly int[] _defaultOffsets = [0, 20_000, 30_000, 10_000, 15_000];
    private static readonly int[] _portOffsets = [0, 2, 4, 6, 8];
    private static readonly int[] _kafkaPorts = [QueueSettings.DefaultPort, 19_092, 29_092, 14_092, 24_092];
    private static readonly int _portMax = ushort.MaxValue - _portOffsets[^1] - 1;

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var port = Numbers.Option(
            "--port",
            "The client port of the first member. With 2379, the other members use 22379 and 32379; with another port "
            + "P, they use P+2, P+4 and so on. Each peer port is one higher. Avoid ports from 32768 up, which Linux "
            + "uses for outgoing connections.",
            DefaultPort,
            (1, _portMax));
        var nodes = Numbers.Option("--members", "The number of members.", Nodes, (1, _portOffsets.Length));
        nodes.Aliases.Add("--nodes");
        var kafka = Numbers.Option(
            "--kafka-port",
            "The port of the first member for Kafka clients; the others use the following ports. With 0, the members "
            + "use 9092, 19092 and 29092 if --port is 2379 and these ports are free, and otherwise any free ports.",
            0,
            (0, _portMax));
        var data = new Option<string>("--data-dir")
        {
            Description = "The data directory of the members. It is kept between runs.",
            HelpName = "path",
            DefaultValueFactory = _ => "sampan-dev",
        };
        var alarms = new Option<string>("--alarm-file")
        {
            Description = "A JSON file that lists the receivers of alarms. Without it, alarms are only printed.",
            HelpName = "path",
            DefaultValueFactory = _ => string.Empty,
        };
        var verbose = new Option<bool>("--verbose") { Description = "Shows the logs of the members." };
        var command = new ExplainedCommand(
            "dev",
            "Starts a development cluster on this machine.",
            """
            Each member runs in its own process, and is restarted if that process exits. To
            see a failover, kill the leader. Ctrl-C stops all members and keeps their data.
            To start over, delete the data directory.

            Example:
              sampan dev --port 12379 --data-dir ./try
            """)
        {
            port, kafka, nodes, data, alarms, verbose,
        };
        command.SetAction((parsed, stop) => RunAsync(
            (parsed.GetValue(port), parsed.GetValue(kafka), parsed.GetValue(nodes)),
            parsed.GetValue(data) ?? Token,
            parsed.GetValue(verbose) ? LogLevel.Information : LogLevel.None,
            parsed.GetValue(alarms) ?? string.Empty,
            parsed.InvocationConfiguration,
            stop));
        return command;
    }

    /// <summary>Returns the options of one of the stores. With a Kafka port of 0, it has none.</summary>
    public static ServerOptions OptionsOf(int store, int port, string dataPath, int nodes = Nodes, int kafkaPort = 0)
    {
        var offsets = port == DefaultPort ? _defaultOffsets : _portOffsets;
        var flags = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["name"] = NameOf(store),
            ["data-dir"] = Path.Combine(dataPath, NameOf(store)),
            ["listen-client-urls"] = Url(port + offsets[store]),
            ["listen-peer-urls"] = Url(port + offsets[store] + 1),
            ["initial-advertise-peer-urls"] = Url(port + offsets[store] + 1),
            ["initial-cluster"] = string.Join(',', Enumerable.Range(0, nodes)
                .Select(other => $"{NameOf(other)}={Url(port + offsets[other] + 1)}")),
            ["initial-cluster-token"] = Token,
            ["enable-ui"] = "true",
            ["first-backup-within"] = "0",
            // An application that is written for a larger cluster also runs against this one.
            [QueueSettings.RequireReplicas] = "false",
        };
        if (kafkaPort != 0)
        {
            flags[QueueSettings.Listen] = QueueSettings.Loopback(kafkaPort);
        }

        var options = ServerOptions.From(
            Settings.Gather(flags, new Dictionary<string, string>(StringComparer.Ordinal), filePath: null));

        // The IDs are computed from the default ports, so that the data can be used with other ports.
        ClusterMember[] members =
        [
            .. options.Members.Select((member, i) => member with
            {
                Id = ClusterMember.IdOf(new Uri(Url(DefaultPort + _defaultOffsets[i] + 1)), Token),
            }),
        ];
        return options with { Members = members, Self = members[store], SegmentBytes = SegmentBytes };
    }

    /// <summary>Returns the ports of the stores for Kafka clients, for the options of the command.</summary>
    public static int[] KafkaPortsOf(int port, int kafkaPort, int nodes) => kafkaPort > 0
        ? [.. Enumerable.Range(kafkaPort, nodes)]
        : QueueSettings.FindFreePorts(port == DefaultPort ? _kafkaPorts[..nodes] : new int[nodes]);

    private static async Task<int> RunAsync(
        (int Port, int KafkaPort, int Nodes) given,
        string dataPath,
        LogLevel level,
        string alarmFile,
        InvocationConfiguration console,
        CancellationToken stop)
    {
        if (string.IsNullOrWhiteSpace(dataPath))
        {
            return await Running.FailAsync(console, "--data-dir is empty; give it a value, or leave it out.");
        }

        var (port, nodes) = (given.Port, given.Nodes);
        var cluster = (port, nodes);
        var kafka = KafkaPortsOf(port, given.KafkaPort, nodes);
        var offsets = (port == DefaultPort ? _defaultOffsets : _portOffsets)[..nodes];
        if (kafka.FirstOrDefault(used => offsets.Any(offset => used - port - offset is 0 or 1)) is > 0 and var twice)
        {
            return await Running.FailAsync(
                console, $"Port {twice} is a client or peer port of a member; choose another --kafka-port.");
        }

        var program = Environment.ProcessPath ?? string.Empty;
        var command = ProgramText.CommandOf(program, AppContext.BaseDirectory);
        var text = ProgramText.Of(program, AppContext.BaseDirectory, Environment.CurrentDirectory);
        var endpoints = port == DefaultPort && nodes <= Nodes
            ? string.Empty
            : $" --endpoints {Shell.Current.ValueOf("ETCDCTL_ENDPOINTS")}";
        var stores = new DevCluster(
            [
                .. Enumerable.Range(0, nodes)
                    .Select(i => new DevStore { Number = i, Options = OptionsOf(i, port, dataPath, nodes, kafka[i]) }),
            ],
            store =>
            [
                .. command,
                .. DevStoreCommand.ArgumentsOf(store.Number, cluster, kafka[store.Number], dataPath, level, alarmFile),
            ],
            new DevText(console, Path.GetFullPath(dataPath), line => $"{text} {line}{endpoints}"),
            new BootTimeProvider());
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var alarms = ShowAlarmsAsync(cluster, console, ended.Token);
        var reason = await stores.RunAsync(stop);
        await ended.CancelAsync();
        await alarms;
        return reason is null ? 0 : await Running.FailAsync(console, reason);
    }

    private static async Task ShowAlarmsAsync(
        (int Port, int Nodes) cluster, InvocationConfiguration console, CancellationToken ended)
    {
        var offsets = cluster.Port == DefaultPort ? _defaultOffsets : _portOffsets;
        var options = new EtcdClientOptions
        {
            Endpoints = [.. offsets.Take(cluster.Nodes).Select(offset => Url(cluster.Port + offset))],
        };
        using var connection = new EtcdConnection(options);
        await AlarmFollower.RunAsync(
            connection,
            line => Running.WriteLineAsync(console.Output, line),
            failure => failure.IsRetryable
                ? Task.CompletedTask
                : Running.WriteLineAsync(console.Output, $"Alarms cannot be shown here: {failure.Message}"),
            ended);
    }

    private static string NameOf(int store) => $"store{(store + 1).ToString(CultureInfo.InvariantCulture)}";

    private static string Url(int port) => $"http://127.0.0.1:{port.ToString(CultureInfo.InvariantCulture)}";
}
