using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Cli.Regions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Machine;
using Sampan.Queue.Operating;
using Spectre.Console;

namespace Sampan.Cli.Queue;

/// <summary><c>sampan consumers</c>: shows how far consumer groups are behind, and changes their offsets.</summary>
internal static class ConsumersCommand
{
    private const int DeletionsMax = 50;

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForKeyValues();
        var group = new Argument<string?>("GROUP")
        {
            Description = "The consumer group whose partitions to show. [default: the totals of all groups]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var lag = new Command("lag", "Shows how many messages consumer groups have not handled yet.") { group };
        var command = new ExplainedCommand(
            "consumers",
            "Shows the lag of consumer groups, and resets their offsets.",
            """
            The lag is the number of messages after the offset that a group has committed.
            `lag GROUP` also shows the age of the oldest of them, and which consumer has them.

            Examples:
              sampan consumers
              sampan consumers lag packing
              sampan consumers reset packing orders --to earliest
            """)
        {
            lag, Reset(connection), SkipCommand.Create(connection), Delete(connection),
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(
            parsed, client => ShowAsync(parsed, new QueueAccess(client, cancellation), name: null)));
        lag.SetAction((parsed, cancellation) => connection.RunClientAsync(
            parsed, client => ShowAsync(parsed, new QueueAccess(client, cancellation), parsed.GetValue(group))));
        connection.AddTo(command);
        return command;
    }

    private static async Task<int> ShowAsync(ParseResult parsed, QueueAccess queue, string? name)
    {
        var all = await queue.ReadTopicsAsync();
        var groups = all.Length == 0 ? [] : await queue.ReadConsumersAsync(name);
        if (groups.Length == 0)
        {
            return name is null
                ? await RegionCommand.SayAsync(parsed, "There are no consumer groups.")
                : throw Unknown(name);
        }

        // The ends are read after the offsets, so no lag is too low.
        var read = groups.SelectMany(one => one.ListTopics()).Select(one => one.Topic)
            .ToHashSet(StringComparer.Ordinal);
        var topics = all.Where(topic => read.Contains(topic.Name))
            .ToDictionary(topic => topic.Name, StringComparer.Ordinal);
        await queue.ReadPartitionsAsync(topics.Values);
        Printing.Console(parsed.InvocationConfiguration.Output).Write(name is null
            ? TotalsOf(groups, topics, queue)
            : await ReadTableAsync(groups[0], topics, queue));
        return await queue.FinishAsync(parsed.InvocationConfiguration);
    }

    private static Table TotalsOf(ConsumerGroupSummary[] groups, Dictionary<string, Topic> topics, QueueAccess queue)
    {
        var table = Printing.Table("consumer group", "members", "topic", "lag");
        foreach (var group in groups)
        {
            var (name, members) = (PlainText.Line(group.Name), QueueAccess.Number(group.Members));
            if (group.Topics.Length == 0)
            {
                table.AddTexts(name, members, "(no offsets)", string.Empty);
            }

            foreach (var (topic, offsets) in OffsetsOf(group, topics))
            {
                var lag = queue.Sum(topic, (partition, status) => LagOf(offsets.GetValueOrDefault(partition), status));
                table.AddTexts(name, members, topic.Name, QueueAccess.Number(lag));
            }
        }

        return table;
    }

    private static async Task<Table> ReadTableAsync(
        ConsumerGroupSummary group, Dictionary<string, Topic> topics, QueueAccess queue)
    {
        var table = Printing.Table(
            "topic", "partition", "first offset", "committed", "end offset", "lag", "oldest", "consumer");
        foreach (var (topic, offsets) in OffsetsOf(group, topics))
        {
            for (var partition = 0; partition < topic.Partitions; partition++)
            {
                var (status, committed) = (queue.Find(topic, partition), offsets.GetValueOrDefault(partition));
                var lag = status is { } known ? LagOf(committed, known) : default(long?);
                var age = await queue.FindAgeAsync(topic, status ?? default, committed?.Offset ?? 0, Durations.Now);
                table.AddTexts(
                    topic.Name,
                    QueueAccess.Number(partition),
                    QueueAccess.Number(status?.StartOffset),
                    committed is null ? "none" : QueueAccess.Number(committed.Offset),
                    QueueAccess.Number(status?.EndOffset),
                    QueueAccess.Number(lag),
                    age is { } time ? Amounts.Age(time) : lag == 0 ? "-" : "unknown",
                    PlainText.Name(group.DescribeOwner(topic.Name, partition)));
            }
        }

        return table;
    }

    // A topic is missing if it was created after the topics were read.
    private static IEnumerable<(Topic, Dictionary<int, CommittedOffset>)> OffsetsOf(
        ConsumerGroupSummary group, Dictionary<string, Topic> topics) => group.ListTopics()
        .Where(one => topics.ContainsKey(one.Topic))
        .Select(one => (topics[one.Topic], one.Offsets.ToDictionary(offset => offset.Partition)));

    // Without an offset, all messages count. Otherwise a consumer that hangs at its first message would have no lag.
    private static long LagOf(CommittedOffset? committed, PartitionStatus status) =>
        status.CountFrom(committed?.Offset ?? 0);

