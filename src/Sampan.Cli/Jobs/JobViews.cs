using System.Text.Json.Nodes;
using Quartz;
using Sampan.JobHistories;
using Sampan.Jobs;
using Sampan.JobStorage;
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
        View.Change("jobs/repeat", RepeatAsync, "scheduler", "job", "run"),
        View.Change("jobs/pause", PauseAsync, "scheduler", "trigger"),
        View.Change("jobs/resume", ResumeAsync, "scheduler", "trigger"),
    ];

    private static JobEditor EditorOf(ViewRequest request) => new(request.Connection, request.Cluster.Time);

    private static bool Is(string? one, string? other) => string.Equals(one, other, StringComparison.Ordinal);

    private static bool MayChange(ViewRequest request, string scheduler)
    {
        var paths = new JobPaths(request.Connection.Root, scheduler);
        return request.MayWrite(paths.Prefix) && request.MayWrite(paths.History);
    }

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        var (jobs, history) = await EditorOf(request).ReadWithHistoryAsync(request.Cancellation);
        var runs = history.ToLookup(one => (one.Scheduler, one.Run.Job), one => one.Run);

        // A job that is not durable ends with its last trigger, but its alarm still links to this list.
        var ended = history.Where(one => one.Run.NeedsAttention).DistinctBy(one => (one.Scheduler, one.Run.Job))
            .ExceptBy(jobs.Select(job => (job.Scheduler, job.Job)), one => (one.Scheduler, one.Run.Job))
            .Select(one => new ScheduledJob
            {
                Scheduler = one.Scheduler,
                JobKey = new(one.Run.Name, one.Run.Group),
                Running = [],
            })
            .ToHashSet();
        return request.PageOf(
            ended.Concat(jobs),
            job => $"{job.Scheduler} {job.Job} {job.Trigger} {job.State} {LastOf(job)?.Outcome}",
            job =>
            {
                var row = Describe(request, job);
                row["exists"] = !ended.Contains(job);
                row["lastRun"] = LastOf(job) is { } run ? Describe(run with { Trace = null }) : null;
                row["failures"] = runs[(job.Scheduler, job.Job)].Count(one => one.NeedsAttention);
                return row;
            });

        JobRun? LastOf(ScheduledJob job) => runs[(job.Scheduler, job.Job)]
            .FirstOrDefault(run => job.Trigger is null || Is(run.Trigger, job.Trigger));
    }

    private static async Task<JsonObject> ShowAsync(ViewRequest request)
    {
        var scheduler = request.Require("scheduler");
        var name = request.Require("job");
        var (jobs, history) = await EditorOf(request).ReadWithHistoryAsync(request.Cancellation);
        var triggers = jobs.Where(job => Is(job.Scheduler, scheduler) && Is(job.Job, name)).ToList();
        var runs = history.Where(one => Is(one.Scheduler, scheduler) && Is(one.Run.Job, name)).Select(one => one.Run);
        return new()
        {
            ["exists"] = triggers.Count > 0,
            ["mayChange"] = MayChange(request, scheduler),
            ["triggers"] = request.PageOf(
                triggers.Where(job => job.Trigger is not null), job => $"{job.Trigger}", job => Describe(request, job)),
            ["runs"] = ViewFields.ListOf(runs.Select(Describe)),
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
        return await ChangeAsync(
            new ManualRuns(request.Cluster).RunAsync(job, data, request.ActionId, request.Cancellation));
    }

    private static Task<string> RepeatAsync(ViewRequest request) => ChangeAsync(
        new ManualRuns(request.Cluster).RepeatAsync(
            request.Require("scheduler"), request.Require("job"), request.Require("run"), request.Cancellation));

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
        var seen = job with { Revision = request.RequireNumber("revision") };
        return await ChangeAsync(EditorOf(request).ResumeAsync(seen, request.Cancellation))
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
            throw ViewException.Conflict(failure.Message, failure);
        }
    }

    private static async Task<ScheduledJob> FindAsync(
        ViewRequest request, string field, Func<ScheduledJob, string?> nameOf)
    {
        var scheduler = request.Require("scheduler");
        var name = request.Require(field);
        var jobs = await EditorOf(request).ReadAsync(request.Cancellation);
        return jobs.FirstOrDefault(job => Is(job.Scheduler, scheduler) && Is(nameOf(job), name))
            ?? throw ViewException.Conflict($"There is no {field} {PlainText.Name(name)}.");
    }

    private static JsonObject Describe(ViewRequest request, ScheduledJob job) => new()
    {
        ["scheduler"] = job.Scheduler,
        ["job"] = job.Job,
        ["trigger"] = job.Trigger,
        ["revision"] = $"{job.Revision}",
        ["state"] = job.State,
        ["isUndeclared"] = job.IsUndeclared,
        ["next"] = job.State is "paused" ? null : job.Next,
        ["running"] = ViewFields.ListOf(job.Running.Select(run => PlainText.Name(run.Instance))),
        ["mayChange"] = MayChange(request, job.Scheduler),
    };

    private static JsonObject Describe(JobRun run) => new()
    {
        ["id"] = run.Id,
        ["trigger"] = PlainText.Name(run.Trigger),
        ["tenant"] = Tenants.Tenant.Parse(run.Tenant)?.Name,
        ["started"] = run.Started,
        ["instance"] = PlainText.Name(run.Instance),
        ["milliseconds"] = run.Milliseconds,
        ["outcome"] = PlainText.Name(run.Outcome),
        ["error"] = run.Error,
        ["trace"] = run.Trace,
        ["data"] = run.Input?.Data,
        ["repeatedBy"] = run.RepeatedBy,
        ["canRepeat"] = run is { Input: not null, RepeatedBy: null },
    };
}
