using System.Buffers.Binary;
using System.Collections.Concurrent;
using Confluent.Kafka;
using Sampan.Base;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Queues;

/// <summary>
/// Idempotent producers and three consumer groups of Confluent.Kafka, which use one topic without a pause. They retry
/// without a time limit, so each failure of a producer is a failure of the test.
/// </summary>
internal sealed class QueueClients : IAsyncDisposable
{
    /// <summary>More than three members have regions, so some partitions share one.</summary>
    public const int Partitions = 14;

    /// <summary>The topic. Its partition 0 gets half of the messages.</summary>
    public const string Topic = "orders";

    private const int SendsOfProducer = 4;
    private const int ReadsPerCommit = 40;
    private const int CommitsPerRebalance = 20;

    private static readonly TimeSpan _pollTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _requestTime = TimeSpan.FromSeconds(5);
    private static readonly PartitionAssignmentStrategy[] _groups = Enum.GetValues<PartitionAssignmentStrategy>();

    private readonly MemberCluster _cluster;
    private readonly Prng _seeds;
    private readonly IProducer<Null, byte[]>[] _producers;
    private readonly int[] _numbers;
    private readonly Task[] _consumers;
    private readonly CancellationTokenSource _end = new();
    private readonly ManualResetEventSlim _hasTopic = new();
    private readonly ConcurrentQueue<string> _logs = new();
    private readonly ConcurrentQueue<string> _newEpochs = new();
    private Task[] _sends = [];
    private volatile bool _isSending;

    /// <summary>Starts the consumers. A long run has more clients.</summary>
    public QueueClients(MemberCluster cluster, ulong seed, bool isLong = false)
    {
        (_cluster, _seeds) = (cluster, new Prng(seed));
        _numbers = new int[isLong ? 16 : 4];
        _producers = [.. Enumerable.Range(0, _numbers.Length).Select(CreateProducer)];
        _consumers =
        [
            .. _groups.Concat(isLong ? _groups : _groups[..1]).Select(group => Task.Factory.StartNew(
                () => Consume(group), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)),
        ];
    }

    /// <summary>The answers that the clients got.</summary>
    public QueueHistory History { get; } = new();

    /// <summary>Returns the flags with which a member serves these clients.</summary>
    public static string[] FlagsOf(MemberProcess member) =>
    [
        "--listen-kafka-address", member.KafkaAddress, "--kafka-default-partitions", $"{Partitions}",

        // Kafka's default. Without it, the first consumer loses partitions while it still asks for their offsets. The
        // late answers make librdkafka fetch from there, and jump to the committed offset after a later assignment.
        "--kafka-initial-rebalance-delay", "3000",
    ];

    /// <summary>Starts the producers, which run until <see cref="CheckAsync"/>.</summary>
    public void Send()
    {
        _isSending = true;
        _sends =
        [
            .. Enumerable.Range(0, SendsOfProducer * _producers.Length)
                .Select(i => SendAsync(i % _producers.Length, _seeds.Fork())),
        ];
    }

    /// <summary>Waits for a condition, but fails as soon as a client has failed.</summary>
    public async Task UntilAsync(string what, Func<bool> condition)
    {
        Task? failed = null;
        try
        {
            await _cluster.UntilAsync(what, () => Task.FromResult(
                (failed = _sends.Concat(_consumers).FirstOrDefault(task => task.IsFaulted)) is not null
                || condition()));
            await (failed ?? Task.CompletedTask);
        }
        catch (Exception failure) when (failure is KafkaException or Xunit.Sdk.XunitException)
        {
            throw new InvalidOperationException($"The clients said:\n{string.Join('\n', _logs.TakeLast(30))}", failure);
        }
    }

    /// <summary>Waits until this number of additional messages and a further commit were acknowledged.</summary>
    public Task MoreAsync(int count)
    {
        var (messages, commits) = (History.Acknowledged + count, History.Commits);
        return UntilAsync(
            $"{count} more messages and a commit", () => History.Acknowledged >= messages && History.Commits > commits);
    }

    /// <summary>Returns the members that lead the partitions; -1 for a partition without a leader.</summary>
    public int[] ReadLeaders()
    {
        using var admin = new DependentAdminClientBuilder(_producers[0].Handle).Build();
        var metadata = admin.GetMetadata(Topic, TimeSpan.FromMinutes(1));
        return
        [
            .. metadata.Topics[0].Partitions
                .Select(partition => metadata.Brokers.Find(broker => broker.BrokerId == partition.Leader))
                .Select(leader => _cluster.Members.FindIndex(
                    member => member.KafkaAddress == $"{leader?.Host}:{leader?.Port}")),
        ];
    }

