using System.Globalization;
using Sampan.Queue.Machine.Records;

namespace Sampan.Queue.Machine.Delays;

/// <summary>The topic in which messages wait: the rules for their headers, and its hidden partitions.</summary>
internal static class DelayedTopic
{
    /// <summary>The name of the topic.</summary>
    public const string Name = "sampan.delayed";

    /// <summary>The header with the name of the topic that gets the message.</summary>
    public const string TopicHeader = "topic";

    /// <summary>The header with the partition that gets the message. Without it, the key decides.</summary>
    public const string PartitionHeader = "partition";

    /// <summary>The header with the time from the arrival of the message until it is due.</summary>
    public const string DelayHeader = "delay";

    /// <summary>The header with the time at which the message is due.</summary>
    public const string AtHeader = "at";

    /// <summary>The stage of due messages. Producers write to stage 0, and messages wait in between.</summary>
    public const int DueStage = 10;

    /// <summary>The size limit. A due message has 12 more bytes for its target, and must fit into a batch.</summary>
    public const int MessageBytesMax = BatchWriter.MessageBytesMax - 64;

    private const int PartitionsPerStage = 1 << 20;
    private const long DayMilliseconds = 24 * 3600 * 1000;
    private const long DelayMillisecondsMax = 3660 * DayMilliseconds;

    /// <summary>Whether a topic has this name.</summary>
    public static bool Is(string topic) => string.Equals(topic, Name, StringComparison.Ordinal);

    /// <summary>Returns the partition for a stage of a visible partition. It is in the same region.</summary>
    public static PartitionId StageOf(PartitionId partition, int stage) =>
        partition with { Number = partition.Number + (stage * PartitionsPerStage) };

    /// <summary>Returns how long messages wait in one of the stages 1 to 9: 1, 4, 16 ... 65,536 seconds.</summary>
    public static long WaitMillisecondsOf(int stage) => 1000L << (2 * (stage - 1));

    /// <summary>Returns the stage with the longest wait that fits into this time, or else the shortest.</summary>
    public static int StageFor(long remainingMilliseconds)
    {
        var stage = 1;
        while (stage + 1 < DueStage && WaitMillisecondsOf(stage + 1) <= remainingMilliseconds)
        {
            stage++;
        }

        return remainingMilliseconds <= 0 ? DueStage : stage;
    }

    /// <summary>
    /// Returns the Unix milliseconds at which a message is due, or null if its headers do not tell. Its timestamp must
    /// be the time of its arrival.
    /// </summary>
    public static long? FindDueTime(BatchMessage message)
    {
        var (delay, at) = (message.FindText(DelayHeader), message.FindText(AtHeader));
        var arrival = Math.Clamp(message.Timestamp, 0, long.MaxValue / 2);

        // The time of the arrival is rounded down, so one more millisecond keeps the message from being early.
        var due = (delay, at) switch
        {
            (not null, null) => ParseDelay(delay) is { } milliseconds
                ? arrival + milliseconds + Math.Sign(milliseconds)
                : null,
            (null, not null) => ParseTime(at),
            _ => null,
        };
        return due <= arrival + DelayMillisecondsMax + 1 ? Math.Max(due.Value, arrival) : null;
    }

    /// <summary>Returns the partition that gets a message; null if its header names no such partition.</summary>
    public static int? FindPartition(BatchMessage message, int partitions) =>
        message.FindText(PartitionHeader) is not { } text ? KeyPartitions.Of(message, partitions)
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number < partitions ? number
        : null;

    private static long? ParseDelay(ReadOnlySpan<char> rest)
    {
        long sum = 0;
        do
        {
            // With at most 11 digits, and a check after each part, the sum cannot overflow.
            var digits = rest.IndexOfAnyExceptInRange('0', '9');
            if (digits is < 1 or > 11)
            {
                return null;
            }

            var (unit, length) = rest[digits..] switch
            {
                ['m', 's', ..] => (1L, 2),
                ['s', ..] => (1000L, 1),
                ['m', ..] => (60_000L, 1),
                ['h', ..] => (3_600_000L, 1),
                ['d', ..] => (DayMilliseconds, 1),
                _ => (0L, 0),
            };
            sum += unit * long.Parse(rest[..digits], CultureInfo.InvariantCulture);
            if (length == 0 || sum > DelayMillisecondsMax)
            {
                return null;
            }

            rest = rest[(digits + length)..];
        }
        while (!rest.IsEmpty);
        return sum;
    }

    // A time without a zone is refused, because the producer's zone is unknown. So is a number with fewer than 12
    // digits: it is probably in seconds, and the message would be due at once.
    private static long? ParseTime(string text)
    {
        const string Pattern = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF";
        var culture = CultureInfo.InvariantCulture;
        return text.Length >= 12 && long.TryParse(text, NumberStyles.None, culture, out var milliseconds) ? milliseconds
            : DateTimeOffset.TryParseExact(
                text, [Pattern + "'Z'", Pattern + "zzz"], culture, DateTimeStyles.AssumeUniversal, out var time)
                ? time.ToUnixTimeMilliseconds() + Math.Sign(time.Ticks % TimeSpan.TicksPerMillisecond)
            : null;
    }
}
