using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quartz;
using Sampan.Jobs;
using Sampan.TestClusters;

namespace Sampan.Quartz.Tests;

/// <summary>A schedule that differs from what the application intends is refused or reported.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class DeclarationTests(SharedStores stores)
{
    private static readonly DateTimeOffset _later = new(2099, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_renamed_trigger_is_reported_when_the_last_old_instance_has_stopped(bool keepsStored)
    {
        var name = $"renamed-{keepsStored}";
        await using var old = await StartAsync("daily");

        // A job starts only after the instance has joined, which marks its triggers.
        await old.Scheduler.TriggerJob(new JobKey("report"));
        await old.Probe.NextAsync();
        await old.Scheduler.ScheduleJob(TriggerBuilder.Create().ForJob("report").StartAt(_later).Build());
        await old.Scheduler.PauseAll();
        await old.Scheduler.ResumeAll();
        await using var next = await StartAsync("nightly");
        var editor = new JobEditor(next.Services.GetRequiredService<EtcdConnection>(), TimeProvider.System);
        Assert.Empty(await UndeclaredAsync());

        await old.Scheduler.Shutdown(waitForJobsToComplete: true);
        await old.Services.GetRequiredService<EtcdSharedSession>().DisposeAsync();
        await next.Lines.WhenAsync("the trigger DEFAULT.daily is paused: no running instance declares it");
        Assert.Equal("paused", Assert.Single(await UndeclaredAsync()).State);
        Assert.Equal(HealthStatus.Healthy, await HealthOfAsync(next));
        Assert.True(await editor.DeleteAsync(Assert.Single(await UndeclaredAsync()), default));
        Assert.Empty(await UndeclaredAsync());

        async Task<IEnumerable<ScheduledJob>> UndeclaredAsync() => (await editor.ReadAsync(default))
            .Where(job => job.IsUndeclared && name.Equals(job.Scheduler, StringComparison.Ordinal));

        async Task<JobProgram> StartAsync(string trigger)
        {
            var program = await JobProgram.CreateAsync(StoreKind.Sampan, stores, quartz =>
            {
                quartz.Services.Configure<QuartzOptions>(options => options.Scheduling.IgnoreDuplicates = keepsStored);
                quartz.AddJob<ProbeJob>(job => job.WithIdentity("report"));
                quartz.AddTrigger(one => one.WithIdentity("kept").ForJob("report").StartAt(_later));
                quartz.AddTrigger(one => one.WithIdentity(trigger).ForJob("report").StartAt(_later));
            }, name);
            await program.Scheduler.Start();
            return program;
        }
    }

    [Theory]
    [InlineData("declared again")]
    [InlineData("scheduled by code")]
    [InlineData("resumed")]
    public async Task A_trigger_that_no_instance_declares_does_not_fire_until_it_is(string how)
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        var (name, due) = ($"undeclared {how}", TimeProvider.System.GetUtcNow());
        var path = $"/sampan/jobs/{name}/triggers/DEFAULT/daily";
        await (await CreateAsync("daily", due.AddSeconds(-5))).DisposeAsync();
        using var observer = cluster.Connect();
        var stored = (await observer.ReadAsync(EtcdRange.Key(path), default)).Find(path)!.Text;
        await cluster.PutAsync(path, $$"""{{stored[..^1]}},"declared":true}""");

        // The only thread starts the earlier trigger first, if that one fires at all.
        await using var next = await CreateAsync("nightly", due);
        await next.Scheduler.Start();
        await next.Probe.NextAsync("nightly");

        var editor = new JobEditor(observer, TimeProvider.System);
        var held = Assert.Single(await editor.ReadAsync(default), job => job.IsUndeclared && job.Scheduler == name);
        await using var back = how is "declared again" ? await CreateAsync("daily", due.AddSeconds(-5)) : null;
        if (back is not null)
        {
            await back.Scheduler.Start();
        }
        else if (how is "resumed")
        {
            Assert.True(await editor.ResumeAsync(held, default));
        }
        else
        {
            await next.Scheduler.RescheduleJob(
                new TriggerKey("daily"), TriggerBuilder.Create().WithIdentity("daily").ForJob("report").Build());
        }

        var probe = back?.Probe ?? next.Probe;
        await Task.WhenAny(next.Probe.WaitAsync(), probe.WaitAsync());
        Assert.Equal("daily", Assert.Single(next.Probe.Take().Concat(probe.Take())).Trigger.Key.Name);

        Task<JobProgram> CreateAsync(string trigger, DateTimeOffset start) => JobProgram.CreateAsync(
            cluster.Addresses[0].ToString(),
            name,
            quartz => quartz.UseDefaultThreadPool(1).AddJob<ProbeJob>(job => job.WithIdentity("report"))
                .AddTrigger(one => one.WithIdentity(trigger).ForJob("report").StartAt(start).WithSimpleSchedule(
                    once => once.WithMisfireInstruction(SimpleTriggerMisfireInstruction.IgnoreMisfires))));
    }

    [Fact]
    public async Task A_start_keeps_a_missed_run_and_takes_the_new_schedule()
    {
        var address = (await stores.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        var (key, missed) = (new TriggerKey("close"), _later.AddYears(-90));
        await (await CreateAsync(trigger => trigger.StartAt(missed))).DisposeAsync();

        await using var next = await CreateAsync(trigger => trigger.WithCronSchedule("0 0 0 1 6 ? 2099"));

        var stored = Assert.IsAssignableFrom<ICronTrigger>(await next.Scheduler.GetTrigger(key));
        Assert.Equal(missed.Year, stored.NextFireTimeUtc?.Year);
        await next.Scheduler.Start();
        Assert.Equal(_later.Year, (await next.Probe.NextAsync()).NextFireTimeUtc?.Year);

        Task<JobProgram> CreateAsync(Action<ITriggerConfigurator<ProbeJob>> schedule) => JobProgram.CreateAsync(
            address,
            "missed",
            quartz => quartz.ScheduleJob<ProbeJob>(trigger => schedule(trigger.WithIdentity(key))));
    }

    [Theory]
    [InlineData("once")]
    [InlineData("daily")]
    [InlineData("daily from a fixed time")]
    public async Task A_start_repeats_no_run(string kind)
    {
        var address = (await stores.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        var (key, start) = (new TriggerKey("pay"), TimeProvider.System.GetUtcNow().AddSeconds(-1));
        DateTimeOffset? due;
        await using (var first = await CreateAsync())
        {
            await first.Scheduler.Start();
            due = (await first.Probe.NextAsync()).NextFireTimeUtc;
            await first.Scheduler.Shutdown(waitForJobsToComplete: true);
        }

        await using var next = await CreateAsync();

        Assert.Equal(due, Assert.IsAssignableFrom<ITrigger>(await next.Scheduler.GetTrigger(key)).NextFireTimeUtc);

        Task<JobProgram> CreateAsync() => JobProgram.CreateAsync(
            address,
            $"repeats-{kind}",
            quartz => quartz.ScheduleJob<ProbeJob>(trigger =>
            {
                trigger.WithIdentity(key);
                _ = kind is "daily" ? trigger : trigger.StartAt(start);
                _ = kind is "once" ? trigger : trigger.WithSimpleSchedule(
                    every => every.WithInterval(TimeSpan.FromDays(1)).RepeatForever());
            }));
    }

    [Fact]
    public async Task A_start_keeps_persistent_data()
    {
        var address = (await stores.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        await (await CreateAsync("7")).DisposeAsync();

        await using var next = await CreateAsync("0");

        Assert.Equal("7", (await next.Scheduler.GetJobDetail(new JobKey("export")))?.JobDataMap["cursor"]);

        Task<JobProgram> CreateAsync(string cursor) => JobProgram.CreateAsync(
            address,
            "data",
            quartz => quartz.ScheduleJob<ProbeJob>(
                trigger => trigger.WithIdentity("export").StartAt(_later),
                job => job.WithIdentity("export").PersistJobDataAfterExecution().UsingJobData("cursor", cursor)));
    }

    [Fact]
    public async Task A_large_set_with_a_wrong_job_stores_nothing_and_a_later_failure_says_what_is_stored()
    {
        await using var program = await JobProgram.CreateAsync(StoreKind.Sampan, stores);
        await FailAsync(new JobDataMap { ["type"] = typeof(int) });
        Assert.Empty((await program.Scheduler.QueryJobs(new JobQuery())).Items);

        var partial = await FailAsync(new JobDataMap { ["text"] = new string('x', 1_700_000) });
        Assert.Contains("first 100 of 150", partial.Message, StringComparison.Ordinal);

        Task<JobPersistenceException> FailAsync(JobDataMap last) => Assert.ThrowsAsync<JobPersistenceException>(
            async () => await program.Scheduler.ScheduleJobs(Enumerable.Range(1, 150).ToDictionary(
                number => JobBuilder.Create<ProbeJob>().StoreDurably().UsingJobData(number < 150 ? [] : last).Build(),
                IReadOnlyCollection<ITrigger> (_) => [])));
    }

    private static async Task<HealthStatus> HealthOfAsync(JobProgram program) =>
        (await program.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["jobs"].Status;
}