    /// <summary>
    /// Stops the producers, and checks that all consumer groups and a new reader get every acknowledged message.
    /// </summary>
    public async Task CheckAsync()
    {
        _isSending = false;
        await UntilAsync("all messages are acknowledged", () => _sends.All(send => send.IsCompletedSuccessfully));
        var (reading, name) = (Partitions, $"reader-{History.Acknowledged}");
        using var reader = CreateConsumer(new ConsumerConfig { GroupId = name, EnablePartitionEof = true }).Build();
        reader.Assign(Enumerable.Range(0, Partitions).Select(i => new TopicPartitionOffset(Topic, i, 0)));
        await UntilAsync("a new reader is at the end of all partitions", () =>
        {
            while (reader.Consume(TimeSpan.Zero) is { } read)
            {
                if (read.IsPartitionEOF)
                {
                    Assert.Equal((read.Partition, History.EndOf(read.Partition)), (read.Partition, read.Offset.Value));
                    reading--;
                }
                else
                {
                    History.Read(name, read.Partition, read.Offset, Parse(read.Message.Value));
                }
            }

            return reading <= 0;
        });
        Assert.True(History.HasReadAll(name));
        History.CheckStored();

        // A member always names the offset, also for a batch that it already has.
        Assert.True(
            History.WithoutOffset == 0
                || _logs.Any(line => line.Contains("implicitly acked", StringComparison.Ordinal)),
            $"{History.WithoutOffset} messages were acknowledged without an offset");

        // A new epoch stores a message twice only if a batch is in doubt at that moment, which is much rarer.
        Assert.True(_newEpochs.IsEmpty, string.Join('\n', _newEpochs));
        await UntilAsync("all groups have read all", () => _groups.All(group => History.HasReadAll($"{group}")));

        // With this answer, a member would make a consumer repeat messages.
        Assert.DoesNotContain(_logs, line => line.Contains("Offset out of range", StringComparison.Ordinal));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_end.IsCancellationRequested)
        {
            return;
        }

