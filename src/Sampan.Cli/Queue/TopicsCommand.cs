using System.CommandLine;
using System.Globalization;
using Sampan.Base;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Cli.Regions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Operating;

namespace Sampan.Cli.Queue;

/// <summary><c>sampan topics</c>: lists and changes the topics of the message queue.</summary>
internal static class TopicsCommand
{
    private const int DefaultPartitions = 3;

    private static readonly (int, int) _partitionBounds = (1, CatalogState.PartitionsMax);

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForKeyValues();
        var list = new Command("list", "Lists the topics with their sizes and settings.");
        var command = new ExplainedCommand(
            "topics",
            "Lists, creates, changes, deletes and reads topics.",
            """
            Settings have the names that they have in Kafka, such as retention.ms,
            retention.bytes, cleanup.policy and max.message.bytes.

            Examples:
              sampan topics
              sampan topics create orders --partitions 12
              sampan topics set orders retention.ms=7d retention.bytes=10GB
              sampan topics read orders --partition 0 --offset 100
              sampan topics read orders --key ann --since 2h
            """)
        {
            list, Add(connection), Set(connection), Delete(connection), Read(connection),
        };
        foreach (var listing in (Command[])[command, list])
        {
            listing.SetAction((parsed, cancellation) => connection.RunClientAsync(
                parsed, client => ListAsync(parsed, new QueueAccess(client, cancellation))));
        }

