using Confluent.Kafka;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>
/// Keeps the <see cref="HoldRecord"/>s of a handler in etcd keys, because Confluent.Kafka cannot commit metadata with
/// an offset. A user without the permission has no records. Only the consumer's thread, which it blocks.
/// </summary>
/// <remarks>
/// A consumer that knows no records can repeat some messages of a key without a commit. So the first line of each
/// record is the group's <i>tenure</i>, a number that the coordinator replaces when such a consumer may have joined.
/// </remarks>
internal sealed class HoldRecords(HandlerContext context, EtcdConnection cluster, IConsumer<byte[]?, byte[]?> consumer)
    : IHoldRecords
{
    /// <summary>The end of the client ID of consumers that keep these records.</summary>
    public const string Mark = $"+holds{Handovers.Mark}";

    private const string NoTenure = "the group has a consumer that keeps no records, such as one of version 0.4, or "
        + "its coordinator is not a member of version 0.5";

    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(5);

    // A write that fails can take the whole limit, so the next partitions do not try at once.
    private static readonly TimeSpan _pauseAfterFailure = TimeSpan.FromSeconds(30);

    // No topic has this character in its name, so the keys differ from those of skip requests.
    private readonly string _prefix = $"{SkipRequests.PrefixOf(context.Settings.Group)}@done/";

    // What each partition is known to have stored, because etcd keeps the history of a key.
    private readonly Dictionary<TopicPartition, string> _stored = [];
    private long? _failedAt;
    private bool _lacksTenure;

    /// <inheritdoc/>
    public Dictionary<TopicPartition, string>? TryRead(IReadOnlyList<TopicPartition> partitions)
    {
        Dictionary<TopicPartition, string> records = [];
        var range = partitions is [var only]
            ? EtcdRange.Key(KeyOf(only))
            : EtcdRange.Prefix(_prefix + context.Settings.Topic);
        var failure = Run(async stop =>
        {
            var found = await cluster.ReadAsync(range, stop).ConfigureAwait(false);
            foreach (var partition in partitions)
            {
                _stored.Remove(partition);
                if (found.Find(KeyOf(partition)) is { } record)
                {
                    records[partition] = _stored[partition] = record.Text;
                }
            }
        });
        if (failure is not (null or EtcdException { IsAccessDenied: true }))
        {
            Log.NoHoldRecord(context.Logger, context.Settings.Topic, _prefix, failure.Message);
            return null;
        }

        if (records.Count == 0)
        {
            return records;
        }

        // The caller deletes a record whose text is empty, as it does a damaged one.
        return TryReadTenure(out var tenure)
            ? records.ToDictionary(one => one.Key, one => TextDuring(tenure, one.Value))
            : null;
    }

    /// <inheritdoc/>
    public bool TryWrite(TopicPartition partition, string? text)
    {
        if (_failedAt is { } failed && context.Time.GetElapsedTime(failed) < _pauseAfterFailure)
        {
            return false;
        }

        if (text is null)
        {
            return TryStore(partition, value: null);
        }

        if (!TryReadTenure(out var tenure))
        {
            _failedAt = context.Time.GetTimestamp();
            return false;
        }

        if (tenure is null && !_lacksTenure)
        {
            Log.NoHoldRecord(context.Logger, context.Settings.Topic, _prefix, NoTenure);
        }

        _lacksTenure = tenure is null;
        return tenure is not null && TryStore(partition, tenure + text);
    }

    private static string TextDuring(string? tenure, string stored) =>
        tenure is not null && stored.StartsWith(tenure, StringComparison.Ordinal)
            ? stored[tenure.Length..]
            : string.Empty;

    private bool TryStore(TopicPartition partition, string? value)
    {
        if (value is not null && string.Equals(value, _stored.GetValueOrDefault(partition), StringComparison.Ordinal))
        {
            return true;
        }

        _stored.Remove(partition);
        var change = value is null
            ? new EtcdTransaction().Delete(EtcdRange.Key(KeyOf(partition)))
            : new EtcdTransaction().Put(KeyOf(partition), value);
        if (Run(stop => cluster.WriteAsync(change, stop)) is not { } failure)
        {
            if (value is not null)
            {
                _stored[partition] = value;
            }

            return true;
        }

        _failedAt = context.Time.GetTimestamp();
        if (value is null && failure is EtcdException { IsAccessDenied: true })
        {
            return true;
        }

        Log.NoHoldRecord(context.Logger, context.Settings.Topic, _prefix, failure.Message);
        return false;
    }

    // Finds the first line of a record that counts now; null if none counts. Returns false if there is no answer.
    private bool TryReadTenure(out string? line)
    {
        line = null;
        try
        {
            var tenure = consumer.Committed([new TopicPartition($"@tenure/{consumer.MemberId}", 0)], _limit)[0].Offset;
            line = tenure.Value < 0 ? null : FormattableString.Invariant($"{tenure.Value}\n");
            return true;
        }
        catch (TopicPartitionOffsetException)
        {
            // A member of version 0.4 takes the name for that of a topic, which the user may not see.
            return true;
        }
        catch (KafkaException failure)
        {
            Log.NoHoldRecord(context.Logger, context.Settings.Topic, _prefix, failure.Message);
            return false;
        }
    }

    private string KeyOf(TopicPartition partition) =>
        FormattableString.Invariant($"{_prefix}{partition.Topic}/{partition.Partition.Value}");

    private Exception? Run(Func<CancellationToken, Task> call)
    {
        using var limit = new CancellationTokenSource(_limit, context.Time);
        return Failures.OfAsync(CallAsync()).GetAwaiter().GetResult();

        async Task CallAsync() => await call(limit.Token).ConfigureAwait(false);
    }
}
