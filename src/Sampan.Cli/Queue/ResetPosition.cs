using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;

namespace Sampan.Cli.Queue;

/// <summary>The value of <c>sampan consumers reset --to</c>.</summary>
internal sealed class ResetPosition(string text)
{
    private readonly DateTimeOffset? _time = ParseTime(text);

    /// <summary>Returns the offset in a partition, or throws a <see cref="CommandException"/>.</summary>
    public async Task<long> FindAsync(QueueAccess queue, Topic topic, int partition, PartitionStatus status) =>
        text.ToUpperInvariant() switch
        {
            "EARLIEST" => status.StartOffset,
            "LATEST" => status.EndOffset,
            _ when _time is { } time =>
                await queue.FindOffsetAsync(topic, partition, status, time).ConfigureAwait(false),
            _ when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
                && offset >= status.StartOffset && offset <= status.EndOffset => offset,
            _ => throw new CommandException(
                $"--to is '{text}'; for partition {partition} it must be earliest, latest, a time such as 2030-01-31 "
                + "or 2030-01-31T09:00Z, an age such as 2h, or an offset from "
                + $"{status.StartOffset} to {status.EndOffset}"),
        };

    private static DateTimeOffset? ParseTime(string text)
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
        return text.Contains(':', StringComparison.Ordinal) ? null : Durations.Now - Durations.TryParse(text);
    }
}
