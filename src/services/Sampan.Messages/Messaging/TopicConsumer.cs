using Confluent.Kafka;
using Microsoft.Extensions.Hosting;

namespace Sampan.Messaging;

/// <summary>Receives the messages of one handler's topic and their retries, on a thread of its own.</summary>
internal sealed class TopicConsumer(
    QueueClient client,
    HandlerSettings settings,
    Func<ConsumeResult<byte[]?, byte[]?>, int, CancellationToken, Task> handle) : BackgroundService
{
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(100);

    private readonly MessageDelivery _delivery = new(client, settings, handle);

    // Only the consumer's thread uses these. The Kafka client also calls the handlers for rebalances on that thread.
    private readonly Dictionary<TopicPartition, PartitionWork> _partitions = [];
    private readonly HashSet<TopicPartition> _paused = [];

    /// <summary>Waits for the calls that have begun, until the host stops waiting.</summary>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        _delivery.Abort();
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        base.Dispose();
        if (ExecuteTask?.IsCompleted != false)
        {
            _delivery.Dispose();
        }
    }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            try
            {
                Run(stoppingToken);
                ended.SetResult();
            }
            catch (Exception failure)
            {
                // The host logs the exception and stops, so that another instance takes the partitions.
                ended.SetException(failure);
            }
        })
        { IsBackground = true, Name = $"sampan {settings.Topic}" }.Start();
        return ended.Task;
    }

    private void Run(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested && !TryEnsureTopics())
        {
            stopping.WaitHandle.WaitOne(TimeSpan.FromSeconds(1));
        }

        var renewal = client.CreateRenewal();
        for (var next = Build(); next is not null;)
        {
            using var consumer = next;
            next = Consume(consumer, renewal, stopping);
        }
    }

    // Returns the consumer that continues with renewed certificates, or null when the application stops.
    private IConsumer<byte[]?, byte[]?>? Consume(
        IConsumer<byte[]?, byte[]?> consumer, ClientRenewal renewal, CancellationToken stopping)
    {
        IConsumer<byte[]?, byte[]?>? next = null;
        consumer.Subscribe([settings.Topic, settings.RetryTopic]);
        var stored = client.Time.GetTimestamp();
        while (!stopping.IsCancellationRequested && next is null)
        {
            Receive(consumer);
            if (client.Time.GetElapsedTime(stored) >= _interval)
            {
                stored = client.Time.GetTimestamp();
                StoreOffsets(consumer);
                Resume(consumer, [.. _paused.Where(partition => _partitions[partition].HasSpace(TimeSpan.Zero))]);
                next = renewal.TryRenew(Build);
            }
        }

        Leave(consumer);
        try
        {
            consumer.Close();
        }
        catch (KafkaException failure) when (next is not null)
        {
            // The cluster may refuse the previous certificate. It expels this consumer after its session timeout.
            Log.NotReceived(client.Logger, settings.Topic, failure.Message);
        }

        return next;
    }

    private bool TryEnsureTopics()
    {
        foreach (var topic in (string[])[settings.Topic, settings.RetryTopic])
        {
            if (client.EnsureTopic(topic) is { } problem)
            {
                Log.NotReceived(client.Logger, topic, problem);
                return false;
            }
        }

        return true;
    }

    private IConsumer<byte[]?, byte[]?> Build() =>
        new ConsumerBuilder<byte[]?, byte[]?>(new ConsumerConfig(client.CopySettings())
        {
            GroupId = settings.Group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            PartitionAssignmentStrategy = PartitionAssignmentStrategy.RoundRobin,
            EnableAutoOffsetStore = false,
            AutoCommitIntervalMs = 1000,
            HeartbeatIntervalMs = 1000,
            SessionTimeoutMs = 10_000,

            // A rebalance waits for the calls that have begun, and for their retries to be stored.
            MaxPollIntervalMs = (int)(settings.TimeLimit + TimeSpan.FromMinutes(2)).TotalMilliseconds,
            QueuedMaxMessagesKbytes = 16 * 1024,
            FetchQueueBackoffMs = 10,
            TopicMetadataRefreshIntervalMs = 30_000,
        })
        .SetLogHandler((_, line) => client.Write(line))
        .SetPartitionsAssignedHandler((_, assigned) => Log.Assigned(client.Logger, assigned.Count, settings.Topic))
        .SetPartitionsRevokedHandler((consumer, _) => Leave(consumer)) // also called for partitions that were lost
        .Build();

    private void Receive(IConsumer<byte[]?, byte[]?> consumer)
    {
        try
        {
            if (consumer.Consume(_interval) is not { } received)
            {
                return;
            }

            var partition = received.TopicPartition;
            if (!_partitions.TryGetValue(partition, out var work))
            {
                _partitions[partition] = work = new PartitionWork(_delivery.DeliverAsync);
            }

            // A pause discards what the client has fetched, so it is only for a partition that makes no progress.
            work.Add(received);
            if (!work.HasSpace(_interval) && _paused.Add(partition))
            {
                consumer.Pause([partition]);
            }
        }
        catch (ConsumeException failure) when (!failure.Error.IsFatal)
        {
            Log.NotReceived(client.Logger, failure.ConsumerRecord?.Topic ?? settings.Topic, failure.Message);
            if (failure.Error.Code is ErrorCode.UnknownTopicOrPart)
            {
                // The topic was deleted. The client finds the new one when it refreshes its metadata.
                TryEnsureTopics();
            }
            else if (failure.Error.Reason.StartsWith("Failed to fetch committed offset", StringComparison.Ordinal))
            {
                // The client would not read these partitions until the next rebalance. Only the text tells this case.
                consumer.Unsubscribe();
                consumer.Subscribe([settings.Topic, settings.RetryTopic]);
            }
        }
    }

    // The client commits the stored offsets every second, and when it gives up the partitions.
    private void StoreOffsets(IConsumer<byte[]?, byte[]?> consumer)
    {
        foreach (var (partition, work) in _partitions)
        {
            try
            {
                if (work.DoneOffset is { } offset)
                {
                    consumer.StoreOffset(new TopicPartitionOffset(partition, offset));
                }
            }
            catch (KafkaException failure) when (failure.Error.Code is ErrorCode.Local_State
                or ErrorCode.Local_UnknownPartition)
            {
                // The topic was deleted, or another instance has the partition and continues at the committed offset.
            }
        }
    }

    private void Resume(IConsumer<byte[]?, byte[]?> consumer, TopicPartition[] partitions)
    {
        try
        {
            if (partitions.Length > 0)
            {
                _paused.ExceptWith(partitions);
                consumer.Resume(partitions);
            }
        }
        catch (TopicPartitionException failure)
        {
            Log.NotReceived(client.Logger, settings.Topic, failure.Message);
        }
    }

    // The next owner of a partition starts after this returns, so it does not overtake a call that runs here.
    private void Leave(IConsumer<byte[]?, byte[]?> consumer)
    {
        List<PartitionWork> all = [.. _partitions.Values];
        all.ForEach(work => work.Leave());
        all.ForEach(work => work.Drain());
        StoreOffsets(consumer);
        all.ForEach(work => work.Dispose());
        _partitions.Clear();

        // A pause would outlast the assignment.
        Resume(consumer, [.. _paused]);
    }
}
