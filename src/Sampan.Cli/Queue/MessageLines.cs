using System.CommandLine;
using System.Globalization;
using System.Text;
using Sampan.Cli.Commands;
using Sampan.Cli.Regions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Records;

namespace Sampan.Cli.Queue;

/// <summary>Prints the messages of a topic. Any client can have written them, so all text is cleaned and cut.</summary>
internal static class MessageLines
{
    private const int HeadersMax = 20;

    /// <summary>Creates the option that limits the number of printed messages.</summary>
    public static Option<int> Limit() => Numbers.Option("--limit", "How many messages to show.", 20, (1, 1_000_000));

    /// <summary>Prints the first messages of these partitions from an offset on, and then their number.</summary>
    public static async Task<int> PrintAsync(
        ParseResult parsed, QueueAccess queue, Topic topic, IEnumerable<int> partitions, long start, int limit)
    {
        await queue.ReadPartitionsAsync([topic]).ConfigureAwait(false);
        var (shown, count) = (0, 0L);
        foreach (var partition in partitions)
        {
            var status = queue.Find(topic, partition).GetValueOrDefault();
            count += status.CountFrom(start);
            for (var offset = Math.Max(start, status.StartOffset); offset < status.EndOffset && shown < limit;)
            {
                var (next, batches) = await queue.ReadBatchesAsync(topic, partition, offset).ConfigureAwait(false);
                var lines = BatchParser.Split(batches)
                    .SelectMany(batch => LinesOf(batch, partition, offset, status.EndOffset, limit - shown));
                foreach (var line in lines.Take(limit - shown).ToArray())
                {
                    await RegionCommand.SayAsync(parsed, line).ConfigureAwait(false);
                    shown++;
                }

                offset = next;
            }
        }

        var more = shown == limit && count > shown ? " --limit shows more." : string.Empty;
        await RegionCommand.SayAsync(parsed, $"Showed {QueueAccess.Number(shown)} of {Count(count, "message")}.{more}")
            .ConfigureAwait(false);
        return await queue.FinishAsync(parsed.InvocationConfiguration).ConfigureAwait(false);
    }

    /// <summary>Returns a number with its noun.</summary>
    public static string Count(long count, string noun) =>
        $"{QueueAccess.Number(count)} {noun}{(count == 1 ? string.Empty : "s")}";

    private static string[] LinesOf(ReadOnlyMemory<byte> batch, int partition, long start, long end, int limit)
    {
        try
        {
            return
            [
                .. BatchReader.Read(batch).Where(message => message.Offset >= start && message.Offset < end)
                    .Take(limit)
                    .Select(message => TextOf(message, partition)),
            ];
        }
        catch (InvalidDataException damage)
        {
            var last = QueueAccess.Number(BatchParser.EndOffset(batch.Span) - 1);
            return [$"partition {QueueAccess.Number(partition)}, up to offset {last}: {damage.Message}"];
        }
    }

    private static string TextOf(BatchMessage message, int partition)
    {
        var time = message.Timestamp >= 0 && message.Timestamp <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(message.Timestamp).ToString("u", CultureInfo.InvariantCulture)
            : "no time";
        string[] lines =
        [
            $"partition {QueueAccess.Number(partition)}, offset {QueueAccess.Number(message.Offset)}, {time}",
            $"  key: {TextOf(message.Key, PlainText.NameLengthMax)}",
            $"  value: {TextOf(message.Value, PlainText.LengthMax)}",

            // The error of a dead letter is its last header.
            .. message.GetHeaders().TakeLast(HeadersMax).Select(one =>
                $"  header {TextOf(one.Name, PlainText.NameLengthMax)}: {TextOf(one.Value, PlainText.LengthMax)}"),
        ];
        return string.Join('\n', lines);
    }

    private static string TextOf(ReadOnlyMemory<byte>? bytes, int lengthMax) =>
        bytes is { } text ? PlainText.Line(Encoding.UTF8.GetString(text.Span), lengthMax) : "(none)";
}
