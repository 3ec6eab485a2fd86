using Confluent.Kafka;
using Microsoft.Extensions.Hosting;

namespace Sampan.Messaging;

/// <summary>Receives the messages of a topic and their retries for one group, on a thread of its own.</summary>
internal sealed class TopicConsumer(
    QueueClient client,
    EtcdSharedSession shared,
    HandlerSettings settings,
    Func<ConsumeResult<byte[]?, byte[]?>, int, CancellationToken, Task> handle) : BackgroundService
{
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(100);

    // After an error, a consumer without messages subscribes again after this time, to learn whether the error remains.
    private static readonly TimeSpan _doubtTime = TimeSpan.FromSeconds(20);

    // The two Kafka clients have no common queue to wait for.
    private static readonly TimeSpan _intervalWhileRereading = TimeSpan.FromMilliseconds(2);

    private readonly MessageDelivery _delivery = new(
        HandlerContext.Of(client, settings), new SkippedMessages(shared.Connection, settings), handle);

    // Only the consumer's thread uses these. The Kafka client also calls the handlers for rebalances on that thread.
    private OwnedPartitions? _owned;
    private long? _failedAt;
    private string? _failedTopic;

    /// <summary>Throws if the application has changed a setting that it must not change.</summary>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Configure();
        return base.StartAsync(cancellationToken);
    }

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
        var context = HandlerContext.Of(client, settings);
        var rereader = new Rereader(context, BuildRereader);
        var handovers = new Handovers(client, shared, settings);
        var owned = _owned = new OwnedPartitions(
            context, _delivery, handovers, new HoldRecords(context, shared.Connection, consumer), rereader);
        consumer.Subscribe([settings.Topic, settings.RetryTopic]);
        var (stored, closedAt) = (client.Time.GetTimestamp(), (long?)null);
        while (true)
        {
            // A consumer that waits for its last calls must still take part in rebalances.
            if (stopping.IsCancellationRequested || next is not null)
            {
                owned.Close();
                if (owned.IsIdle)
                {
                    break;
                }

                // Others take over the topic meanwhile. Only a member of the group can still commit an offset.
                closedAt ??= client.Time.GetTimestamp();
                if (consumer.Subscription.Count > 1 && client.Time.GetElapsedTime(closedAt.Value) >= 5 * _interval)
                {
                    consumer.Subscribe(settings.RetryTopic);
                }
            }

            var wait = rereader.IsActive ? _intervalWhileRereading : _interval;
            Receive(consumer, rereader.MaybeRead() ? TimeSpan.Zero : wait);
            if (client.Time.GetElapsedTime(stored) >= _interval)
            {
                stored = client.Time.GetTimestamp();
                owned.Maintain(consumer);
                next ??= stopping.IsCancellationRequested ? null : renewal.TryRenew(Build);
                if (_failedAt is { } failed && client.Time.GetElapsedTime(failed) >= _doubtTime)
                {
                    Resubscribe(consumer);
                }
            }
        }

        owned.Revoke(consumer, isLost: false);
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
                Fail(topic, problem);
                return false;
            }
        }

        return true;
    }

    private void Fail(string topic, string reason)
    {
        Log.NotReceived(client.Logger, topic, reason);
        client.Stalls.Set(settings.Alarm, string.Empty, $"The group {settings.Group} cannot receive {topic}: {reason}");
        _failedAt = client.Time.GetTimestamp();
    }

    private void Recover()
    {
        if (_failedAt is not null)
        {
            client.Stalls.Set(settings.Alarm, string.Empty, text: null);
            (_failedAt, _failedTopic) = (null, null);
        }
    }

    private void Resubscribe(IConsumer<byte[]?, byte[]?> consumer)
    {
        (_failedAt, _failedTopic) = (client.Time.GetTimestamp(), null);
        consumer.Unsubscribe();
        consumer.Subscribe([settings.Topic, settings.RetryTopic]);
    }

    private ConsumerConfig Configure()
    {
        var config = new ConsumerConfig(client.CopySettings())
        {
            GroupId = settings.Group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            PartitionAssignmentStrategy = PartitionAssignmentStrategy.RoundRobin,
            EnablePartitionEof = true,
            EnableAutoOffsetStore = false,
            AutoCommitIntervalMs = 1000,
            HeartbeatIntervalMs = 1000,
            SessionTimeoutMs = 10_000,

            // Without the locks of Handovers, a rebalance waits for the running calls and for their retries.
            MaxPollIntervalMs = (int)(settings.TimeLimit + TimeSpan.FromMinutes(2)).TotalMilliseconds,
            QueuedMaxMessagesKbytes = 16 * 1024,
            FetchQueueBackoffMs = 10,
            TopicMetadataRefreshIntervalMs = 30_000,
        };
        KafkaSettings.Change(config, settings.ClientChanges);
        config.ClientId = $"{config.ClientId ?? "sampan"}{HoldRecords.Mark}";
        return config;
    }

    private IConsumer<byte[]?, byte[]?> Build() => new ConsumerBuilder<byte[]?, byte[]?>(Configure())
        .SetLogHandler((_, line) => client.Write(line))
        .SetPartitionsAssignedHandler((_, assigned) => OnAssigned(assigned))
        .SetPartitionsRevokedHandler((consumer, _) => _owned?.Revoke(consumer, isLost: false))
        .SetPartitionsLostHandler((consumer, _) => _owned?.Revoke(consumer, isLost: true))
        .Build();

    // It never subscribes or commits, but the client requires the name of a group.
    private IConsumer<byte[]?, byte[]?> BuildRereader()
    {
        var config = Configure();
        config.EnableAutoCommit = false;
        config.AllowAutoCreateTopics = false;
        config.AutoOffsetReset = AutoOffsetReset.Earliest;
        return new ConsumerBuilder<byte[]?, byte[]?>(config).SetLogHandler((_, line) => client.Write(line)).Build();
    }

    private void OnAssigned(List<TopicPartition> partitions)
    {
        _owned?.Assign(partitions);
        Log.Assigned(client.Logger, partitions.Count, settings.Topic);
        if (partitions.Count == 0 && _failedTopic is null)
        {
            Recover();
        }
    }

    private void Receive(IConsumer<byte[]?, byte[]?> consumer, TimeSpan wait)
    {
        try
        {
            if (consumer.Consume(wait) is { } received)
            {
                Take(consumer, received);
            }
        }
        catch (ConsumeException failure) when (!failure.Error.IsFatal)
        {
            _failedTopic = failure.ConsumerRecord?.Topic ?? _failedTopic;
            Fail(failure.ConsumerRecord?.Topic ?? settings.Topic, failure.Message);
            if (failure.Error.Code is ErrorCode.UnknownTopicOrPart)
            {
                // The topic was deleted. The client finds the new one when it refreshes its metadata.
                TryEnsureTopics();
            }
            else if (failure.Error.Reason.StartsWith("Failed to fetch committed offset", StringComparison.Ordinal))
            {
                // The client would not read these partitions until the next rebalance. Only the text tells this case.
                Resubscribe(consumer);
            }
        }
    }

    private void Take(IConsumer<byte[]?, byte[]?> consumer, ConsumeResult<byte[]?, byte[]?> received)
    {
        if (string.Equals(_failedTopic ?? received.Topic, received.Topic, StringComparison.Ordinal))
        {
            Recover();
        }

        _owned?.Add(consumer, received);
    }
}
