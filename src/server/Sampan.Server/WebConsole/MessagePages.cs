using System.Globalization;
using Sampan.Operations.Views;
using Sampan.Queue.Machine;
using Sampan.Queue.Operating;

namespace Sampan.Server.WebConsole;

/// <summary>Reads one page of the messages in some partitions. A cursor is a list like <c>0-17.3-5</c>.</summary>
internal sealed class MessagePages(MessageSearch search, PartitionStatus[] partitions, TimeProvider time)
{
    /// <summary>The messages of one page.</summary>
    public const int MessagesMax = 20;

    /// <summary>The partitions that <see cref="ReadNewestAsync"/> reads.</summary>
    public const int NewestPartitionsMax = 64;

    // The console continues a search with its next request, so a closed page ends it.
    private static readonly TimeSpan _searchTime = TimeSpan.FromSeconds(2);

    /// <summary>Reads the newest messages before a cursor, which has an end offset for each partition.</summary>
    public async Task<(List<FoundMessage> Found, string? Next)> ReadNewestAsync(string? cursor)
    {
        var ends = cursor is null ? null : Parse(cursor);
        var newest = new List<FoundMessage>();
        var reads = new List<(PartitionStatus Status, long Start, int Count)>();
        foreach (var whole in partitions.Take(NewestPartitionsMax))
        {
            var end = ends?.GetValueOrDefault(whole.Partition.Number) ?? whole.EndOffset;
            var status = whole with { EndOffset = Math.Clamp(end, whole.StartOffset, whole.EndOffset) };
            var start = FindOffsetLeaving(whole, MessagesMax + whole.CountFrom(status.EndOffset));
            var found = new List<FoundMessage>();
            for (var offset = start; offset < status.EndOffset;)
            {
                (offset, var more) = await search.ReadAsync(status, offset, MessagesMax).ConfigureAwait(false);
                found.AddRange(more);
            }

            found.Reverse();
            newest = Merge(newest, found);
            reads.Add((status, start, found.Count));
        }

        var rest = reads.Select(read => (read.Status, End: FindRest(read.Status, read.Start, read.Count, newest)))
            .Where(one => one.End > one.Status.StartOffset).Select(one => (one.Status.Partition.Number, one.End));
        return (newest, Format(rest) is { Length: > 0 } next ? next : null);
    }

    /// <summary>Reads the oldest messages after the first ones. A count still fits after letters have moved.</summary>
    public async Task<List<FoundMessage>> ReadOldestAsync(long skipped)
    {
        var found = new List<FoundMessage>();
        foreach (var status in partitions)
        {
            var count = status.CountFrom(0);
            var offset = FindOffsetLeaving(status, Math.Max(0, count - skipped));
            skipped = Math.Max(0, skipped - count);
            while (offset < status.EndOffset && found.Count < MessagesMax)
            {
                (offset, var more) = await search.ReadAsync(status, offset, MessagesMax - found.Count)
                    .ConfigureAwait(false);
                found.AddRange(more);
            }
        }

        return found;
    }

    /// <summary>Searches for a short time from a cursor, which has one position.</summary>
    public async Task<(List<FoundMessage> Found, string? Next)> SearchAsync(string? cursor)
    {
        var (first, firstOffset) = cursor is null ? default : Parse(cursor).First();
        var startedAt = time.GetTimestamp();
        var found = new List<FoundMessage>();
        foreach (var status in partitions.Where(status => status.Partition.Number >= first))
        {
            var number = status.Partition.Number;
            var offset = await search.FindStartAsync(status, number == first ? firstOffset : 0).ConfigureAwait(false);
            while (offset < status.EndOffset)
            {
                (offset, var more) = await search.ReadAsync(status, offset, MessagesMax - found.Count)
                    .ConfigureAwait(false);
                found.AddRange(more);
                var isLast = offset >= status.EndOffset && number == partitions[^1].Partition.Number;
                var isEnough = found.Count >= MessagesMax || time.GetElapsedTime(startedAt) >= _searchTime;
                if (isEnough && !isLast)
                {
                    return (found, Format([(number, offset)]));
                }
            }
        }

        return (found, null);
    }

    // Producers set the timestamps, so sorting by them could change the order within a partition.
    private static List<FoundMessage> Merge(List<FoundMessage> one, List<FoundMessage> other)
    {
        var left = new Queue<FoundMessage>(one);
        var right = new Queue<FoundMessage>(other);
        var merged = new List<FoundMessage>();
        while (merged.Count < MessagesMax && left.Count + right.Count > 0)
        {
            merged.Add(TimeOf(left) >= TimeOf(right) && left.Count > 0 ? left.Dequeue() : right.Dequeue());
        }

        return merged;

        static long TimeOf(Queue<FoundMessage> rest) =>
            rest.TryPeek(out var next) ? next.Message.Timestamp : long.MinValue;
    }

    // Returns the end of the messages of a partition that are older than those on the page.
    private static long FindRest(PartitionStatus status, long start, int countRead, List<FoundMessage> page)
    {
        var shown = page.FindAll(message => message.Partition == status.Partition.Number);
        if (shown.Count == countRead)
        {
            return Math.Min(start, status.EndOffset);
        }

        return shown.Count > 0 ? shown[^1].Message.Offset : status.EndOffset;
    }

    // Offsets have gaps after a jump, so an offset is searched by the number of messages that follow it.
    private static long FindOffsetLeaving(PartitionStatus status, long count)
    {
        var low = status.StartOffset;
        var high = status.EndOffset;
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (status.CountFrom(middle) > count)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    private static string Format(IEnumerable<(int Partition, long Offset)> positions) =>
        string.Join('.', positions.Select(one => FormattableString.Invariant($"{one.Partition}-{one.Offset}")));

    private static Dictionary<int, long> Parse(string cursor)
    {
        var positions = new Dictionary<int, long>();
        foreach (var position in cursor.Split('.'))
        {
            if (position.Split('-') is not [var first, var second]
                || !int.TryParse(first, CultureInfo.InvariantCulture, out var partition)
                || !long.TryParse(second, CultureInfo.InvariantCulture, out var offset))
            {
                throw new ViewException(
                    $"The field page is '{PlainText.Name(cursor)}'; it must have partitions and offsets, like 0-17.");
            }

            positions[partition] = offset;
        }

        return positions;
    }
}
