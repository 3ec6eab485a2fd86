using Quartz;
using Quartz.Impl.Calendar;

namespace Sampan.Quartz.Tests;

/// <summary>Purpose: jobs and triggers are stored, changed, paused and listed as with Quartz's own store.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class SchedulingBehaviorTests(SharedStores stores)
{
    private static readonly JobKey _job = new("job/1", "group");

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task All_kinds_of_triggers_are_stored(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var scheduler = program.Scheduler;
        await scheduler.AddJob(Job());
        var schedules = new IScheduleBuilder[]
        {
            SimpleScheduleBuilder.Create().WithInterval(TimeSpan.FromMinutes(7)).WithRepeatCount(5),
            CronScheduleBuilder.Create("0 30 6 ? * MON-FRI").InTimeZone(TimeZoneInfo.Utc),
            CalendarIntervalScheduleBuilder.Create().WithInterval(2, IntervalUnit.Week),
            DailyTimeIntervalScheduleBuilder.Create().WithInterval(3, IntervalUnit.Hour).OnMondayThroughFriday(),
        };
        var end = new DateTimeOffset(scheduler.TimeProvider.GetUtcNow().Date.AddDays(90), TimeSpan.Zero);
        for (var i = 0; i < schedules.Length; i++)
        {
            var trigger = Trigger($"t{i}").WithSchedule(schedules[i]).EndAt(end).WithDescription("a \"b\" ü")
                .WithPriority(i).UsingJobData("n", i).Build();
            var due = await scheduler.ScheduleJob(trigger);
            var stored = await scheduler.GetTrigger(trigger.Key);
            Assert.Equal(trigger.GetType(), stored?.GetType());
            Assert.Equal(due, stored?.NextFireTimeUtc);
            Assert.Equal(trigger.GetFireTimeAfter(due), stored?.GetFireTimeAfter(due));
            Assert.Equal((trigger.Description, i, end), (stored?.Description, stored?.Priority, stored?.EndTimeUtc));
            Assert.Equal(i, stored?.JobDataMap["n"]);
        }

        var listed = await scheduler.QueryTriggers(new TriggerQuery { Take = 3, IncludeTotalCount = true });
        Assert.Equal((true, 4), (listed.HasMore, listed.TotalCount));
        Assert.Equal(["SIMPLE", "CRON", "CAL_INT"], listed.Items.Select(trigger => trigger.TriggerType));
        Assert.Equal(
            ["t1", "t2", "t3"],
            (await scheduler.QueryTriggers(new TriggerQuery { Skip = 1 })).Items.Select(trigger => trigger.Key.Name));
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task Existing_names_are_refused_replaced_or_kept(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var scheduler = program.Scheduler;
        await scheduler.AddJob(Job());
        await Assert.ThrowsAsync<ObjectAlreadyExistsException>(async () => await scheduler.AddJob(Job()));
        await scheduler.AddJob(Job("changed"), AddJobOptions.Replacing);
        Assert.Equal("changed", (await scheduler.GetJobDetail(_job))?.Description);

        var noon = scheduler.TimeProvider.GetUtcNow() + TimeSpan.FromHours(12);
        await scheduler.ScheduleJob(At(noon));
        await Assert.ThrowsAsync<ObjectAlreadyExistsException>(async () => await scheduler.ScheduleJob(At(noon)));
        await Assert.ThrowsAsync<ObjectAlreadyExistsException>(
            async () => await scheduler.ScheduleTrigger(At(noon), TriggerConflict.Throw));
        Assert.Equal(
            new ScheduleTriggerResult(noon, ScheduleOutcome.Kept),
            await scheduler.ScheduleTrigger(At(noon.AddHours(-1)), TriggerConflict.Keep));
        Assert.Equal(
            new ScheduleTriggerResult(noon, ScheduleOutcome.Kept),
            await scheduler.ScheduleTrigger(At(noon.AddHours(1)), TriggerConflict.KeepEarlier));
        Assert.Equal(
            new ScheduleTriggerResult(noon.AddHours(-1), ScheduleOutcome.Replaced),
            await scheduler.ScheduleTrigger(At(noon.AddHours(-1)), TriggerConflict.KeepEarlier));
        Assert.Equal(
            new ScheduleTriggerResult(noon, ScheduleOutcome.Replaced),
            await scheduler.ScheduleTrigger(At(noon), TriggerConflict.Replace));

        var missing = await Assert.ThrowsAnyAsync<SchedulerException>(
            async () => await scheduler.ScheduleJob(Trigger("lost").ForJob("none").StartAt(noon).Build()));
        Assert.Contains("DEFAULT.none", missing.Message, StringComparison.Ordinal);
        Assert.Equal(noon.AddHours(2), await scheduler.RescheduleJob(At(noon).Key, At(noon.AddHours(2))));
        Assert.Null(await scheduler.RescheduleJob(new TriggerKey("none"), At(noon)));
        await Assert.ThrowsAnyAsync<SchedulerException>(async () => await scheduler.ScheduleJobs(
            new Dictionary<IJobDetail, IReadOnlyCollection<ITrigger>>
            {
                [JobBuilder.Create<ProbeJob>().WithIdentity("new").Build()] =
                    [Trigger("new").ForJob("new").StartAt(noon).Build()],
                [Job()] = [],
            }));
        Assert.False(await scheduler.Exists(new JobKey("new")));
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task Details_change_and_jobs_are_deleted(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var scheduler = program.Scheduler;
        var noon = scheduler.TimeProvider.GetUtcNow() + TimeSpan.FromHours(12);
        await scheduler.AddJob(Job());
        await scheduler.ScheduleJob(At(noon));
        Assert.True(await scheduler.UpdateTriggerDetails(
            At(noon).Key, new TriggerDetailsUpdate().WithPriority(8).WithDescription("new").WithExecutionGroup("x")));
        var changed = await scheduler.GetTrigger(At(noon).Key);
        Assert.Equal((8, "new", "x"), (changed?.Priority, changed?.Description, changed?.ExecutionGroup));
        Assert.Equal(noon, changed?.NextFireTimeUtc);
        Assert.False(await scheduler.UpdateTriggerDetails(
            new TriggerKey("none"), new TriggerDetailsUpdate().WithPriority(8)));

        var loose = JobBuilder.Create<ProbeJob>().WithIdentity("loose", "group").Build();
        await scheduler.ScheduleJob(loose, Trigger("only").ForJob(loose).StartAt(noon).Build());
        Assert.False(await scheduler.UnscheduleJob(new TriggerKey("none")));
        Assert.True(await scheduler.UnscheduleJob(new TriggerKey("only", "group")));
        Assert.False(await scheduler.Exists(loose.Key));
        Assert.True(await scheduler.DeleteJob(_job));
        Assert.False(await scheduler.DeleteJob(_job));
        Assert.False(await scheduler.Exists(At(noon).Key));

        var many = Enumerable.Range(0, 150).Select(i => new JobKey($"job{i}", "many")).ToList();
        await scheduler.ScheduleJobs(many.ToDictionary(
            key => JobBuilder.Create<ProbeJob>().WithIdentity(key).Build(),
            IReadOnlyCollection<ITrigger> (key) => [Trigger(key.Name).ForJob(key).StartAt(noon).Build()]));
        Assert.Equal(many.Take(120), await scheduler.DeleteJobs([.. many.Take(120), new JobKey("none")]));
        Assert.Equal(30, (await scheduler.DeleteJobs(GroupMatcher<JobKey>.GroupEquals("many"))).Count);

        // Together, they are larger than a transaction.
        var text = new string('x', 60_000);
        await scheduler.ScheduleJobs(many.Take(40).ToDictionary(
            key => JobBuilder.Create<ProbeJob>().WithIdentity(key).UsingJobData("text", text).Build(),
            IReadOnlyCollection<ITrigger> (key) => [Trigger(key.Name).ForJob(key).StartAt(noon).Build()]));
        await scheduler.AddJob(Job());
        await scheduler.Clear();
        Assert.Empty((await scheduler.QueryJobs(new JobQuery())).Items);
        Assert.Empty((await scheduler.QueryTriggers(new TriggerQuery())).Items);
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task Paused_triggers_and_groups_do_not_fire(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var scheduler = program.Scheduler;
        await scheduler.AddJob(Job());
        await scheduler.Start();
        Assert.Equal(["held"], await scheduler.PauseTriggerGroups(GroupMatcher<TriggerKey>.GroupEquals("held")));
        await scheduler.ScheduleJob(Now("a", "held"));
        await scheduler.ScheduleJob(Now("b", "held"), new ScheduleJobOptions { Paused = true, PauseReason = "later" });
        await scheduler.ScheduleJob(Now("c", "free"), new ScheduleJobOptions { Paused = true, PauseReason = "later" });
        Assert.Equal("later", (await scheduler.GetTriggerPause(new TriggerKey("c", "free")))?.Reason);
        Assert.Equal(TriggerState.Paused, await scheduler.GetTriggerState(new TriggerKey("a", "held")));
        Assert.Equal(
            [new TriggerGroup("free", Paused: false), new TriggerGroup("held", Paused: true)],
            (await scheduler.QueryTriggerGroups(new TriggerGroupQuery())).Items);

        // Quartz starts the oldest trigger first, so the others do not fire any more.
        await scheduler.ScheduleJob(Now("d", "free"));
        await program.Probe.NextAsync("d");
        Assert.Equal(0, program.Probe.Waiting);
        Assert.True(await scheduler.ResumeTrigger(new TriggerKey("c", "free")));
        Assert.False(await scheduler.ResumeTrigger(new TriggerKey("c", "free")));
        await program.Probe.NextAsync("c");
        Assert.Equal(["held"], await scheduler.ResumeTriggerGroups(GroupMatcher<TriggerKey>.GroupStartsWith("hel")));
        Assert.Equal(["a", "b"], new[]
        {
            (await program.Probe.NextAsync()).Trigger.Key.Name, (await program.Probe.NextAsync()).Trigger.Key.Name,
        }.Order());

        Assert.Equal(["group"], await scheduler.PauseJobGroups(GroupMatcher<JobKey>.GroupEquals("group")));
        await scheduler.ScheduleJob(Now("e", "free"));
        Assert.Equal(TriggerState.Paused, await scheduler.GetTriggerState(new TriggerKey("e", "free")));
        Assert.True(await scheduler.ResumeJob(_job));
        await program.Probe.NextAsync("e");
        await scheduler.ScheduleJob(Now("f", "free"));
        if (kind == StoreKind.Postgres)
        {
            // The database has no table for jobs that were resumed although their group is paused. So it pauses the new
            // triggers of such a job, unlike the other stores.
            Assert.Equal(TriggerState.Paused, await scheduler.GetTriggerState(new TriggerKey("f", "free")));
            Assert.True(await scheduler.ResumeTrigger(new TriggerKey("f", "free")));
        }

        await program.Probe.NextAsync("f");
        Assert.True(await scheduler.PauseJob(_job));
        Assert.False(await scheduler.PauseJob(new JobKey("none")));
        await scheduler.ScheduleJob(Now("g", "free"));
        Assert.Equal(TriggerState.Paused, await scheduler.GetTriggerState(new TriggerKey("g", "free")));
        await scheduler.ResumeAll();
        await program.Probe.NextAsync("g");
        Assert.Empty((await scheduler.QueryJobGroups(new JobGroupQuery { Paused = true })).Items);
    }

    [Theory]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task While_all_are_paused_new_triggers_are_too(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var scheduler = program.Scheduler;
        await scheduler.Start();
        await scheduler.PauseAll();
        Assert.Empty(await PausedGroupsAsync());
        await scheduler.AddJob(Job());
        await scheduler.ScheduleJob(Now("a", "first"));
        Assert.Equal(TriggerState.Paused, await StateAsync("a", "first"));
        Assert.Equal(["first"], await PausedGroupsAsync());

        // The group is resumed, but its new triggers are paused with all others.
        Assert.Equal(["first"], await scheduler.ResumeTriggerGroups(GroupMatcher<TriggerKey>.GroupEquals("first")));
        await program.Probe.NextAsync("a");
        await scheduler.ScheduleJob(Now("b", "first"));
        Assert.Equal(TriggerState.Paused, await StateAsync("b", "first"));
        await scheduler.ResumeAll();
        await program.Probe.NextAsync("b");
        await scheduler.ScheduleJob(Now("c", "second"));
        await program.Probe.NextAsync("c");

        await scheduler.PauseAll();
        await scheduler.ResumeTriggerGroups(GroupMatcher<TriggerKey>.AnyGroup());
        await scheduler.ScheduleJob(Now("d", "third"));
        await program.Probe.NextAsync("d");

        async Task<IEnumerable<string>> PausedGroupsAsync() =>
            (await scheduler.QueryTriggerGroups(new TriggerGroupQuery { Paused = true })).Items
                .Select(group => group.Name);

        ValueTask<TriggerState> StateAsync(string name, string group) =>
            scheduler.GetTriggerState(new TriggerKey(name, group));
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task A_pattern_pauses_only_the_groups_that_exist(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var scheduler = program.Scheduler;
        await scheduler.AddJob(Job());
        var later = scheduler.TimeProvider.GetUtcNow() + TimeSpan.FromHours(1);
        await scheduler.ScheduleJob(In("import-a"));
        await scheduler.PauseTriggerGroups(GroupMatcher<TriggerKey>.GroupStartsWith("import"));
        await scheduler.ScheduleJob(In("import-b"));
        Assert.Equal(TriggerState.Paused, await scheduler.GetTriggerState(In("import-a").Key));
        Assert.Equal(TriggerState.Normal, await scheduler.GetTriggerState(In("import-b").Key));
        await scheduler.PauseTriggerGroups(GroupMatcher<TriggerKey>.AnyGroup());
        Assert.Equal(TriggerState.Paused, await scheduler.GetTriggerState(In("import-b").Key));
        await scheduler.PauseJobGroups(GroupMatcher<JobKey>.GroupStartsWith("gr"));
        var other = JobBuilder.Create<ProbeJob>().WithIdentity("other", "green").StoreDurably().Build();
        await scheduler.AddJob(other);
        var trigger = TriggerBuilder.Create().WithIdentity("other").ForJob(other).StartAt(later).Build();
        await scheduler.ScheduleJob(trigger);
        Assert.Equal(TriggerState.Normal, await scheduler.GetTriggerState(trigger.Key));

        ITrigger In(string group) =>
            TriggerBuilder.Create().WithIdentity("t", group).ForJob(_job).StartAt(later).Build();
    }

    [Theory]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task A_paused_trigger_stays_paused_when_its_program_starts_again(StoreKind kind)
    {
        var key = new TriggerKey("nightly");
        await using (var first = await StartAsync())
        {
            Assert.True(await first.Scheduler.PauseTrigger(key));
        }

        await using var second = await StartAsync();
        Assert.Equal(TriggerState.Paused, await second.Scheduler.GetTriggerState(key));
        var moved = TriggerBuilder.Create().WithIdentity(key).ForJob("nightly").WithCronSchedule("0 0 3 * * ?").Build();
        Assert.NotNull(await second.Scheduler.RescheduleJob(key, moved));
        Assert.Equal(TriggerState.Normal, await second.Scheduler.GetTriggerState(key));

        Task<JobProgram> StartAsync() => JobProgram.CreateAsync(kind, stores, quartz => quartz.ScheduleJob<ProbeJob>(
            trigger => trigger.WithIdentity(key).WithCronSchedule("0 0 2 * * ?"), job => job.WithIdentity("nightly")));
    }

    [Theory]
    [OnStore(StoreKind.Memory)]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task Calendars_exclude_times(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var scheduler = program.Scheduler;
        var tomorrow = DateOnly.FromDateTime(scheduler.TimeProvider.GetUtcNow().UtcDateTime).AddDays(1);
        var holidays = new HolidayCalendar { TimeZone = TimeZoneInfo.Utc };
        holidays.AddExcludedDay(tomorrow);
        await scheduler.AddCalendar("holidays", holidays);
        await Assert.ThrowsAsync<ObjectAlreadyExistsException>(
            async () => await scheduler.AddCalendar("holidays", holidays));
        await scheduler.AddJob(Job());
        var midnight = CronScheduleBuilder.Create("0 0 0 * * ?").InTimeZone(TimeZoneInfo.Utc);
        var due = await scheduler.ScheduleJob(
            Trigger("nightly").ForJob(_job).WithCalendarName("holidays").WithSchedule(midnight).Build());
        Assert.Equal(tomorrow.AddDays(1), DateOnly.FromDateTime(due.UtcDateTime));
        await Assert.ThrowsAnyAsync<SchedulerException>(async () => await scheduler.DeleteCalendar("holidays"));

        holidays.AddExcludedDay(tomorrow.AddDays(1));
        await scheduler.AddCalendar("holidays", holidays, AddCalendarOptions.ReplacingAndUpdatingTriggers);
        var moved = (await scheduler.GetTrigger(new TriggerKey("nightly", "group")))?.NextFireTimeUtc;
        Assert.Equal(due.AddDays(1), moved);
        Assert.Equal(
            [tomorrow, tomorrow.AddDays(1)], ((HolidayCalendar?)await scheduler.GetCalendar("holidays"))?.DaysExcluded);
        await scheduler.UnscheduleJob(new TriggerKey("nightly", "group"));
        Assert.True(await scheduler.DeleteCalendar("holidays"));
        Assert.False(await scheduler.DeleteCalendar("holidays"));
    }

    private static IJobDetail Job(string? description = null) => JobBuilder.Create<ProbeJob>().WithIdentity(_job)
        .WithDescription(description).StoreDurably().Build();

    private static TriggerBuilder<IJob> Trigger(string name) =>
        TriggerBuilder.Create().WithIdentity(name, "group").ForJob(_job);

    private static ITrigger At(DateTimeOffset time) => Trigger("at").StartAt(time).Build();

    private static ITrigger Now(string name, string group) =>
        TriggerBuilder.Create().WithIdentity(name, group).ForJob(_job).StartNow().Build();
}
