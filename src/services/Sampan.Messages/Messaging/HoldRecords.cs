using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>
/// Keeps the <see cref="HoldRecord"/>s of a handler in etcd keys, because Confluent.Kafka cannot commit metadata with
/// an offset. A user without the permission has no records. Only the consumer's thread, which it blocks.
/// </summary>
internal sealed class HoldRecords(HandlerContext context, EtcdConnection cluster) : IHoldRecords
{
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(5);

    // A write that fails can take the whole limit, so the next partitions do not try at once.
    private static readonly TimeSpan _pauseAfterFailure = TimeSpan.FromSeconds(30);

    // No topic has this character in its name, so the keys differ from those of skip requests.
    private readonly string _prefix = $"{SkipRequests.PrefixOf(context.Settings.Group)}@done/";
    private long? _failedAt;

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
                if (found.Find(KeyOf(partition)) is { } record)
                {
                    records[partition] = record.Text;
                }
            }
        });
        if (failure is null or EtcdException { IsAccessDenied: true })
        {
            return records;
        }

        Log.NoHoldRecord(context.Logger, context.Settings.Topic, _prefix, failure.Message);
        return null;
    }

    /// <inheritdoc/>
    public bool TryWrite(TopicPartition partition, string? text)
    {
        if (_failedAt is { } failed && context.Time.GetElapsedTime(failed) < _pauseAfterFailure)
        {
            return false;
        }

        var change = text is null
            ? new EtcdTransaction().Delete(EtcdRange.Key(KeyOf(partition)))
            : new EtcdTransaction().Put(KeyOf(partition), text);
        if (Run(stop => cluster.WriteAsync(change, stop)) is not { } failure)
        {
            return true;
        }

        _failedAt = context.Time.GetTimestamp();
        if (text is null && failure is EtcdException { IsAccessDenied: true })
        {
            return true;
        }

        Log.NoHoldRecord(context.Logger, context.Settings.Topic, _prefix, failure.Message);
        return false;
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
