using System.Text.Json.Nodes;
using Quartz;
using Sampan.JobHistories;
using Sampan.Jobs;
using Sampan.Operations.Views;

namespace Sampan.Cli.Jobs;

/// <summary>Shows, starts, pauses and resumes jobs in the console.</summary>
internal static class JobViews
{
    /// <summary>The views.</summary>
    public static View[] All =>
    [
        new("jobs/list", ListAsync),
        new("jobs/show", ShowAsync),
        View.Change("jobs/run", RunAsync, "scheduler", "job"),
        View.Change("jobs/repeat", RepeatAsync, "scheduler", "trigger"),
        View.Change("jobs/pause", PauseAsync, "scheduler", "trigger"),
        View.Change("jobs/resume", ResumeAsync, "scheduler", "trigger"),
    ];

    private static JobEditor EditorOf(ViewRequest request) => new(request.Connection, request.Cluster.Time);

    private static bool Is(string? one, string? other) => string.Equals(one, other, StringComparison.Ordinal);

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        var jobs = await EditorOf(request).ReadAsync(request.Cancellation);
        var runs = (await EditorOf(request).ReadHistoryAsync(request.Cancellation))
            .ToLookup(one => (one.Scheduler, one.Run.Job), one => one.Run);
        return request.PageOf(
            jobs,
            job => $"{job.Scheduler} {job.Job} {job.Trigger} {job.State} {LastOf(job)?.Outcome}",
            job =>
            {
                var row = Describe(job);
                row["lastRun"] = LastOf(job) is { } run ? Describe(run) : null;
                return row;
            });

        JobRun? LastOf(ScheduledJob job) => runs[(job.Scheduler, job.Job)].FirstOrDefault();
    }

    private static async Task<JsonObject> ShowAsync(ViewRequest request)
    {
        var (scheduler, name) = (request.Require("scheduler"), request.Require("job"));
        var triggers = (await EditorOf(request).ReadAsync(request.Cancellation))
            .Where(job => Is(job.Scheduler, scheduler) && Is(job.Job, name)).ToList();
        var runs = (await EditorOf(request).ReadHistoryAsync(request.Cancellation))
            .Where(one => Is(one.Scheduler, scheduler) && Is(one.Run.Job, name)).Select(one => one.Run);
        return new()
        {
            ["exists"] = triggers.Count > 0,
            ["triggers"] = ViewFields.ListOf(
                triggers.Where(job => job.Trigger is not null).Take(ViewFields.RowsMax).Select(Describe)),
            ["runs"] = request.PageOf(runs, run => $"{run.Instance} {run.Outcome} {run.Error}", Describe),
        };
    }

    private static async Task<string> RunAsync(ViewRequest request)
    {
        const StringSplitOptions Clean = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        if (JobsCommand.ReadData(request.Find("data")?.Split('\n', Clean) ?? [], out var data) is { } wrong)
        {
            throw new ViewException(
                $"The data has '{PlainText.Name(wrong)}'; each line must be NAME=VALUE, with each name only once.");
        }

        var job = await FindAsync(request, "job", one => one.Job);
        return await ChangeAsync(JobsCommand.RunAsync(EditorOf(request), job, data, request.Cancellation));
    }

    private static async Task<string> RepeatAsync(ViewRequest request)
    {
        var job = await FindAsync(request, "trigger", one => one.Trigger);
        var instances = await ChangeAsync(EditorOf(request).RepeatAsync(job, request.Cancellation));
        return JobsCommand.DescribeStart(job, instances);
    }

    private static async Task<string> PauseAsync(ViewRequest request)
    {
        var job = await FindAsync(request, "trigger", one => one.Trigger);
        return await ChangeAsync(EditorOf(request).PauseAsync(job, request.Cluster.Author, request.Cancellation))
            ? $"{job.Trigger} starts no jobs until you resume it."
            : $"{job.Trigger} is already {job.State}.";
    }

    private static async Task<string> ResumeAsync(ViewRequest request)
    {
        var job = await FindAsync(request, "trigger", one => one.Trigger);
        return await ChangeAsync(EditorOf(request).ResumeAsync(job, request.Cancellation))
            ? $"{job.Trigger} starts jobs again."
            : $"{job.Trigger} is not paused.";
    }

    private static async Task<T> ChangeAsync<T>(Task<T> change)
    {
        try
        {
            return await change;
        }
        catch (JobPersistenceException failure)
        {
            throw new ViewException(failure.Message, failure);
        }
    }

    private static async Task<ScheduledJob> FindAsync(
        ViewRequest request, string field, Func<ScheduledJob, string?> nameOf)
    {
        var (scheduler, name) = (request.Require("scheduler"), request.Require(field));
        var jobs = await EditorOf(request).ReadAsync(request.Cancellation);
        return jobs.FirstOrDefault(job => Is(job.Scheduler, scheduler) && Is(nameOf(job), name))
            ?? throw new ViewException($"There is no {field} {PlainText.Name(name)}.");
    }

    private static JsonObject Describe(ScheduledJob job) => new()
    {
        ["scheduler"] = job.Scheduler,
        ["job"] = job.Job,
        ["trigger"] = job.Trigger,
        ["state"] = job.State,
        ["isUndeclared"] = job.IsUndeclared,
        ["next"] = job.Next,
        ["running"] = ViewFields.ListOf(job.Running.Select(run => PlainText.Name(run.Instance))),
    };

    private static JsonObject Describe(JobRun run) => new()
    {
        ["trigger"] = PlainText.Name(run.Trigger),
        ["started"] = run.Started,
        ["instance"] = PlainText.Name(run.Instance),
        ["milliseconds"] = run.Milliseconds,
        ["outcome"] = PlainText.Name(run.Outcome),
        ["error"] = PlainText.Line(run.Error),
    };
}
