using System.Diagnostics;
using Confluent.Kafka;
using Microsoft.EntityFrameworkCore;
using Sampan.SagaFaults.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>Three members, PostgreSQL, and two instances of <see cref="RegistrationProgram"/>.</summary>
internal sealed class RegistrationSystem : IDisposable
{
    private static readonly TimeSpan _kafkaLimit = TimeSpan.FromMinutes(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("registrations-").FullName;
    private readonly MemberCluster _cluster = new(flags: member => ["--listen-kafka-address", member.KafkaAddress]);
    private readonly PostgresServer _postgres = new(port: null, isDurable: false, "max_connections = 250");
    private readonly EtcdConnection _connection;
    private readonly StoredSagas _sagas;
    private volatile IReadOnlyList<ServiceProcess> _listening = [];

    /// <summary>Starts the members and the database.</summary>
    public RegistrationSystem()
    {
        string[] endpoints = [.. _cluster.Members.Select(member => member.Endpoint.ToString())];
        _connection = new EtcdConnection(new EtcdClientOptions { Endpoints = endpoints });
        _sagas = new StoredSagas(_cluster, "admission");
        string[] addresses = [.. Ports.Take(2).Select(MemberProcess.Url)];
        Instances =
        [
            .. addresses.Select((address, i) => new ServiceProcess(
            [
                "registrations", address, addresses[1 - i], Database,
                $"--SampanServices:Endpoints={string.Join(',', endpoints)}", $"--SampanServices:Kafka={Kafka}",
                "--SampanServices:SessionTtl=5s", $"--SampanServices:LastGoodFile={_folder}/last-{i}.json",
            ])),
        ];
    }

    /// <summary>The instances of the application.</summary>
    public IReadOnlyList<ServiceProcess> Instances { get; }

    /// <summary>The instances that are not being restarted.</summary>
    public IReadOnlyList<ServiceProcess> Listening => _listening;

    private string Database => $"{_postgres.ConnectionString};Database=events";

    private string Kafka => string.Join(',', _cluster.Members.Select(member => member.KafkaAddress));

    /// <summary>Creates the application's tables, and starts the instances.</summary>
    public async Task StartAsync()
    {
        await ReadAsync(events => events.Database.EnsureCreatedAsync());
        await _cluster.ReadyAsync(0, 1, 2);
        await Task.WhenAll(Instances.Select(instance => instance.StartAsync()));
        _listening = Instances;
    }

    /// <summary>Kills processes with SIGKILL, and starts them again.</summary>
    public async Task KillAsync(IReadOnlyList<ServiceProcess> instances, bool killsLeader, bool killsDatabase)
    {
        var leader = killsLeader ? _cluster.Members[await _cluster.LeaderAsync()] : null;
        var backends = killsDatabase
            ? await ReadAsync(events =>
                events.Database.SqlQuery<string>($"select pid::text from pg_stat_activity").ToListAsync())
            : [];
        instances.ToList().ForEach(instance => instance.Kill());
        _listening = [.. Instances.Except(instances)];
        leader?.Kill();
        if (killsDatabase)
        {
            // These are all processes but the supervisor, whose lock files would prevent the next start.
            await ChildProcess.RunAsync(new ProcessStartInfo("sh", ["-c", $"kill -9 {string.Join(' ', backends)}"]));
            _postgres.Restart();
        }

        await _cluster.LeaderAsync();
        leader?.Start();
        await Task.WhenAll(instances.Select(instance => instance.StartAsync()));
        _listening = Instances;
    }

    /// <summary>Fails if a process has exited although the test has not killed it.</summary>
    public void AssertNoCrash()
    {
        _cluster.AssertNoCrash();
        Assert.All(Instances, instance => Assert.True(instance.IsRunning, instance.Output));
    }

    /// <summary>Uses the database with a new connection, because a restart would break those in a pool.</summary>
    public async Task<T> ReadAsync<T>(Func<EventContext, Task<T>> read)
    {
        await using var events = new EventContext(
            new DbContextOptionsBuilder<EventContext>().UseNpgsql($"{Database};Pooling=false").Options);
        return await read(events);
    }

    /// <summary>Returns the state of each saga.</summary>
    public Task<IReadOnlyDictionary<string, string?>> ReadStatesAsync() => _sagas.ReadStatesAsync();

    /// <summary>Returns the names of the active alarms.</summary>
    public async Task<IEnumerable<string>> ReadAlarmsAsync() =>
        (await new ClusterAlarms(_connection).ReadAsync()).Select(alarm => alarm.Name);

    /// <summary>Counts the open sagas, the rows of the outbox, and the messages that are not handled yet.</summary>
    public async Task<(int Sagas, int Rows, long Messages)> CountPendingAsync()
    {
        AssertNoCrash();
        var open = (await ReadStatesAsync()).Values.Count(state => !StoredSagas.HasEnded(state));
        var rows = await ReadAsync(events =>
            events.Database.SqlQuery<long>($"select id as \"Value\" from sampan_outbox").CountAsync());
        return (open, rows, RegistrationProgram.Consumers.Sum(one => ReadLag(one.Topic, one.Group)));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Instances.ToList().ForEach(instance => instance.Dispose());
        _sagas.Dispose();
        _connection.Dispose();
        _cluster.Dispose();
        _postgres.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private long ReadLag(string topic, string group)
    {
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(
            new ConsumerConfig { BootstrapServers = Kafka, GroupId = group }).SetLogHandler((_, _) => { }).Build();
        using var admin = new DependentAdminClientBuilder(consumer.Handle).Build();
        var partitions = admin.GetMetadata(_kafkaLimit).Topics
            .Where(one => new[] { topic, $"{topic}.{group}.retry" }.Contains(one.Topic))
            .SelectMany(one => one.Partitions, (one, part) => new TopicPartition(one.Topic, part.PartitionId));
        return consumer.Committed(partitions, _kafkaLimit).Sum(committed =>
            consumer.QueryWatermarkOffsets(committed.TopicPartition, _kafkaLimit).High - Math.Max(0, committed.Offset));
    }
}