    private static Command Reset(ConnectionOptions connection)
    {
        var group = new Argument<string>("GROUP") { Description = "The consumer group. Stop its consumers first." };
        var name = TopicsCommand.Name();
        var to = new Option<string>("--to")
        {
            Description = "Where the group continues: earliest, latest, an offset, a date in UTC such as 2030-01-31, "
                + "a time such as 2030-01-31T09:00+08:00, or an age such as 2h.",
            HelpName = "position",
            Required = true,
        };
        var only = new Option<int?>("--partition")
        {
            Description = "The partition to reset. [default: all]",
            HelpName = "number",
            CustomParser = parsed => Numbers.Parse<int>(parsed, "--partition", (0, CatalogState.PartitionsMax - 1)),
        };
        var command = new Command("reset", "Sets the offsets of a consumer group in a topic.")
        {
            group, name, to, only,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var (queue, consumers) = (new QueueAccess(client, cancellation), parsed.GetRequiredValue(group));
            var topic = await queue.ReadTopicAsync(parsed.GetRequiredValue(name));
            await queue.ReadPartitionsAsync([topic]);
            var position = new ResetPosition("--to", parsed.GetRequiredValue(to), Durations.Now);
            var before = (await queue.ReadConsumersAsync(consumers)).FirstOrDefault();
            var committed = ResetEffect.OffsetsOf(before, topic.Name);
            var offsets = new List<CommittedOffset>();
            var effect = default(ResetEffect);
            var lag = 0L;
            foreach (var partition in PartitionsOf(topic, parsed.GetValue(only)))
            {
                if (queue.Find(topic, partition) is not { } status)
                {
                    return await queue.FinishAsync(parsed.InvocationConfiguration);
                }

                var offset = await position.FindAsync(queue, topic, partition, status);
                offsets.Add(new(partition, offset, string.Empty));
                effect = effect.Add(status, committed.GetValueOrDefault(partition), offset);
                lag += LagOf(offsets[^1], status);
            }

            ResetPosition.Require(await queue.ProposeAsync(
                new CommitOffsets(consumers, Generation: -1, [new(topic.Name, [.. offsets])])));
            var place = parsed.GetValue(only) is { } one ? $"partition {one} of {topic.Name}" : topic.Name;
            var done = before is null
                ? $"Created the consumer group {PlainText.Line(consumers)}"
                : $"Reset {PlainText.Line(consumers)}, which skips {effect.Skipped} and repeats {effect.Repeated} "
                    + "messages";
            return await RegionCommand.SayAsync(parsed, $"{done}. Its lag in {place} is {QueueAccess.Number(lag)}.");
        }));
        return command;
    }

    private static Command Delete(ConnectionOptions connection)
    {
        var group = new Argument<string>("GROUP") { Description = "The consumer group. Stop its consumers first." };
        var isPrefix = new Option<bool>("--prefix")
        {
            Description = "Deletes all groups that begin with GROUP and have no members.",
        };
        var command = new Command("delete", "Deletes a consumer group with its offsets.") { group, isPrefix };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            // A command would create a queue that was never used.
            var (queue, name) = (new QueueAccess(client, cancellation), parsed.GetRequiredValue(group));
            var isUnused = (await queue.ReadTopicsAsync()).Length == 0;
            if (parsed.GetValue(isPrefix))
            {
                var all = isUnused ? [] : await queue.ReadConsumersAsync(name: null);
                return await DeleteAllAsync(
                    parsed, queue, all.Where(one => one.Name.StartsWith(name, StringComparison.Ordinal)));
            }

            var error = isUnused
                ? ConsumerError.GroupIdNotFound
                : (await queue.ProposeAsync(new DeleteConsumerGroup(name))).Error;
            return await RegionCommand.SayAsync(parsed, error switch
            {
                ConsumerError.None => $"Deleted the consumer group {PlainText.Line(name)}.",
                ConsumerError.GroupIdNotFound => throw Unknown(name),
                _ => throw new CommandException("Nothing was changed: the group has members. Stop them first"),
            });
        }));
        return command;
    }

    private static async Task<int> DeleteAllAsync(
        ParseResult parsed, QueueAccess queue, IEnumerable<ConsumerGroupSummary> groups)
    {
        var (deleted, kept) = (0, 0);
        foreach (var some in groups.Chunk(DeletionsMax))
        {
            var results = await Task.WhenAll(
                some.Select(one => queue.ProposeAsync(new DeleteConsumerGroup(one.Name)).AsTask()));
            deleted += results.Count(result => result.Error == ConsumerError.None);
            kept += results.Count(result => result.Error == ConsumerError.NonEmptyGroup);
        }

        return await RegionCommand.SayAsync(
            parsed,
            $"Deleted {deleted} consumer {(deleted == 1 ? "group" : "groups")}."
                + (kept > 0 ? $" Kept {kept} with members." : null));
    }

    private static CommandException Unknown(string name) =>
        new($"There is no consumer group {PlainText.Line(name)}. `sampan consumers` lists all");

    /// <summary>Returns the partitions that the option <c>--partition</c> selects.</summary>
    public static IEnumerable<int> PartitionsOf(Topic topic, int? only) =>
        only is not { } partition ? Enumerable.Range(0, topic.Partitions)
        : partition < topic.Partitions ? [partition]
        : throw new CommandException($"--partition is {partition}; it must be 0 to {topic.Partitions - 1}");
}
