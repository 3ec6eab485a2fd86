using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Regions;
using Sampan.Queue.Operating;

namespace Sampan.Cli.Queue;

/// <summary>Prints the messages of a topic. Any client can have written them, so all text is cleaned and cut.</summary>
internal static class MessageLines
{
    /// <summary>Creates the option that selects a message by its ID.</summary>
    public static Option<string?> Id() =>
        new("--id") { Description = "Only the message with this ID, as a handler logs it.", HelpName = "ID" };

    /// <summary>Creates the option that limits the number of printed messages.</summary>
    public static Option<int> Limit() => Numbers.Option("--limit", "How many messages to show.", 20, (1, 1_000_000));

    /// <summary>Prints the first messages of these partitions from an offset on, and then their number.</summary>
    public static async Task<int> PrintAsync(
        ParseResult parsed, QueueAccess queue, MessageSearch search, IEnumerable<int> partitions, long start, int limit)
    {
        await queue.ReadPartitionsAsync([search.Topic]);
        var (shown, readable, count) = (0, 0, 0L);
        foreach (var partition in partitions)
        {
            var status = queue.Find(search.Topic, partition).GetValueOrDefault();
            count += status.CountFrom(start);
            var offset = await search.FindStartAsync(status, start);
            while (offset < status.EndOffset && shown < limit)
            {
                (offset, var found) = await search.ReadAsync(status, offset, limit - shown);
                foreach (var message in found)
                {
                    var lines = message.Describe((text, lengthMax) => PlainText.Line(text, lengthMax));
                    await RegionCommand.SayAsync(parsed, lines);
                    shown++;
                    readable += message.Damage is null ? 1 : 0;
                }
            }
        }

        var more = shown == limit && count > shown ? " --limit shows more." : string.Empty;
        var (verb, sum) = search.FindsAll ? ("Showed", shown) : ("Found", readable);
        await RegionCommand.SayAsync(parsed, $"{verb} {QueueAccess.Number(sum)} of {Count(count, "message")}.{more}");
        return await queue.FinishAsync(parsed.InvocationConfiguration);
    }

    /// <summary>Returns a number with its noun.</summary>
    public static string Count(long count, string noun) =>
        $"{QueueAccess.Number(count)} {noun}{(count == 1 ? string.Empty : "s")}";
}