        _isSending = false;
        await _end.CancelAsync();
        await _cluster.UntilAsync(
            "the Kafka clients end, unless librdkafka is in a deadlock",
            () => Task.FromResult(_consumers.Concat(_sends).All(task => task.IsCompleted)));
        Array.ForEach(_producers, producer => producer.Dispose());
        _end.Dispose();
        _hasTopic.Dispose();
    }

    // The first bytes name the message, and determine the others.
    private static byte[] ValueOf(int producer, int number)
    {
        var prng = new Prng(((ulong)producer << 32) + (ulong)number);
        var value = new byte[prng.NextBetween(8, 3000)];
        prng.Fill(value.AsSpan(0, value.Length / 2));
        BinaryPrimitives.WriteInt32BigEndian(value, producer);
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(4), number);
        return value;
    }

    private static (int Producer, int Number) Parse(byte[] value)
    {
        var producer = BinaryPrimitives.ReadInt32BigEndian(value);
        var number = BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(4));
        Assert.True(value.AsSpan().SequenceEqual(ValueOf(producer, number)), $"{(producer, number)} has other bytes");
        return (producer, number);
    }

    private TConfig Complete<TConfig>(TConfig config)
        where TConfig : ClientConfig
    {
        config.BootstrapServers = string.Join(',', _cluster.Members.Select(member => member.KafkaAddress));
        config.ReconnectBackoffMaxMs = 200;
        config.RetryBackoffMaxMs = 200;
        config.TopicMetadataRefreshIntervalMs = 1000;
        return config;
    }

    private IProducer<Null, byte[]> CreateProducer(int index) => new ProducerBuilder<Null, byte[]>(
        Complete(new ProducerConfig
        {
            EnableIdempotence = true,
            MessageTimeoutMs = 0,
            CompressionType = index % 2 == 0 ? CompressionType.None : CompressionType.Lz4,

            // This limits the load of all producers together to about 600 messages a second.
            LingerMs = 6 * _numbers.Length,

            // The producer retries batches that a paused member still has in its sockets.
            SocketTimeoutMs = 2000,
            Debug = "eos",
        }))
        .SetLogHandler((_, log) =>
            (log.Message.Contains("epoch bump", StringComparison.Ordinal) ? _newEpochs : _logs).Enqueue(log.Message))
        .Build();

    private ConsumerBuilder<Null, byte[]> CreateConsumer(ConsumerConfig config)
    {
        config.EnableAutoCommit = false;
        config.CheckCrcs = true;
        config.AutoOffsetReset ??= AutoOffsetReset.Error;
        return new ConsumerBuilder<Null, byte[]>(Complete(config))
            .SetLogHandler((_, log) => _logs.Enqueue(log.Message));
    }

    private async Task SendAsync(int index, Prng prng)
    {
        var producer = _producers[index];
        while (_isSending)
        {
            var partition = new TopicPartition(Topic, prng.Chance(1, 2) ? 0 : prng.NextBelow(Partitions));
            int number;
            Task<DeliveryResult<Null, byte[]>> delivery;
            lock (producer)
            {
                number = _numbers[index]++;
                delivery = producer.ProduceAsync(partition, new() { Value = ValueOf(index, number) }, _end.Token);
            }

            History.Acknowledge(partition.Partition, (await delivery).Offset, (index, number));
            _hasTopic.Set();
        }
    }

    private void Consume(PartitionAssignmentStrategy strategy)
    {
        var group = $"{strategy}";
        var next = new Dictionary<int, long>();
        _hasTopic.Wait(_end.Token);
        using var consumer = CreateConsumer(new ConsumerConfig
        {
            GroupId = group,
            PartitionAssignmentStrategy = strategy,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            HeartbeatIntervalMs = 200,
            SessionTimeoutMs = 3000,

            // By default, a consumer waits a minute for a paused member.
            SocketTimeoutMs = 5000,
            FetchMinBytes = 30_000,
            FetchWaitMaxMs = 100,
        })
            .SetPartitionsRevokedHandler((_, revoked) => revoked.ForEach(one => next.Remove(one.Partition)))
            .Build();
        consumer.Subscribe(Topic);
        for (var reads = 0; !_end.IsCancellationRequested;)
        {
            if (Poll(consumer) is not { } read)
            {
                continue;
            }

            Assert.Equal(next.GetValueOrDefault(read.Partition, read.Offset), read.Offset.Value);
            History.Read(group, read.Partition, read.Offset, Parse(read.Message.Value));
            next[read.Partition] = read.Offset + 1;
            if (++reads % ReadsPerCommit == 0)
            {
                Commit(consumer, group, new TopicPartitionOffset(read.TopicPartition, read.Offset + 1));
            }

            // Each rebalance costs 3 s, so a consumer that also caused them while it lags would never catch up.
            if (reads % (ReadsPerCommit * CommitsPerRebalance) == 0
                && History.EndOf(read.Partition) - read.Offset.Value < ReadsPerCommit)
            {
                consumer.Unsubscribe();
                consumer.Subscribe(Topic);
            }
        }
    }

    private ConsumeResult<Null, byte[]>? Poll(IConsumer<Null, byte[]> consumer)
    {
        try
        {
            return consumer.Consume(_pollTime);
        }
        catch (ConsumeException failure)
            when (failure.Error.Reason.StartsWith("Failed to fetch committed offset", StringComparison.Ordinal))
        {
            // The coordinator was killed during this request. The client repeats it only for a new assignment.
            _logs.Enqueue(failure.Message);
            consumer.Unsubscribe();
            consumer.Subscribe(Topic);
            return null;
        }
    }

    // A commit would hide the loss of the one before it, so the consumer reads the stored offset first.
    private void Commit(IConsumer<Null, byte[]> consumer, string group, TopicPartitionOffset offset)
    {
        try
        {
            var expected = History.CommittedOf(group, offset.Partition);
            var stored = Math.Max(0, consumer.Committed([offset.TopicPartition], _requestTime)[0].Offset);
            Assert.True(stored >= expected, $"{group} committed {offset.Partition}/{expected}, but finds {stored}");
            if (offset.Offset > stored)
            {
                consumer.Commit([offset]);
                History.Commit(group, offset.Partition, offset.Offset);
            }
        }
        catch (KafkaException refusal)
        {
            // The group has no coordinator, or rebalances.
            _logs.Enqueue($"{group}: {refusal.Message}");
        }
    }
}
