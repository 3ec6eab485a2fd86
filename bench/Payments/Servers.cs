using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Npgsql;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Payments;

/// <summary>Three members of Sampan and one PostgreSQL, on the loopback address and in temporary directories.</summary>
internal sealed class Servers : IDisposable
{
    private const int Members = 3, Partitions = 12, TicksPerSecond = 100;

    private readonly int[] _clientPorts = Ports.Take(Members), _kafkaPorts = Ports.Take(Members);
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-payments-").FullName;
    private readonly List<ChildProcess> _members = [];
    private readonly PostgresServer _postgres = new(Ports.Take(1)[0], isDurable: true, "max_connections=500");
    private ChildProcess? _alarms;

    public string Endpoints => string.Join(',', _clientPorts.Select(port => $"127.0.0.1:{port}"));

    public string Kafka => string.Join(',', _kafkaPorts.Select(port => $"127.0.0.1:{port}"));

    /// <summary>All alarms since the start, including those that were resolved.</summary>
    public string Alarms => _alarms is { IsRunning: true } ? _alarms.Output : $"No watch is running. {_alarms?.Output}";

    public double ClusterCpuSeconds => _members.Sum(CpuSecondsOf);

    public static double CpuSecondsOf(ChildProcess child)
    {
        using var process = Process.GetProcessById(child.Id);
        return process.TotalProcessorTime.TotalSeconds;
    }

    /// <summary>Starts the members, and creates the topics of all variants.</summary>
    public async Task StartAsync(string program, CancellationToken stop)
    {
        string[] peers = [.. Ports.Take(Members).Select(port => $"http://127.0.0.1:{port}")];
        for (var member = 0; member < Members; member++)
        {
            var url = $"http://127.0.0.1:{_clientPorts[member]}";
            _members.Add(new ChildProcess(
                program,
                "server",
                $"--name=m{member}",
                $"--data-dir={_folder}/m{member}",
                $"--listen-client-urls={url}",
                $"--advertise-client-urls={url}",
                $"--listen-peer-urls={peers[member]}",
                $"--initial-advertise-peer-urls={peers[member]}",
                $"--initial-cluster={string.Join(',', peers.Select((peer, number) => $"m{number}={peer}"))}",
                $"--listen-kafka-address=127.0.0.1:{_kafkaPorts[member]}"));
        }

        using var admin = CreateAdmin();
        var topics = Variant.All.SelectMany(variant => (string[])[variant.Payments, variant.Receipts])
            .Select(name => new TopicSpecification { Name = name, NumPartitions = Partitions });
        await _members[0].WhileRunningAsync(admin.CreateTopicsAsync(topics).WaitAsync(stop));
        _alarms = new ChildProcess(program, "alarms", "--watch", $"--endpoints={Endpoints}");
    }

    public static IEnumerable<TopicPartitionOffset> StartOf(string topic) =>
        Enumerable.Range(0, Partitions).Select(partition => new TopicPartitionOffset(topic, partition, 0));

    public async Task<long> CountMessagesAsync(string topic, CancellationToken stop)
    {
        using var admin = CreateAdmin();
        var ends = await admin.ListOffsetsAsync(StartOf(topic).Select(start =>
            new TopicPartitionOffsetSpec { TopicPartition = start.TopicPartition, OffsetSpec = OffsetSpec.Latest() }))
            .WaitAsync(stop);
        return ends.ResultInfos.Sum(end => end.TopicPartitionOffsetError.Offset.Value);
    }

    /// <summary>Creates a database, and returns its connection string.</summary>
    public async Task<string> CreateDatabaseAsync(string name, CancellationToken stop)
    {
        await using var source = NpgsqlDataSource.Create(_postgres.ConnectionString);
        await using var command = source.CreateCommand($"CREATE DATABASE \"{name}\"");
        await command.ExecuteNonQueryAsync(stop);
        return new NpgsqlConnectionStringBuilder(_postgres.ConnectionString) { Database = name }.ConnectionString;
    }

    /// <summary>Reads the CPU time of all processes of PostgreSQL, including those that have exited.</summary>
    public double ReadPostgresCpuSeconds()
    {
        var main = _postgres.ProcessId.ToString(CultureInfo.InvariantCulture);
        var children = File.ReadAllText($"/proc/{main}/task/{main}/children");
        return children.Split(' ', StringSplitOptions.RemoveEmptyEntries).Append(main).Sum(ReadTicks)
            / (double)TicksPerSecond;
    }

    public void Dispose()
    {
        _alarms?.Dispose();
        _members.ForEach(member => member.Dispose());
        _postgres.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    // The client would log each connection that a starting member refuses.
    private IAdminClient CreateAdmin() =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = Kafka }).SetLogHandler((_, _) => { }).Build();

    private static long ReadTicks(string process)
    {
        try
        {
            // These fields are the user and system times of the process, and those of its exited children.
            return File.ReadAllText($"/proc/{process}/stat").Split(' ')[13..17]
                .Sum(field => long.Parse(field, CultureInfo.InvariantCulture));
        }
        catch (IOException)
        {
            // The process has just exited, so its time now counts for the main process.
            return 0;
        }
    }
}
