using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Cli.Regions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Delays;
using Sampan.Queue.Machine;
using Sampan.Queue.Operating;

namespace Sampan.Cli.Queue;

/// <summary><c>sampan dead</c>: shows, retries and deletes the messages that consumers could not handle.</summary>
internal static class DeadCommand
{
    private const string Retry = "retry", Delete = "delete", Noun = "dead letter";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForKeyValues();
        var topic = Optional("TOPIC", "The topic of the handler. [default: the totals of all handlers]");
        var group = Optional("GROUP", "The consumer group of the handler.");
        var action = Optional("ACTION", "Sends its dead letters to the handler again, or deletes them.");
        action.AcceptOnlyFromAmong(Retry, Delete);
        var limit = MessageLines.Limit();
        var id = MessageLines.Id();
        var position = Position();
        var command = new ExplainedCommand(
            "dead",
            "Shows, retries and deletes dead letters.",
            """
            A dead letter is a message that a handler could not handle. It is in the topic
            TOPIC.GROUP.dead, and a retry moves it to the topic TOPIC.GROUP.retry.

            Examples:
              sampan dead
              sampan dead orders packing
              sampan dead orders packing retry
              sampan dead orders packing delete --id 01J9
            """)
        {
            topic, group, action, id, position, limit,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var queue = new QueueAccess(client, cancellation);
            if (parsed.GetValue(position) is not null
                && (parsed.GetValue(id) is null || parsed.GetValue(action) is null))
            {
                throw new CommandException("--position needs --id, and the action retry or delete");
            }

            if (parsed.GetValue(topic) is not { } name)
            {
                return parsed.GetValue(id) is null
                    ? await ListAsync(parsed, queue)
                    : throw new CommandException("--id needs the topic and the consumer group");
            }

            var consumers = parsed.GetValue(group)
                ?? throw new CommandException("Name the consumer group too. `sampan dead` lists all");
            var dead = await queue.ReadTopicAsync(DeadLetters.TopicOf(name, consumers));
            if (parsed.GetValue(action) is not { } chosen)
            {
                var all = Enumerable.Range(0, dead.Partitions);
                var search = new MessageSearch(queue, dead) { Id = parsed.GetValue(id) };
                return await MessageLines.PrintAsync(parsed, queue, search, all, start: 0, parsed.GetValue(limit));
            }

            var retry = chosen is Retry
                ? await queue.ReadTopicAsync(DeadLetters.RetryTopicOf(name, consumers))
                : null;
            if (parsed.GetValue(id) is { } only)
            {
                var moves = new DeadLetterMoves(queue, dead);
                var (partition, offset) = parsed.GetValue(position) ?? await moves.FindOnlyAsync(only);
                return await moves.TryRemoveAsync(partition, offset, only, retry)
                    ? await SayRemovedAsync(parsed, 1, retry)
                    : throw new CommandException(DeadLetterMoves.Gone);
            }

            return await RemoveAsync(parsed, queue, dead, retry);
        }));
        connection.AddTo(command);
        return command;
    }

    private static Option<(int Partition, long Offset)?> Position() => new("--position")
    {
        Description = "Chooses one of several letters that have the same --id.",
        HelpName = "partition/offset",
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = ParsePosition,
    };

    private static (int Partition, long Offset)? ParsePosition(ArgumentResult parsed)
    {
        var text = parsed.Tokens[0].Value;
        if (text.Split('/') is [var first, var second]
            && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
            && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var offset))
        {
            return (partition, offset);
        }

        parsed.AddError($"--position is '{text}'; it must be a partition and an offset, such as 0/17.");
        return null;
    }

    private static Argument<string?> Optional(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };

    private static async Task<int> ListAsync(ParseResult parsed, QueueAccess queue)
    {
        var topics = Array.FindAll(
            await queue.ReadTopicsAsync(), topic => DeadLetters.IsTopic(topic.Name));
        await queue.ReadPartitionsAsync(topics);
        var table = Printing.Table("topic", "consumer group", "dead letters");
        foreach (var dead in topics)
        {
            if (queue.Sum(dead, (_, status) => status.CountFrom(0)) is not 0 and var count)
            {
                var (topic, group) = DeadLetters.Split(dead.Name) ?? (dead.Name, string.Empty);
                table.AddTexts(topic, group, QueueAccess.Number(count));
            }
        }

        if (table.Rows.Count == 0)
        {
            return await RegionCommand.SayAsync(parsed, "There are no dead letters.");
        }

        Printing.Console(parsed.InvocationConfiguration.Output).Write(table);
        return await queue.FinishAsync(parsed.InvocationConfiguration);
    }

    // Later dead letters stay. Otherwise, a handler that is still broken would keep a retry from ending.
    private static async Task<int> RemoveAsync(ParseResult parsed, QueueAccess queue, Topic dead, Topic? retry)
    {
        await queue.ReadPartitionsAsync([dead]);
        var (count, moves) = (0L, new DeadLetterMoves(queue, dead));
        for (var partition = 0; partition < dead.Partitions; partition++)
        {
            var status = queue.Find(dead, partition).GetValueOrDefault();
            if (retry is not null)
            {
                await moves.RetryAsync(status, retry);
            }
            else if (status.StartOffset < status.EndOffset)
            {
                var trim = QueueCommands.Trim(new PartitionTrim(status.Partition, status.EndOffset));
                await queue.ProposeAsync(dead.Regions[partition], trim);
            }

            count += status.CountFrom(0);
        }

        await SayRemovedAsync(parsed, count, retry);
        var code = await queue.FinishAsync(parsed.InvocationConfiguration);
        if (code == 0 && retry is null && (await queue.ReadStatusesAsync(dead))
            .Sum(status => status.CountFrom(0)) is > 0 and var left)
        {
            var note = $"Kept {MessageLines.Count(left, Noun)} that arrived meanwhile, or that another command moved.";
            await RegionCommand.SayAsync(parsed, note);
        }

        return code;
    }

    private static Task<int> SayRemovedAsync(ParseResult parsed, long count, Topic? retry)
    {
        var letters = MessageLines.Count(count, Noun);
        return RegionCommand.SayAsync(
            parsed, retry is null ? $"Deleted {letters}." : $"Sent {letters} to {retry.Name}.");
    }
}
