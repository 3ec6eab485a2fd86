using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Sampan.Load.Regions;
using Sampan.TestSupport.Processes;

namespace Sampan.Load.Queues;

/// <summary>Starts three servers of Apache Kafka. As by default, they do not sync before they acknowledge.</summary>
internal static class ApacheKafka
{
    /// <summary>The script that starts a server.</summary>
    public const string Program = "kafka-server-start.sh";

    private const int TopicAttemptsMax = 100;
    private const int ClientPorts = 330, ControllerPorts = 340;

    /// <summary>Starts the servers, and waits until they know each other.</summary>
    public static async Task<IBroker> StartAsync(ProcessGroup processes, RegionRun run)
    {
        int[] nodes = [.. Enumerable.Range(0, Traffic.Copies)];
        var voters = string.Join(',', nodes.Select(node => $"{node}@{AddressOf(ControllerPorts + node)}"));
        foreach (var node in nodes)
        {
            var path = Path.Combine(processes.DataPath, $"node{node}");
            var settings = $"""
                process.roles=broker,controller
                node.id={node}
                controller.quorum.voters={voters}
                controller.listener.names=CONTROLLER
                listeners=PLAINTEXT://{AddressOf(ClientPorts + node)},CONTROLLER://{AddressOf(ControllerPorts + node)}
                log.dirs={path}
                default.replication.factor=3
                min.insync.replicas=2
                offsets.topic.num.partitions=3
                group.initial.rebalance.delay.ms=0
                """;
            await File.WriteAllTextAsync($"{path}.properties", settings, run.Cancellation);
            await ChildProcess.OutputOfAsync(
                "kafka-storage.sh", "format", "-t", "c2FtcGFuLWJlbmNobWFyaw", "-c", $"{path}.properties");
            processes.Start(node, new(Program, [$"{path}.properties"]));
        }

        var servers = string.Join(',', nodes.Select(node => AddressOf(ClientPorts + node)));
        while (CountBrokers(servers) < nodes.Length)
        {
            processes.RequireRunning();
            await run.WaitAsync(TimeSpan.FromSeconds(1));
        }

        return new KafkaBroker(servers, () => processes.CpuSeconds)
        {
            AwaitTopic = workload => AwaitTopicAsync(servers, workload, run),
        };
    }

    // Kafka confirms a topic before all servers know it, and a consumer that asks too early fails. Only the leader of a
    // partition returns its offset, and each server leads some partitions.
    private static async Task AwaitTopicAsync(string servers, Workload workload, RegionRun run)
    {
        var partitions = Enumerable.Range(0, workload.Partitions).Select(partition => new TopicPartitionOffsetSpec
        {
            TopicPartition = new TopicPartition(workload.Topic, partition),
            OffsetSpec = OffsetSpec.Latest(),
        }).ToList();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                using var admin = KafkaClients.CreateAdmin(servers);
                await admin.ListOffsetsAsync(partitions).WaitAsync(run.Cancellation);
                return;
            }
            catch (KafkaException) when (attempt < TopicAttemptsMax)
            {
                await run.WaitAsync(TimeSpan.FromMilliseconds(200));
            }
        }
    }

    private static string AddressOf(int port) => new Uri(ServerCluster.UrlOf(port)).Authority;

    private static int CountBrokers(string servers)
    {
        try
        {
            using var admin = KafkaClients.CreateAdmin(servers);
            return admin.GetMetadata(TimeSpan.FromSeconds(1)).Brokers.Count;
        }
        catch (KafkaException)
        {
            return 0;
        }
    }
}
