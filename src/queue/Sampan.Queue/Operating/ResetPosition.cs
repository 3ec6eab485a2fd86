using System.Globalization;
using Sampan.Base;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;

namespace Sampan.Queue.Operating;

/// <summary>Where a consumer group is to continue, as an administrator has typed it into a field.</summary>
internal sealed class ResetPosition(string field, string text, DateTimeOffset now)
{
    // The clocks of the administrator and of this process can differ.
    private static readonly TimeSpan _skewMax = TimeSpan.FromMinutes(1);

    /// <summary>The time; null if the position is none.</summary>
    public DateTimeOffset? Time { get; } = ParseTime(text, now);

    /// <summary>Returns the offset in a partition, or throws a <see cref="CommandException"/>.</summary>
    public async Task<long> FindAsync(RegionAccess queue, Topic topic, int partition, PartitionStatus status) =>
        text.ToUpperInvariant() switch
        {
            "EARLIEST" => status.StartOffset,
            "LATEST" => status.EndOffset,
            _ when Time - now > _skewMax => throw new CommandException(
                $"{field} is '{text}', which is in the future; it must be a past time, or latest to skip all messages"),
            _ when Time is { } time =>
                await queue.FindOffsetAsync(topic, partition, status, time).ConfigureAwait(false),
            _ when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
                && offset >= status.StartOffset && offset <= status.EndOffset => offset,
            _ => throw new CommandException(
                $"{field} is '{text}'; for partition {partition} it must be earliest, latest, a time such as "
                + "2030-01-31 or 2030-01-31T09:00Z, an age such as 2h, or an offset from "
                + $"{status.StartOffset} to {status.EndOffset}"),
        };

    /// <summary>Returns the time that a field has, or throws a <see cref="CommandException"/>.</summary>
    public static DateTimeOffset RequireTime(string field, string text, DateTimeOffset now) => ParseTime(text, now)
        ?? throw new CommandException(
            $"{field} is '{text}'; it must be a time such as 2030-01-31 or 2030-01-31T09:00Z, or an age such as 2h");

    /// <summary>Throws a <see cref="CommandException"/> unless the catalog has stored all offsets.</summary>
    public static void Require(ConsumerError[] outcomes)
    {
        if (Array.Find(outcomes, outcome => outcome != ConsumerError.None) is not ConsumerError.None and var error)
        {
            throw new CommandException(error switch
            {
                ConsumerError.UnknownMemberId =>
                    "Nothing was changed: the group has members, which would overwrite the offsets. Stop them first",
                ConsumerError.InvalidGroupId => "Nothing was changed: a consumer group cannot have this name",
                ConsumerError.UnknownTopicOrPartition => "The topic was deleted meanwhile",
                _ => "Not all offsets were set: the cluster has reached its limit of consumer groups or offsets",
            });
        }
    }

    private static DateTimeOffset? ParseTime(string text, DateTimeOffset now)
    {
        if (text.All(char.IsAsciiDigit))
        {
            return null;
        }

        // `sampan topics read` prints times with a space.
        if ((DelayedTopic.ParseTime(text.Replace(' ', 'T')) ?? DelayedTopic.ParseTime($"{text}T00:00Z")) is { } time)
        {
            return DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Min(time, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
        }

        // 09:00:00 could be a time of day or an age.
        return text.Contains(':', StringComparison.Ordinal)
            || Quantities.ParseDuration(text) is not { TotalDays: >= 0 and <= 100_000 } age ? null : now - age;
    }
}