        connection.AddTo(command);
        return command;
    }

    /// <summary>Creates the argument for the name of a topic.</summary>
    public static Argument<string> Name() => new("TOPIC") { Description = "The name of the topic." };

    private static async Task<int> ListAsync(ParseResult parsed, QueueAccess queue)
    {
        var topics = await queue.ReadTopicsAsync();
        if (topics.Length == 0)
        {
            return await RegionCommand.SayAsync(parsed, "There are no topics.");
        }

        await queue.ReadPartitionsAsync(topics);
        var table = Printing.Table("topic", "partitions", "messages", "size", "settings");
        foreach (var topic in topics)
        {
            table.AddTexts(
                topic.Name,
                QueueAccess.Number(topic.Partitions),
                QueueAccess.Number(queue.SumStored(topic, status => status.CountFrom(0))),
                queue.SumStored(topic, status => status.SizeBytes) is { } size ? Amounts.Bytes(size) : "unknown",
                SettingsOf(topic));
        }

        Printing.Console(parsed.InvocationConfiguration.Output).Write(table);
        return await queue.FinishAsync(parsed.InvocationConfiguration);
    }

    private static Command Add(ConnectionOptions connection)
    {
        var (name, settings) = (Name(), Settings("The settings, such as retention.ms=86400000."));
        var partitions = Numbers.Option(
            "--partitions", "The number of partitions.", DefaultPartitions, _partitionBounds);
        var command = new Command("create", "Creates a topic.") { name, settings, partitions };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            // The dry run makes the cluster create its queue regions, if this is the first topic.
            var queue = new QueueAccess(client, cancellation);
            var trial = new CreateTopic(
                parsed.GetRequiredValue(name),
                parsed.GetValue(partitions),
                parsed.GetValue(settings) ?? [],
                Regions: [0],
                IsDryRun: true);
            QueueAccess.Require(
                trial.Check() ?? await queue.ProposeAsync(trial.InOldestFormat()));
            var regions = await queue.ReadReadyRegionsAsync();
            var topic = await queue.ChangeAsync((trial with { Regions = regions, IsDryRun = false }).InOldestFormat());
            return await RegionCommand.SayAsync(parsed, $"Created the topic {topic.Name} with {Describe(topic)}.");
        }));
        return command;
    }

    private static Command Set(ConnectionOptions connection)
    {
        var (name, settings) = (Name(), Settings("The settings to change. Without a value, a setting is reset."));
        var partitions = new Option<int?>("--partitions")
        {
            Description = "The new number of partitions. It can only rise, and most keys then get another partition.",
            HelpName = "number",
            CustomParser = parsed => Numbers.Parse<int>(parsed, "--partitions", _partitionBounds),
        };
        var isForced = new Option<bool>("--force")
        {
            Description = "Adds partitions although a handler has unhandled messages, which later ones can overtake.",
        };
        var command = new Command("set", "Changes settings of a topic, or adds partitions.")
        {
            name, settings, partitions, isForced,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var (changed, count) = (parsed.GetValue(settings) ?? [], parsed.GetValue(partitions));
            if (changed.Length == 0 && count is null)
            {
                throw new CommandException("Name a setting such as retention.ms=86400000, or pass --partitions");
            }

            var queue = new QueueAccess(client, cancellation);
            var topic = await queue.ReadTopicAsync(parsed.GetRequiredValue(name));
            var change = new ChangeSettings(topic.Name, [.. changed.Select(ChangeOf)]);
            QueueAccess.Require(change.Preview(topic, TopicSettings.All));
            if (count is { } wanted && wanted != topic.Partitions)
            {
                // Partitions cannot be removed again, so the settings are checked before.
                await queue.ChangeAsync((change with { IsDryRun = true }).InOldestFormat(topic));
                var regions = await queue.ReadReadyRegionsAsync();
                if (wanted > topic.Partitions && !parsed.GetValue(isForced))
                {
                    await RequireHandledAsync(queue, topic);
                }

                await queue.ChangeAsync(new AddPartitions(topic.Name, wanted, regions));
            }

            topic = await queue.ChangeAsync(change.InOldestFormat(topic));
            return await RegionCommand.SayAsync(parsed, $"The topic {topic.Name} has {Describe(topic)}.");
        }));
        return command;
    }

    private static async Task RequireHandledAsync(QueueAccess queue, Topic topic)
    {
        var handlers = new List<ConsumerGroupSummary>();
        var topics = await queue.ReadTopicsAsync();
        foreach (var group in HandlerGroups.ListRegistered(topic.Name, topics.Select(one => one.Name)))
        {
            handlers.AddRange(await queue.ReadConsumersAsync(group));
        }

        if (handlers.Count > 0
            && PartitionGrowth.FindObstacle(topic, handlers, await queue.ReadStatusesAsync(topic)) is { } obstacle)
        {
            throw new CommandException($"Nothing was changed: {obstacle}");
        }
    }

    private static Command Delete(ConnectionOptions connection)
    {
        var name = Name();
        var command = new Command("delete", "Deletes a topic with its messages and committed offsets.") { name };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var queue = new QueueAccess(client, cancellation);
            var topic = await queue.ReadTopicAsync(parsed.GetRequiredValue(name));
            await queue.ChangeAsync(new DeleteTopic(topic.Name, topic.Id));
            return await RegionCommand.SayAsync(parsed, $"Deleted the topic {topic.Name}.");
        }));
        return command;
    }

    private static Command Read(ConnectionOptions connection)
    {
        var (name, id, limit) = (Name(), MessageLines.Id(), MessageLines.Limit());
        var only = new Option<int?>("--partition")
        {
            Description = "The partition to read. [default: all]",
            HelpName = "number",
            CustomParser = parsed => Numbers.Parse<int>(parsed, "--partition", (0, CatalogState.PartitionsMax - 1)),
        };
        var offset = new Option<long>("--offset")
        {
            Description = "The offset at which to start in each partition. [default: the first]",
            HelpName = "number",
            CustomParser = parsed =>
            {
                var text = parsed.Tokens[^1].Value;
                if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                {
                    parsed.AddError($"--offset is '{text}'; it must be a number from 0 on.");
                }

                return number;
            },
        };
        var key = new Option<string?>("--key") { Description = "Only messages with this key.", HelpName = "text" };
        var since = new Option<string?>("--since")
        {
            Description = "Only messages from this time on, such as 2030-01-31T09:00+08:00, or an age such as 2h.",
            HelpName = "time",
        };
        var command = new Command("read", "Shows messages of a topic as text, and finds them by key, ID or time.")
        {
            name, only, offset, key, id, since, limit,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var queue = new QueueAccess(client, cancellation);
            var topic = await queue.ReadTopicAsync(parsed.GetRequiredValue(name));
            var partitions = ConsumersCommand.PartitionsOf(topic, parsed.GetValue(only));
            var search = new MessageSearch(queue, topic)
            {
                Key = parsed.GetValue(key),
                Id = parsed.GetValue(id),
                Since = parsed.GetValue(since) is { } time
                    ? ResetPosition.RequireTime("--since", time, Durations.Now)
                    : null,
            };
            return await MessageLines.PrintAsync(
                parsed, queue, search, partitions, parsed.GetValue(offset), parsed.GetValue(limit));
        }));
        return command;
    }

    private static Argument<TopicSetting[]> Settings(string description) => new("SETTING=VALUE")
    {
        Description = description,
        Arity = ArgumentArity.ZeroOrMore,
        CustomParser = parsed =>
        {
            var parts = parsed.Tokens.Select(token => token.Value.Split('=', 2)).ToArray();
            if (Array.Find(parts, part => part.Length < 2) is [var wrong])
            {
                parsed.AddError($"'{wrong}' is not a setting such as retention.ms=86400000.");
                return [];
            }

            return [.. parts.Select(part => SettingOf(part[0], part[1]))];
        },
    };

    // The cluster stores plain numbers, because Kafka's clients parse the settings. It refuses any other value.
    private static TopicSetting SettingOf(string name, string value)
    {
        var number = name.Split('.')[^1] switch
        {
            "ms" when Durations.TryParse(value) is { } time => (long)Math.Ceiling(time.TotalMilliseconds),
            "bytes" => Quantities.ParseBytes(value),
            _ => null,
        };
        return new TopicSetting(name, number?.ToString(CultureInfo.InvariantCulture) ?? value);
    }

    private static SettingChange ChangeOf(TopicSetting setting) =>
        new(setting.Name, setting.Value.Length == 0 ? SettingOperation.Delete : SettingOperation.Set, setting.Value);

    private static string Describe(Topic topic) =>
        $"{QueueAccess.Number(topic.Partitions)} partition{(topic.Partitions == 1 ? string.Empty : "s")} and "
        + (topic.Settings.Length == 0 ? "the default settings" : SettingsOf(topic));

    private static string SettingsOf(Topic topic) =>
        string.Join(' ', topic.Settings.Select(setting => $"{setting.Name}={PlainText.Line(setting.Value)}"));
}
