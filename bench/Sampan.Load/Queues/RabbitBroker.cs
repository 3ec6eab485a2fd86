using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;

namespace Sampan.Load.Queues;

/// <summary>
/// Three nodes of RabbitMQ with quorum queues and publisher confirms. They have their own port mapper (epmd) and
/// cookie, and listen only on the loopback address.
/// </summary>
internal sealed class RabbitBroker(string program, TimeProvider time) : IBroker, IDisposable
{
    private const int AmqpPorts = 300;
    private const int DistributionPorts = 310;
    private const int MapperPort = 320;
    private const ushort Prefetch = 1000;
    private const int AcknowledgedTogether = 100;

    private static readonly TimeSpan _connectInterval = TimeSpan.FromMilliseconds(250);

    private readonly ProcessGroup _processes = new();
    private readonly List<int> _ids = [];

    /// <inheritdoc/>
    public double ReadCpuSeconds() => _ids.Sum(id => Process.GetProcessById(id).TotalProcessorTime.TotalSeconds);

    /// <summary>Starts the nodes with empty data directories, and waits until they answer.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        var mapper = Describe("epmd");
        Array.ForEach(["-address", "127.0.0.1", "-port", PortOf(MapperPort)], mapper.ArgumentList.Add);
        _processes.Start(Traffic.Copies, mapper);
        var cookie = Path.Combine(_processes.DataPath, ".erlang.cookie");
        await File.WriteAllTextAsync(cookie, RandomNumberGenerator.GetHexString(32), cancellation);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(cookie, UnixFileMode.UserRead);
        }

        for (var node = 0; node < Traffic.Copies; node++)
        {
            _processes.Start(node, await PrepareAsync(node, cancellation));
        }

        for (var node = 0; node < Traffic.Copies; node++)
        {
            await (await ConnectAsync(node, cancellation)).DisposeAsync();

            // The started process is a script, and Erlang's process is its child.
            var id = await File.ReadAllTextAsync(PathOf(node, "pid"), cancellation);
            _ids.Add(int.Parse(id, CultureInfo.InvariantCulture));
        }
    }

    /// <inheritdoc/>
    public async Task<ITopic> OpenAsync(
        Workload workload, Action<ReadOnlyMemory<byte>> handler, CancellationToken cancellation)
    {
        // The first connections publish, and the others consume. RabbitMQ slows down a publisher's whole connection.
        var connections = await Task.WhenAll(Enumerable.Range(0, 2 * Traffic.Copies)
            .Select(number => ConnectAsync(number % Traffic.Copies, cancellation)));
        var queues = new List<(string, IChannel)>();
        var confirmed = new CreateChannelOptions(
            publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true);
        var quorum = new Dictionary<string, object?>(StringComparer.Ordinal) { ["x-queue-type"] = "quorum" };
        for (var number = 0; number < workload.Partitions; number++)
        {
            // The node that declares a queue leads it. So both clients use the leader, as those of Kafka do.
            var (name, node) = ($"{workload.Topic}-{number}", number % Traffic.Copies);
            var channel = await connections[node].CreateChannelAsync(confirmed, cancellation);
            await channel.QueueDeclareAsync(
                name, durable: true, exclusive: false, autoDelete: false, quorum, cancellationToken: cancellation);
            queues.Add((name, channel));
            await ConsumeAsync(connections[Traffic.Copies + node], name, handler, cancellation);
        }

        // This fails if a node has formed a cluster of its own, which would confirm messages with one copy.
        foreach (var (_, channel) in queues)
        {
            await channel.QueueDeclarePassiveAsync($"{workload.Topic}-0", cancellation);
        }

        return new RabbitTopic(connections, queues);
    }

    /// <inheritdoc/>
    public void Dispose() => _processes.Dispose();

    private static async Task ConsumeAsync(
        IConnection connection, string queue, Action<ReadOnlyMemory<byte>> handler, CancellationToken cancellation)
    {
        var channel = await connection.CreateChannelAsync(cancellationToken: cancellation);
        await channel.BasicQosAsync(0, Prefetch, global: false, cancellation);
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, message) =>
        {
            handler(message.Body);
            return message.DeliveryTag % AcknowledgedTogether == 0
                ? channel.BasicAckAsync(message.DeliveryTag, multiple: true, message.CancellationToken).AsTask()
                : Task.CompletedTask;
        };
        await channel.BasicConsumeAsync(queue, autoAck: false, consumer, cancellation);
    }

    private async Task<IConnection> ConnectAsync(int node, CancellationToken cancellation)
    {
        var factory = new ConnectionFactory { HostName = "127.0.0.1", Port = Programs.FirstPort + AmqpPorts + node };
        while (true)
        {
            try
            {
                return await factory.CreateConnectionAsync(cancellation);
            }
            catch (BrokerUnreachableException)
            {
                _processes.RequireRunning();
                await Task.Delay(_connectInterval, time, cancellation);
            }
        }
    }

    private async Task<ProcessStartInfo> PrepareAsync(int node, CancellationToken cancellation)
    {
        string[] settings =
        [
            $"listeners.tcp.1 = 127.0.0.1:{PortOf(AmqpPorts + node)}",
            "distribution.listener.interface = 127.0.0.1",
            "cluster_formation.peer_discovery_backend = classic_config",
            .. Enumerable.Range(0, Traffic.Copies)
                .Select(other => $"cluster_formation.classic_config.nodes.{other + 1} = {NameOf(other)}"),
        ];
        await File.WriteAllLinesAsync(PathOf(node, "conf"), settings, cancellation);
        var start = Describe(program);
        start.Environment["RABBITMQ_NODENAME"] = NameOf(node);
        start.Environment["RABBITMQ_DIST_PORT"] = PortOf(DistributionPorts + node);
        start.Environment["RABBITMQ_CONFIG_FILE"] = PathOf(node, "conf");
        start.Environment["RABBITMQ_ENABLED_PLUGINS_FILE"] = PathOf(node, "plugins");
        start.Environment["RABBITMQ_MNESIA_BASE"] = PathOf(node, "data");
        start.Environment["RABBITMQ_LOG_BASE"] = PathOf(node, "log");
        start.Environment["RABBITMQ_PID_FILE"] = PathOf(node, "pid");
        return start;
    }

    // ERL_FLAGS also applies to the short-lived Erlang nodes that RabbitMQ starts.
    private ProcessStartInfo Describe(string file) => new(file)
    {
        UseShellExecute = false,
        Environment =
        {
            ["HOME"] = _processes.DataPath,
            ["ERL_CRASH_DUMP_SECONDS"] = "0",
            ["ERL_EPMD_ADDRESS"] = "127.0.0.1",
            ["ERL_EPMD_PORT"] = PortOf(MapperPort),
            ["ERL_FLAGS"] = "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
        },
    };

    private string PathOf(int node, string ending) => Path.Combine(_processes.DataPath, $"node{node}.{ending}");

    private static string NameOf(int node) => $"load{node}@localhost";

    private static string PortOf(int offset) => (Programs.FirstPort + offset).ToString(CultureInfo.InvariantCulture);

    private sealed class RabbitTopic(IConnection[] connections, List<(string Name, IChannel Channel)> queues) : ITopic
    {
        private readonly BasicProperties _persistent = new() { Persistent = true };

        public Task SendAsync(int partition, byte[] message, CancellationToken cancellation) =>
            queues[partition].Channel.BasicPublishAsync(
                string.Empty, queues[partition].Name, mandatory: true, _persistent, message, cancellation).AsTask();

        public async ValueTask DisposeAsync()
        {
            foreach (var connection in connections)
            {
                await connection.DisposeAsync();
            }
        }
    }
}
