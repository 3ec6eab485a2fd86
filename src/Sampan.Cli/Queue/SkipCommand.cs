using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Regions;
using Sampan.Queue.Delays;

namespace Sampan.Cli.Queue;

/// <summary><c>sampan consumers skip</c>: lets a running handler turn one message into a dead letter.</summary>
internal static class SkipCommand
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(2), _timeoutMax = TimeSpan.FromDays(1);

    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection)
    {
        var consumers = new Argument<string>("GROUP") { Description = "The consumer group of the handler." };
        var name = TopicsCommand.Name();
        var id = new Argument<string>("ID") { Description = "The ID of the message, as the alarm or the log has it." };
        var timeout = Durations.Option("--timeout", "How long to wait for the handler. [default: 2m]");
        var command = new Command("skip", "Makes a .NET handler turn one message into a dead letter.")
        {
            consumers, name, id, timeout,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var (group, topic) = (parsed.GetRequiredValue(consumers), parsed.GetRequiredValue(name));
            var (message, time) = (parsed.GetRequiredValue(id), parsed.GetValue(timeout) ?? _timeout);
            if (time > _timeoutMax)
            {
                throw new CommandException($"--timeout is {time}; it must be at most 1d");
            }

            await RequireHandlerAsync(new QueueAccess(client, cancellation), group, topic);
            return await connection.RunAsync(parsed, async cluster =>
            {
                using var limit = new CancellationTokenSource(time, cluster.Time);
                using var end = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
                try
                {
                    if (await SkipRequests.RequestAsync(cluster.Connection, group, topic, message, end.Token))
                    {
                        var done = $"The message is a dead letter. `sampan dead {topic} {group}` shows it.";
                        return await RegionCommand.SayAsync(parsed, done);
                    }
                }
                catch (OperationCanceledException) when (limit.IsCancellationRequested)
                {
                    // The request has ended with its lease.
                }

                throw new CommandException(
                    $"No handler has confirmed the message {PlainText.Line(message)}, so the request is withdrawn. "
                    + "Check the ID, and that a current version of Sampan.Messages runs with permission for "
                    + SkipRequests.PrefixOf(group));
            });
        }));
        return command;
    }

    private static async Task RequireHandlerAsync(QueueAccess queue, string group, string topic)
    {
        var topics = await queue.ReadTopicsAsync();
        if (!topics.Any(one => one.Name.Equals(DeadLetters.RetryTopicOf(topic, group), StringComparison.Ordinal)))
        {
            throw new CommandException(
                $"The group {PlainText.Line(group)} has no .NET handler for {PlainText.Line(topic)}. For other "
                + "consumers, use `sampan consumers reset`");
        }
    }
}
