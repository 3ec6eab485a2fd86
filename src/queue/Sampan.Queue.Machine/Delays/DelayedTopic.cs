using System.Globalization;
using Sampan.Base;
using Sampan.Queue.Machine.Earlier;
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

    /// <summary>The inverse of <see cref="StageOf"/>. The partitions of other topics have the stage 0.</summary>
    public static (int Stage, int Number) Split(PartitionId partition) =>
        Math.DivRem(partition.Number, PartitionsPerStage);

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

    /// <summary>
    /// Whether the header <c>at</c> is too short for Unix milliseconds of this century. It is probably in seconds, or a
    /// date such as 203001310900, and the message would be due at once.
    /// </summary>
    public static bool HasShortTime(BatchMessage message) => message.FindText(AtHeader) is { Length: < 13 };

    /// <summary>Whether the header <c>delay</c> is no duration, even if a stored message can have it.</summary>
    public static bool HasWrongDelay(BatchMessage message) =>
        message.FindText(DelayHeader) is { } text && Quantities.ParseDuration(text) is null;

    private static long? ParseDelay(string text) =>
        (Quantities.ParseDuration(text) ?? AmbiguousDelays.Parse(text)) is { Ticks: >= 0 } delay
            ? (long)Math.Ceiling(delay.TotalMilliseconds)
            : null;

    /// <summary>
    /// Returns a time in Unix milliseconds. A time without a zone is refused, because the producer's zone is unknown.
    /// Stored messages can have 12 digits.
    /// </summary>
    public static long? ParseTime(string text)
    {
        const string Minutes = "yyyy-MM-dd'T'HH:mm";
        const string Seconds = Minutes + ":ss.FFFFFFF";
        var culture = CultureInfo.InvariantCulture;
        if (text.Length >= 12 && long.TryParse(text, NumberStyles.None, culture, out var milliseconds))
        {
            return milliseconds;
        }

        // .NET reads 7 digits of a fraction, but Go and Java write 9.
        var fraction = text.IndexOf('.', StringComparison.Ordinal) + 1;
        var digits = text.AsSpan(fraction).IndexOfAnyExceptInRange('0', '9');
        text = fraction > 0 && digits > 7 ? text.Remove(fraction + 7, digits - 7) : text;
        string[] patterns = [Seconds + "'Z'", Seconds + "zzz", Minutes + "'Z'", Minutes + "zzz"];
        return DateTimeOffset.TryParseExact(text, patterns, culture, DateTimeStyles.AssumeUniversal, out var time)
            ? time.ToUnixTimeMilliseconds() + Math.Sign(time.Ticks % TimeSpan.TicksPerMillisecond)
            : null;
    }
}
