using System.Text.Json;
using System.Text.Json.Nodes;
using Quartz;
using Sampan.Cli.Output;
using Sampan.JobHistories;
using Sampan.Jobs;
using Sampan.Tenants;

namespace Sampan.Cli.Jobs;

/// <summary>The output of <c>sampan jobs history</c>.</summary>
internal static class HistoryTable
{
    private static readonly JsonSerializerOptions _readable = new() { WriteIndented = true };

    private static readonly string[] _columns =
        ["scheduler", "job", "trigger", "run", "started", "instance", "duration", "outcome"];

    // A narrow terminal does not show these.
    private static readonly string[] _dispensable = ["trigger", "scheduler"];

    /// <summary>Writes the runs of a job, or the latest run of each job, as a table or as JSON.</summary>
    public static async Task WriteAsync(
        TextWriter output, IEnumerable<(string Scheduler, JobRun Run)> all, string? job, bool isJson)
    {
        var runs = (job is null
            ? all.DistinctBy(one => (one.Scheduler, one.Run.Job))
            : all.Where(one => IsNamed(one.Scheduler, one.Run, job))).ToList();
        if (isJson)
        {
            await Running.WriteJsonAsync(output, new JsonArray([.. runs.Select(ToJson)]).ToJsonString(_readable));
        }
        else if (runs.Count == 0)
        {
            await Running.WriteLineAsync(output, $"No run of {PlainText.Name(job ?? "a job")} is recorded.");
        }
        else
        {
            Printing.WriteFitting(output, _columns, [.. runs.Select(ToRow)], _dispensable);
        }
    }

    private static bool IsNamed(string scheduler, JobRun run, string text)
    {
        var key = new JobKey(run.Name, run.Group);
        return new ScheduledJob { Scheduler = scheduler, JobKey = key, Running = [], Tenant = Tenant.Parse(run.Tenant) }
            .IsNamed(key, text);
    }

    private static string[] ToRow((string Scheduler, JobRun Run) one) =>
    [
        one.Scheduler,
        one.Run.Job,
        one.Run.Trigger,
        one.Run.Id,
        Printing.Time(one.Run.Started.UtcTicks),
        one.Run.Instance,
        one.Run.Milliseconds is { } duration ? FormattableString.Invariant($"{duration / 1000.0:0.000} s") : "",
        one.Run.Error is { } error ? $"{one.Run.Outcome}: {error}" : one.Run.Outcome,
    ];

    private static JsonObject ToJson((string Scheduler, JobRun Run) one) => new()
    {
        ["scheduler"] = one.Scheduler,
        ["job"] = one.Run.Job,
        ["trigger"] = one.Run.Trigger,
        ["run"] = one.Run.Id,
        ["tenant"] = Tenant.Parse(one.Run.Tenant)?.Name,
        ["started"] = one.Run.Started,
        ["instance"] = one.Run.Instance,
        ["milliseconds"] = one.Run.Milliseconds,
        ["outcome"] = one.Run.Outcome,
        ["error"] = one.Run.Error,
        ["trace"] = one.Run.Trace,
        ["repeatedBy"] = one.Run.RepeatedBy,
    };
}
