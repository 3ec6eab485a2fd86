using Microsoft.Extensions.Logging;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;

namespace Sampan.Server.Queue;

/// <summary>
/// Logs the events of the queue at a limited rate. Each topic and each consumer group has its own share of the lines,
/// so that one client that keeps failing does not hide the others. Any thread.
/// </summary>
internal sealed class QueueLog(ILogger logger, TimeProvider time) : IQueueEvents
{
    /// <summary>The lines per minute for one kind of event or error, about one topic or consumer group.</summary>
    public const int SubjectLinesMax = 5;

    /// <summary>The lines per minute for one kind of event or error.</summary>
    public const int KindLinesMax = 50;

    private static readonly TimeSpan _window = TimeSpan.FromMinutes(1);

    // Guards the fields below. The entry without a subject counts all lines of its kind.
    private readonly Lock _gate = new();
    private readonly Dictionary<(Enum Kind, string? Subject), int> _lines = [];
    private long _windowBegan = time.GetTimestamp();
    private long _omitted;

    /// <inheritdoc/>
    public void OnRefused(RefusedBatch batch)
    {
        var topic = PlainText.Name(batch.Topic);
        if (!MayLog(batch.Error, topic))
        {
            return;
        }

        // Each change of a leader causes this error.
        var level = batch.Error == KafkaError.NotLeaderOrFollower ? LogLevel.Information : LogLevel.Warning;
        var client = $"{PlainText.Name(batch.ClientId)} at {batch.ClientHost}"
            + (batch.Producer < 0 ? null : $" (producer {batch.Producer}, sequence {batch.Sequence})");
        var reason = PlainText.Line(batch.Message is null ? $"{batch.Error}" : $"{batch.Error}: {batch.Message}");
        Log.BatchRefused(logger, level, topic, batch.Partition, client, reason);
    }

    /// <inheritdoc/>
    public void OnGroupEvent(ConsumerGroupEvent happened)
    {
        var group = PlainText.Name(happened.Group);
        if (!MayLog(happened.Kind, group))
        {
            return;
        }

        var consumer = happened.Consumer is { } known ? NameOf(known) : string.Empty;
        var detail = PlainText.Name(happened.Detail);
        switch (happened.Kind)
        {
            case ConsumerGroupEventKind.RebalanceBegan:
                Log.RebalanceBegan(logger, group, consumer, detail);
                break;
            case ConsumerGroupEventKind.RebalanceEnded:
                Log.RebalanceEnded(logger, group, detail);
                break;
            case ConsumerGroupEventKind.Expelled:
                Log.ConsumerExpelled(logger, group, consumer, detail);
                break;
            case ConsumerGroupEventKind.JoinRefused:
                Log.ConsumerRefused(logger, group, consumer, PlainText.Line(happened.Detail));
                break;
            case ConsumerGroupEventKind.CommitRefused:
                Log.CommitRefused(logger, group, happened.Detail);
                break;
        }
    }

    /// <inheritdoc/>
    public void OnIgnoredSetting(string name)
    {
        if (MayLog(KafkaError.InvalidConfig, name))
        {
            Log.KafkaSettingIgnored(logger, name);
        }
    }

    /// <inheritdoc/>
    public void OnRisk(string topic, string risk)
    {
        if (MayLog(KafkaError.None, topic))
        {
            Log.TopicAtRisk(logger, topic, risk);
        }
    }

    /// <inheritdoc/>
    public void OnDamage(string damage) => Log.QueueFileDamaged(logger, damage);

    private static string NameOf(Consumer consumer)
    {
        var name = consumer.InstanceId ?? (consumer.Id.Length > 0 ? consumer.Id : consumer.ClientId);
        return $"{PlainText.Name(name)} at {consumer.ClientHost}";
    }

    private bool MayLog(Enum kind, string subject)
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_windowBegan) >= _window)
            {
                if (_omitted > 0)
                {
                    Log.QueueEventsOmitted(logger, _omitted);
                }

                _lines.Clear();
                (_windowBegan, _omitted) = (time.GetTimestamp(), 0);
            }

            var (own, all) = (_lines.GetValueOrDefault((kind, subject)), _lines.GetValueOrDefault((kind, null)));
            if (own >= SubjectLinesMax || all >= KindLinesMax)
            {
                _omitted++;
                return false;
            }

            (_lines[(kind, subject)], _lines[(kind, null)]) = (own + 1, all + 1);
            return true;
        }
    }
}
