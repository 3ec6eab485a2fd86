using System.CommandLine;
using System.CommandLine.Parsing;
using Quartz;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Jobs;

namespace Sampan.Cli.Jobs;

/// <summary><c>sampan jobs</c>: shows the scheduled jobs of .NET programs, and pauses or starts them.</summary>
internal static class JobsCommand
{
    private const string Table = "table", Json = "json";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var format = new Option<string>("--write-out", "-w")
        {
            Description = "The output format: table or json.",
            HelpName = "format",
            DefaultValueFactory = _ => Table,
        };
        format.AcceptOnlyFromAmong(Table, Json);
        var list = List(connection, format);
        var command = new ExplainedCommand(
            "jobs",
            "Lists, pauses, starts and deletes jobs, and shows their runs.",
            """
            Without a command, it lists all triggers with their last and next start, and the
            instances that are running their jobs. Times are in UTC. The applications must
            use Quartz with UseSampanStore. Works with any etcd v3 server.

            Examples:
              sampan jobs
              sampan jobs pause DEFAULT.report
              sampan jobs resume report
              sampan jobs run report --data day=2027-01-31
              sampan jobs history report
              sampan jobs repeat 812-9
              sampan jobs -w json
            """)
        {
            list,
            Change(
                connection, "pause", "TRIGGER", "Pauses a trigger, so that it starts no jobs.", IsTrigger, PauseAsync),
            Change(connection, "resume", "TRIGGER", "Resumes a paused trigger.", IsTrigger, ResumeAsync),
            Run(connection),
            Repeat(connection),
            History(connection, format),
            Change(connection, "delete", "TRIGGER", "Deletes a trigger.", IsTrigger, DeleteAsync),
        };
        command.Action = list.Action;
        command.Add(format);
        connection.AddTo(command);
        return command;
    }

    /// <summary>Reads texts like NAME=VALUE. Returns the first name that is wrong or repeated, or null.</summary>
    public static string? ReadData(IEnumerable<string> pairs, out JobDataMap data)
    {
        data = [];
        foreach (var parts in pairs.Select(pair => pair.Split('=', 2)))
        {
            if (parts is not [not "" and var name, var value] || data.ContainsKey(name))
            {
                return parts[0];
            }

            data[name] = value;
        }

        return null;
    }

    private static Command List(ConnectionOptions connection, Option<string> format)
    {
        var command = new Command("list", "Lists all triggers, and the jobs that have no trigger.") { format };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var jobs = await new JobEditor(cluster.Connection, cluster.Time).ReadAsync(cancellation);
                await JobsTable.WriteAsync(
                    parsed.InvocationConfiguration.Output,
                    jobs,
                    string.Equals(parsed.GetValue(format), Json, StringComparison.Ordinal));
                return 0;
            }));
        return command;
    }

    private static Command History(ConnectionOptions connection, Option<string> format)
    {
        var wanted = new Argument<string?>("JOB")
        {
            Description = "GROUP.NAME, or only NAME. Without it, the latest run of each job is shown.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("history", "Shows the latest runs of a job, with their errors.") { wanted, format };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var runs = await new JobEditor(cluster.Connection, cluster.Time).ReadHistoryAsync(cancellation);
                await HistoryTable.WriteAsync(
                    parsed.InvocationConfiguration.Output,
                    runs,
                    parsed.GetValue(wanted),
                    string.Equals(parsed.GetValue(format), Json, StringComparison.Ordinal));
                return 0;
            }));
        return command;
    }

    private static Command Run(ConnectionOptions connection)
    {
        var data = new Option<JobDataMap>("--data")
        {
            Description = "A text for the job data of this run. You can repeat the option.",
            HelpName = "name=value",
            Arity = ArgumentArity.OneOrMore,
            CustomParser = ParseData,
        };
        var command = Change(
            connection,
            "run",
            "JOB",
            "Starts a job once, now.",
            IsJob,
            (_, job, caller, cancellation) => new ManualRuns(caller.Cluster)
                .RunAsync(job, caller.Line.GetValue(data) ?? [], ManualRuns.NewActionId(), cancellation));
        command.Add(data);
        return command;
    }

    private static Command Repeat(ConnectionOptions connection)
    {
        var wanted = new Argument<string>("RUN") { Description = "The ID of the run, as `history` shows it." };
        var command = new Command("repeat", "Starts a job again, with the data of a failed run.") { wanted };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var console = parsed.InvocationConfiguration;
                var id = parsed.GetRequiredValue(wanted);
                var history = await new JobEditor(cluster.Connection, cluster.Time).ReadHistoryAsync(cancellation);
                var (scheduler, run) = history.Find(one => id.Equals(one.Run.Id, StringComparison.Ordinal));
                if (run is null)
                {
                    return await Running.FailAsync(console, $"There is no run {id}. See `sampan jobs history JOB`.");
                }

                try
                {
                    var done = await new ManualRuns(cluster).RepeatAsync(scheduler, run.Job, id, cancellation);
                    await Running.WriteLineAsync(console.Output, PlainText.Line(done));
                    return 0;
                }
                catch (JobPersistenceException exception)
                {
                    return await Running.FailAsync(console, exception.Message);
                }
            }));
        return command;
    }

    private static JobDataMap ParseData(ArgumentResult parsed)
    {
        if (ReadData(parsed.Tokens.Select(token => token.Value), out var data) is { } wrong)
        {
            parsed.AddError($"--data has '{wrong}'; it must be NAME=VALUE, with each name only once.");
        }

        return data;
    }

    private static Command Change(
        ConnectionOptions connection,
        string name,
        string kind,
        string description,
        Func<ScheduledJob, string, bool> isMatch,
        Func<JobEditor, ScheduledJob, Caller, CancellationToken, Task<string>> change)
    {
        var wanted = new Argument<string>(kind) { Description = "GROUP.NAME as `list` shows it, or only NAME." };
        var scheduler = new Option<string?>("--scheduler")
        {
            Description = "The scheduler, if several schedulers use the same name.",
            HelpName = "name",
        };
        var command = new Command(name, description) { wanted, scheduler };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var console = parsed.InvocationConfiguration;
                var editor = new JobEditor(cluster.Connection, cluster.Time);
                var (text, only) = (parsed.GetValue(wanted) ?? string.Empty, parsed.GetValue(scheduler));
                var found = (await editor.ReadAsync(cancellation))
                    .Where(job => isMatch(job, text)
                        && (only is null || string.Equals(only, job.Scheduler, StringComparison.Ordinal)))
                    .DistinctBy(job => (job.Scheduler, kind is "JOB" ? job.Job : job.Trigger)).ToList();

                // The full name of a shared key is also the short name of the tenants' keys.
                var exact = found.FindAll(
                    job => text.Equals(kind is "JOB" ? job.Job : job.Trigger, StringComparison.Ordinal));
                if ((exact.Count > 0 ? exact : found) is not [var job])
                {
                    var what = kind.ToLowerInvariant();
                    return await Running.FailAsync(console, found.Count == 0
                        ? $"There is no {what} {text}. `sampan jobs` shows all."
                        : $"Several have the name {text}: {string.Join(", ", found.Select(
                            job => $"{(kind is "JOB" ? job.Job : job.Trigger)} of {job.Scheduler}"))}. "
                            + "Write the group too, or --scheduler.");
                }

                try
                {
                    var done = await change(editor, job, new Caller(parsed, cluster), cancellation);
                    await Running.WriteLineAsync(console.Output, PlainText.Line(done));
                    return 0;
                }
                catch (JobPersistenceException exception)
                {
                    return await Running.FailAsync(console, exception.Message);
                }
            }));
        return command;
    }

    private static bool IsTrigger(ScheduledJob job, string text) => job.IsNamed(job.TriggerKey, text);

    private static bool IsJob(ScheduledJob job, string text) => job.IsNamed(job.JobKey, text);

    private static async Task<string> DeleteAsync(
        JobEditor editor, ScheduledJob trigger, Caller caller, CancellationToken cancellation) =>
        await editor.DeleteAsync(trigger, cancellation)
            ? $"{trigger.Trigger} is deleted."
            : $"{trigger.Trigger} was already deleted.";

    private static async Task<string> PauseAsync(
        JobEditor editor, ScheduledJob trigger, Caller caller, CancellationToken cancellation) =>
        await editor.PauseAsync(trigger, caller.Cluster.Author, cancellation)
            ? $"{trigger.Trigger} starts no jobs, until `sampan jobs resume` is called."
            : $"{trigger.Trigger} is already {trigger.State}.";

    private static async Task<string> ResumeAsync(
        JobEditor editor, ScheduledJob trigger, Caller caller, CancellationToken cancellation) =>
        await editor.ResumeAsync(trigger, cancellation)
            ? $"{trigger.Trigger} starts jobs again."
            : $"{trigger.Trigger} is not paused.";

    /// <summary>The command line of a change, and who makes it.</summary>
    private sealed record Caller(ParseResult Line, ClusterAccess Cluster);
}
