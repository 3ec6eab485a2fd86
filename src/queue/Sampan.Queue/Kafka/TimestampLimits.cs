using System.Globalization;
using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;
using Sampan.Queue.Records;

namespace Sampan.Queue.Kafka;

/// <summary>Compares the timestamps of a producer with the limits of its topic.</summary>
internal static class TimestampLimits
{
    private const long NoTimestamp = -1;
    private const long KafkaAfterMsMax = 3_600_000;

    /// <summary>Returns why a topic refuses a batch at this time, or null.</summary>
    public static string? FindProblem(Topic topic, ReadOnlyMemory<byte> batch, long nowMs)
    {
        var highest = RecordBatch.MaxTimestamp(batch.Span);
        if (Find(topic, TopicSettings.TimestampAfter) is { } after && highest > nowMs && highest - nowMs > after.Ms)
        {
            return $"the timestamp {highest} is too far after the time {nowMs}: {after.Name} is {after.Ms}";
        }

        return Find(topic, TopicSettings.TimestampBefore) is { Ms: < long.MaxValue } before
            && FindLowest(batch) is { } lowest && lowest < nowMs - before.Ms
            ? $"the timestamp {lowest} is too far before the time {nowMs}: {before.Name} is {before.Ms}"
            : null;
    }

    /// <summary>Describes a timestamp that only Kafka's default would refuse; null if the batch has none.</summary>
    public static string? FindRisk(Topic topic, ReadOnlySpan<byte> batch, long nowMs) =>
        RecordBatch.MaxTimestamp(batch) > nowMs + KafkaAfterMsMax && Find(topic, TopicSettings.TimestampAfter) is null
            ? $"the timestamp {RecordBatch.MaxTimestamp(batch)} of a message is more than an hour in the future, which "
                + $"misleads searches by time. Set {TopicSettings.TimestampAfter} to refuse or allow such messages"
            : null;

    private static (string Name, long Ms)? Find(Topic topic, string name) =>
        topic.FindSetting(name) is { } value ? (name, long.Parse(value, CultureInfo.InvariantCulture))
        : name is TopicSettings.TimestampDifference ? null
        : Find(topic, TopicSettings.TimestampDifference);

    private static long? FindLowest(ReadOnlyMemory<byte> batch)
    {
        try
        {
            return BatchMessageReader.Read(batch).Min(message => Known(message.Timestamp));
        }
        catch (InvalidDataException)
        {
            // The messages cannot be decompressed here. The header has the timestamp of the first one.
            return Known(RecordBatch.BaseTimestamp(batch.Span));
        }

        static long? Known(long timestamp) => timestamp == NoTimestamp ? null : timestamp;
    }
}
