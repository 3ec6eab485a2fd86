using Quartz;
using Sampan.TestSupport;

namespace Sampan.Quartz.Tests;

/// <summary>Purpose: jobs start and end as with Quartz's own store.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class FiringBehaviorTests(SharedStores stores)
{
    private static readonly JobKey _job = new("job", "group");

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task A_job_gets_its_data_and_times_and_is_deleted_after_its_last_run(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var job = JobBuilder.Create<ProbeJob>().WithIdentity(_job).UsingJobData("a", "job").UsingJobData("b", 5)
            .Build();
        var due = await program.Scheduler.ScheduleJob(
            job, Trigger("once").UsingJobData("a", "trigger").StartNow().Build());
        await program.Scheduler.Start();
        var context = await program.Probe.NextAsync("once");
        Assert.Equal(due, context.ScheduledFireTimeUtc);
        Assert.True(context.FireTimeUtc >= due);
        Assert.Null(context.NextFireTimeUtc);
        Assert.Null(context.PreviousFireTimeUtc);
        Assert.False(context.Recovering);
        Assert.Equal("trigger", context.MergedJobDataMap["a"]);
        Assert.Equal(5, context.MergedJobDataMap["b"]);
        await GoneAsync(program);
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task A_trigger_repeats_at_its_interval(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        await program.Scheduler.ScheduleJob(
            Job<ProbeJob>(), Trigger("often").StartNow().WithSchedule(Every(TimeSpan.FromMilliseconds(20), 2)).Build());
        await program.Scheduler.Start();
        var runs = new List<IJobExecutionContext>();
        while (runs.Count < 3)
        {
            runs.Add(await program.Probe.NextAsync());
        }

        // Two runs that are late can begin in any order.
        runs = [.. runs.OrderBy(run => run.ScheduledFireTimeUtc)];
        var first = runs[0].ScheduledFireTimeUtc;
        Assert.Equal(first + TimeSpan.FromMilliseconds(20), runs[1].ScheduledFireTimeUtc);
        Assert.Equal(first, runs[1].PreviousFireTimeUtc);
        Assert.Equal(first + TimeSpan.FromMilliseconds(40), runs[2].ScheduledFireTimeUtc);
        await GoneAsync(program);
        Assert.Equal(0, program.Probe.Waiting);
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task An_exclusive_job_runs_once_at_a_time_and_keeps_its_data(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var end = new TaskCompletionSource();
        program.Probe.Work = async (context, _) =>
        {
            context.JobDetail.JobDataMap["runs"] = context.JobDetail.JobDataMap.TryGetValue("runs", out var runs)
                ? Convert.ToInt32(runs, null) + 1
                : 1;
            await end.Task;
        };
        await program.Scheduler.AddJob(Job<ExclusiveJob>(isDurable: true));
        await program.Scheduler.ScheduleJob(Trigger("first").ForJob(_job).StartNow().WithPriority(9).Build());
        await program.Scheduler.ScheduleJob(
            Trigger("second").ForJob(_job).StartNow().WithSchedule(Every(TimeSpan.FromHours(1))).Build());
        await program.Scheduler.Start();
        await program.Probe.NextAsync("first");
        Assert.Equal(TriggerState.Executing, await program.Scheduler.GetTriggerState(new TriggerKey("first", "group")));
        Assert.Equal(TriggerState.Blocked, await program.Scheduler.GetTriggerState(new TriggerKey("second", "group")));
        Assert.Equal(0, program.Probe.Waiting);
        end.SetResult();
        await program.Probe.NextAsync("second");
        await UntilAsync(program, "second", TriggerState.Normal);
        Assert.Equal(2, Convert.ToInt32((await program.Scheduler.GetJobDetail(_job))?.JobDataMap["runs"], null));
        Assert.Equal(TriggerState.None, await program.Scheduler.GetTriggerState(new TriggerKey("first", "group")));
    }

    [Theory]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task A_job_that_does_not_change_its_data_keeps_newer_data(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var end = new TaskCompletionSource();
        program.Probe.Work = (_, _) => end.Task;
        await program.Scheduler.AddJob(With("old"));
        await program.Scheduler.ScheduleJob(Trigger("once").ForJob(_job).StartNow().Build());
        await program.Scheduler.Start();
        Assert.Equal("old", (await program.Probe.NextAsync("once")).JobDetail.JobDataMap["version"]);
        await program.Scheduler.AddJob(With("new"), AddJobOptions.Replacing);
        end.SetResult();
        await GoneAsync(program, "once");
        Assert.Equal("new", (await program.Scheduler.GetJobDetail(_job))?.JobDataMap["version"]);

        IJobDetail With(string version) => JobBuilder.Create<ExclusiveJob>().WithIdentity(_job).StoreDurably()
            .UsingJobData("version", version).Build();
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task The_misfire_policy_decides_about_missed_times(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var start = program.Scheduler.TimeProvider.GetUtcNow() - TimeSpan.FromMinutes(150);
        await program.Scheduler.AddJob(Job<ProbeJob>(isDurable: true));
        foreach (var policy in new[]
        {
            CalendarIntervalTriggerMisfireInstruction.IgnoreMisfires,
            CalendarIntervalTriggerMisfireInstruction.FireAndProceed,
            CalendarIntervalTriggerMisfireInstruction.DoNothing,
        })
        {
            await program.Scheduler.ScheduleJob(Trigger($"{policy}").ForJob(_job).StartAt(start)
                .WithSchedule(CalendarIntervalScheduleBuilder.Create().WithInterval(1, IntervalUnit.Hour)
                    .WithMisfireInstruction(policy)).Build());
        }

        var names = new List<string>();
        await program.Scheduler.Start();
        while (names.Count < 4)
        {
            names.Add((await program.Probe.NextAsync()).Trigger.Key.Name);
        }

        Assert.Equal(["FireAndProceed", "IgnoreMisfires", "IgnoreMisfires", "IgnoreMisfires"], names.Order());
        var next = (await program.Scheduler.GetTrigger(new TriggerKey("DoNothing", "group")))?.NextFireTimeUtc;
        Assert.Equal(start + TimeSpan.FromHours(3), next);
        Assert.Equal(0, program.Probe.Waiting);
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task A_failed_job_is_tried_again(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        program.Probe.Work = (context, _) => context.RetryAttempt < 2
            ? throw new InvalidOperationException("no printer")
            : Task.CompletedTask;
        var interval = TimeSpan.FromHours(1);
        var due = await program.Scheduler.ScheduleJob(
            Job<ProbeJob>(),
            Trigger("retried").StartNow().WithRetryPolicy(RetryPolicy.Fixed(3, TimeSpan.FromMilliseconds(10)))
                .WithSchedule(Every(interval)).Build());
        await program.Scheduler.Start();
        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.Equal(attempt, (await program.Probe.NextAsync()).RetryAttempt);
        }

        await UntilAsync(program, "retried", TriggerState.Normal);
        var trigger = await program.Scheduler.GetTrigger(new TriggerKey("retried", "group"));
        Assert.Equal(due + interval, trigger?.NextFireTimeUtc);
        Assert.Equal(0, trigger?.RetryAttempt);
        Assert.Equal(1, (trigger as ISimpleTrigger)?.TimesTriggered);
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task A_job_can_end_its_triggers(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        program.Probe.Work = (context, _) => throw new JobExecutionException("done")
        {
            UnscheduleFiringTrigger = context.Trigger.Key.Name is "own",
            UnscheduleAllTriggers = context.Trigger.Key.Name is "all",
        };
        await program.Scheduler.AddJob(Job<ProbeJob>(isDurable: true));
        await program.Scheduler.ScheduleJob(Trigger("later").ForJob(_job)
            .StartAt(program.Scheduler.TimeProvider.GetUtcNow() + TimeSpan.FromHours(1)).Build());
        await program.Scheduler.ScheduleJob(
            Trigger("own").ForJob(_job).StartNow().WithSchedule(Every(TimeSpan.FromHours(1))).Build());
        await program.Scheduler.Start();
        await program.Probe.NextAsync("own");
        await UntilAsync(program, "own", TriggerState.Complete);
        Assert.Equal(TriggerState.Normal, await program.Scheduler.GetTriggerState(new TriggerKey("later", "group")));
        await program.Scheduler.ScheduleJob(
            Trigger("all").ForJob(_job).StartNow().WithSchedule(Every(TimeSpan.FromHours(1))).Build());
        await program.Probe.NextAsync("all");
        await UntilAsync(program, "all", TriggerState.Complete);
        Assert.Equal(TriggerState.Complete, await program.Scheduler.GetTriggerState(new TriggerKey("later", "group")));
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task The_overlap_policy_decides_while_the_job_runs(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var ends = new Dictionary<string, TaskCompletionSource>
        {
            ["Skip"] = new(),
            ["BufferOne"] = new(),
            ["CancelPrevious"] = new(),
        };
        var interrupted = new TaskCompletionSource();
        program.Probe.Work = async (context, cancellation) =>
        {
            await Task.WhenAny(ends[context.Trigger.Key.Name].Task, Probe.UntilInterruptedAsync(cancellation));
            if (cancellation.IsCancellationRequested)
            {
                interrupted.SetResult();
            }
        };
        await program.Scheduler.AddJob(Job<ProbeJob>(isDurable: true));
        var skipped = new SkippedTriggers();
        program.Scheduler.ListenerManager.AddTriggerListener(skipped);
        await program.Scheduler.Start();
        foreach (var policy in new[] { OverlapPolicy.Skip, OverlapPolicy.BufferOne, OverlapPolicy.CancelPrevious })
        {
            await program.Scheduler.ScheduleJob(Trigger($"{policy}").ForJob(_job).StartNow().WithOverlapPolicy(policy)
                .WithSchedule(Every(TimeSpan.FromMilliseconds(50), count: 1)).Build());
            await program.Probe.NextAsync($"{policy}");
            if (policy == OverlapPolicy.Skip)
            {
                Assert.Equal("Skip", await skipped.NextAsync());
                ends["Skip"].SetResult();
            }
            else if (policy == OverlapPolicy.BufferOne)
            {
                ends["BufferOne"].SetResult();
                await program.Probe.NextAsync("BufferOne");
            }
            else
            {
                await program.Probe.NextAsync("CancelPrevious");
                await interrupted.Task;
                ends["CancelPrevious"].SetResult();
            }

            await UntilAsync(program, $"{policy}", TriggerState.None);
            Assert.Equal(policy == OverlapPolicy.CancelPrevious, interrupted.Task.IsCompleted);
        }

        Assert.Equal(0, program.Probe.Waiting);
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task An_interval_can_begin_when_the_job_ends(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var interval = TimeSpan.FromHours(1);
        var end = new TaskCompletionSource();
        program.Probe.Work = (_, _) => end.Task;
        var due = await program.Scheduler.ScheduleJob(
            Job<ProbeJob>(),
            Trigger("delayed").StartNow().WithSchedule(Every(interval).MeasureIntervalFromCompletion()).Build());
        await program.Scheduler.Start();
        await program.Probe.NextAsync("delayed");
        var ended = program.Scheduler.TimeProvider.GetUtcNow();
        Assert.True(ended > due);
        end.SetResult();
        await UntilAsync(program, "delayed", TriggerState.Normal);
        var trigger = await program.Scheduler.GetTrigger(new TriggerKey("delayed", "group"));
        Assert.True(trigger?.NextFireTimeUtc >= ended + interval);
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task Jobs_are_interrupted_and_limited_by_their_group(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(
            kind, stores, quartz => quartz.UseExecutionLimits(limits => limits.ForGroup("slow", 1)));
        program.Probe.Work = (_, cancellation) => Probe.UntilInterruptedAsync(cancellation);
        await program.Scheduler.AddJob(Job<ProbeJob>(isDurable: true));
        foreach (var (name, group, priority) in new[] { ("a", "slow", 9), ("b", "slow", 8), ("c", "other", 1) })
        {
            await program.Scheduler.ScheduleJob(Trigger(name).ForJob(_job).StartNow().WithPriority(priority)
                .WithExecutionGroup(group).Build());
        }

        await program.Scheduler.Start();
        var started = new[] { await program.Probe.NextAsync(), await program.Probe.NextAsync() };
        var first = started.Single(context => context.Trigger.Key.Name is "a");
        Assert.Equal(0, program.Probe.Waiting);
        var running = await program.Scheduler.QueryFireInstances(new FireInstanceQuery());
        Assert.Equal(["a", "c"], running.Items.Select(firing => firing.TriggerKey.Name));
        Assert.True(await program.Scheduler.InterruptFireInstance(first.FireInstanceId));
        await program.Probe.NextAsync("b");
        Assert.True(await program.Scheduler.Interrupt(_job));
        await GoneAsync(program, "b");
        await GoneAsync(program, "c");
    }

    private static TriggerBuilder<IJob> Trigger(string name) => TriggerBuilder.Create().WithIdentity(name, "group");

    private static IJobDetail Job<T>(bool isDurable = false)
        where T : IJob => JobBuilder.Create<T>().WithIdentity(_job).StoreDurably(isDurable).Build();

    private static SimpleScheduleBuilder Every(TimeSpan interval, int count = -1) =>
        SimpleScheduleBuilder.Create().WithInterval(interval).WithRepeatCount(count);

    // The store has no event for the end of a job, so these ask until it has its result.
    private static async Task GoneAsync(JobProgram program)
    {
        await Poll.UntilAsync(async () => !await program.Scheduler.Exists(_job));
    }

    private static Task GoneAsync(JobProgram program, string trigger) =>
        UntilAsync(program, trigger, TriggerState.None);

    private static async Task UntilAsync(JobProgram program, string trigger, TriggerState state)
    {
        await Poll.UntilAsync(async () =>
            await program.Scheduler.GetTriggerState(new TriggerKey(trigger, "group")) == state);
    }
}
