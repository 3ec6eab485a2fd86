using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Sending;

namespace Sampan.Cli.Alarms;

/// <summary><c>sampan alarms</c>: shows, raises, acknowledges and ends alarms, and tests their receivers.</summary>
internal static class AlarmsCommand
{
    private const string Table = "table", Json = "json";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var command = new ExplainedCommand(
            "alarms",
            "Lists, raises, acknowledges and resolves alarms.",
            """
            Without a command, it lists the active alarms. The leader of the cluster sends
            each alarm to the receivers that the setting alarm-file names. It sends a
            reminder every 4 hours, and a message when the alarm is resolved.

            Examples:
              sampan alarms
              sampan alarms --watch
              sampan alarms raise backup "No backup since Sunday"
              sampan alarms acknowledge backup --note "new disk ordered"
              sampan alarms end backup
              sampan alarms test
            """)
        {
            Raise(connection), Acknowledge(connection), End(connection), Test(connection),
        };
        List(connection, command);
        connection.AddTo(command);
        return command;
    }

    private static void List(ConnectionOptions connection, Command command)
    {
        var watch = new Option<bool>("--watch")
        {
            Description = "Keeps running, and prints each alarm that is raised or resolved.",
        };
        var format = new Option<string>("--write-out", "-w")
        {
            Description = "The output format: table or json.",
            HelpName = "format",
            DefaultValueFactory = _ => Table,
        };
        format.AcceptOnlyFromAmong(Table, Json);
        command.Add(watch);
        command.Add(format);
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            var output = parsed.InvocationConfiguration.Output;
            if (parsed.GetValue(watch))
            {
                await AlarmFollower.RunAsync(
                    cluster.Connection,
                    line => Running.WriteLineAsync(output, line),
                    failure => failure.IsRetryable
                        ? Running.FailAsync(
                            parsed.InvocationConfiguration, $"Waiting for the cluster. {failure.Message}")
                        : Task.FromException(failure),
                    cancellation);
                return 0;
            }

            var alarms = await new ClusterAlarms(cluster.Connection).ReadAsync(cancellation);
            await AlarmsTable.WriteAsync(
                output, alarms, string.Equals(parsed.GetValue(format), Json, StringComparison.Ordinal));
            return 0;
        }));
    }

    private static Command Raise(ConnectionOptions connection)
    {
        var name = NameArgument();
        var text = new Argument<string>("TEXT")
        {
            Description = "What happened, for the person who receives the alarm.",
        };
        text.Validators.Add(parsed =>
        {
            if (parsed.Tokens is [var token, ..] && string.IsNullOrWhiteSpace(token.Value))
            {
                parsed.AddError("TEXT is empty; say what happened.");
            }
        });
        var item = new Option<string>("--item")
        {
            Description = "The name of the cause. One alarm can have several causes.",
            HelpName = "name",
            DefaultValueFactory = _ => "default",
        };
        var command = new Command("raise", "Raises an alarm, or adds a cause to an active alarm.") { name, text, item };
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            var alarm = parsed.GetValue(name) ?? string.Empty;
            await new ClusterAlarms(cluster.Connection).RaiseAsync(
                alarm, parsed.GetValue(text) ?? string.Empty, parsed.GetValue(item) ?? string.Empty, cancellation);
            await Running.WriteLineAsync(
                parsed.InvocationConfiguration.Output,
                $"Raised {alarm}. To resolve it, run `sampan alarms end {alarm}`.");
            return 0;
        }));
        return command;
    }

    private static Command Acknowledge(ConnectionOptions connection)
    {
        var name = NameArgument();
        var note = new Option<string>("--note")
        {
            Description = "A note for the receivers, such as what you are doing about the alarm.",
            HelpName = "text",
            DefaultValueFactory = _ => string.Empty,
        };
        var command = new Command("acknowledge", "Silences the reminders of an alarm for 24 hours.") { name, note };
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            var alarm = parsed.GetValue(name) ?? string.Empty;
            var exists = await new ClusterAlarms(cluster.Connection).AcknowledgeAsync(
                alarm, cluster.Author, parsed.GetValue(note) ?? string.Empty, cancellation);
            return await ReportAsync(
                parsed, alarm, exists ? $"{cluster.Author} takes care of {alarm}: no reminders for 24 hours." : null);
        }));
        return command;
    }

    private static Command End(ConnectionOptions connection)
    {
        var name = NameArgument();
        var item = new Option<string?>("--item") { Description = "Resolves only this cause.", HelpName = "name" };
        var command = new Command("end", "Resolves an alarm.") { name, item };
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            var alarm = parsed.GetValue(name) ?? string.Empty;
            var alarms = new ClusterAlarms(cluster.Connection);
            var hasEnded = parsed.GetValue(item) is { } only
                ? await alarms.EndAsync(alarm, only, cancellation)
                : await alarms.EndAllAsync(alarm, cancellation) > 0;
            return await ReportAsync(
                parsed, alarm, hasEnded ? $"Ended {alarm}. Receivers are notified after a minute." : null);
        }));
        return command;
    }

    private static ExplainedCommand Test(ConnectionOptions connection)
    {
        var command = new ExplainedCommand(
            "test",
            "Sends a test message to each receiver, and shows the results.",
            """
            The leader sends the alarm cluster.test, and then its resolution, to each
            receiver in its alarm file. The exit code is 1 if a receiver rejects a message.

            Example:
              sampan alarms test --endpoints 10.0.0.1:2379
            """);
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed, cluster => TestAsync(cluster, parsed.InvocationConfiguration, cancellation)));
        return command;
    }

    private static async Task<int> TestAsync(
        ClusterAccess cluster, InvocationConfiguration console, CancellationToken cancellation)
    {
        var usual = new EtcdClientOptions().Root;
        if (!string.Equals(cluster.Connection.Root, usual, StringComparison.Ordinal))
        {
            return await Running.FailAsync(
                console, $"--root is '{cluster.Connection.Root}'; the leader sends only the alarms below {usual}.");
        }

        var result = await TestRequest.SendAsync(cluster.Connection, cluster.Author, cancellation);
        if (result is null)
        {
            return await Running.FailAsync(
                console, "The leader has not answered the test. etcd cannot send one.");
        }

        var table = Printing.Table("receiver", "result");
        foreach (var (name, failure) in result.Receivers)
        {
            table.AddTexts(name, failure is null ? "accepted" : $"failed: {failure}");
        }

        Printing.Console(console.Output).Write(table);
        if (result.Receivers.Count == 1)
        {
            await Running.WriteLineAsync(
                console.Output, "Alarms are only logged. The setting alarm-file adds receivers.");
        }

        return result.Receivers.All(answer => answer.Failure is null) ? 0 : Running.Failed;
    }

    private static async Task<int> ReportAsync(ParseResult parsed, string alarm, string? done)
    {
        var console = parsed.InvocationConfiguration;
        if (done is null)
        {
            return await Running.FailAsync(console, $"There is no alarm {alarm}. `sampan alarms` shows all.");
        }

        await Running.WriteLineAsync(console.Output, done);
        return 0;
    }

    private static Argument<string> NameArgument()
    {
        var name = new Argument<string>("NAME")
        {
            Description = "The name of the alarm, such as backup or jobs.reports.",
        };
        name.Validators.Add(parsed =>
        {
            if (parsed.Tokens is [var token, ..] && !AlarmKeys.IsName(token.Value))
            {
                parsed.AddError($"NAME is '{token.Value}'; {AlarmKeys.NameRule}.");
            }
        });
        return name;
    }
}
