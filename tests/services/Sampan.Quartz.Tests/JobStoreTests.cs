using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Quartz;
using Quartz.Impl.Calendar;
using Quartz.Serialization.SystemTextJson;
using Sampan.JobStorage;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Quartz.Tests;

/// <summary>Purpose: the store reads what is stored, explains errors, and starts no job with a wrong clock.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class JobStoreTests(SharedStores stores)
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Stored_jobs_of_the_first_release_are_read(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        foreach (var (key, value) in StoredExamples.Read())
        {
            await cluster.PutAsync($"/sampan/jobs/old%2Fone/{key}", value);
        }

        await using var program = await JobProgram.CreateAsync(cluster.Addresses[0].ToString(), "old/one");
        var scheduler = program.Scheduler;
        var job = await scheduler.GetJobDetail(new JobKey("daily/sales", "reports"));
        Assert.Equal((typeof(ProbeJob), "all sales"), (job?.JobType.Type, job?.Description));
        Assert.True(job is
        {
            Durable: true,
            ConcurrentExecutionDisallowed: true,
            PersistJobDataAfterExecution: true,
            RequestsRecovery: true,
        });
        Assert.Equal((3, "a@example.org"), (job.JobDataMap["runs"], job.JobDataMap["to"]));

        var morning = (ICronTrigger?)await scheduler.GetTrigger(new TriggerKey("morning", "reports"));
        Assert.Equal(
            ("0 0 6 * * ?", 7, "slow"),
            (morning?.CronExpressionString, morning?.Priority, morning?.ExecutionGroup));
        Assert.Equal(2099, morning?.NextFireTimeUtc?.Year);
        Assert.Equal(TriggerState.Executing, await scheduler.GetTriggerState(new TriggerKey("morning", "reports")));
        var paused = await scheduler.GetTrigger(new TriggerKey("paused", "reports"));
        Assert.Equal(
            (OverlapPolicy.Skip, TimeSpan.FromSeconds(7), "n1"),
            (paused?.OverlapPolicy, paused?.MisfireThreshold, paused?.PreferredNode.Node));
        var pause = await scheduler.GetTriggerPause(new TriggerKey("paused", "reports"));
        Assert.Equal(("ann", "no paper"), (pause?.RequestedBy, pause?.Reason));
        Assert.Equal(
            [new DateOnly(2027, 1, 1)], ((HolidayCalendar?)await scheduler.GetCalendar("holidays"))?.DaysExcluded);
        Assert.Equal(["imports"], (await scheduler.QueryTriggerGroups(new TriggerGroupQuery { Paused = true })).Items
            .Select(group => group.Name));
        Assert.Equal(["reports"], (await scheduler.QueryJobGroups(new JobGroupQuery { Paused = true })).Items
            .Select(group => group.Name));
        Assert.Equal(
            [scheduler.SchedulerInstanceId, "host1"],
            (await scheduler.QueryClusterNodes()).Select(node => node.InstanceId));
        var firing = Assert.Single((await scheduler.QueryFireInstances(new FireInstanceQuery())).Items);
        Assert.Equal(("morning", "host1"), (firing.TriggerKey.Name, firing.SchedulerInstanceId));
    }

    [Theory]
    [InlineData(300)]
    [InlineData(-2_000)]
    public async Task A_program_that_starts_again_does_not_repeat_a_time_that_has_fired(int laterMs)
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        var fired = new DateTimeOffset(2099, 1, 1, 6, 0, 0, TimeSpan.Zero);
        var key = new TriggerKey("tick");
        var name = $"again{laterMs}";
        var path = $"/sampan/jobs/{name}/triggers/DEFAULT/tick";
        await using (var first = await StartAsync(fired))
        {
            Assert.Equal(fired, (await first.Scheduler.GetTrigger(key))?.NextFireTimeUtc);
        }

        var stored = await cluster.CallAsync<RangeRequest, RangeResponse>(
            new RangeRequest { Key = ByteString.CopyFromUtf8(path) });
        await cluster.PutAsync(path, stored.Kvs[0].Value.ToStringUtf8().Replace(
            "\"PreviousFireTimeUtc\":null", $"\"PreviousFireTimeUtc\":\"{fired:O}\"", StringComparison.Ordinal));

        for (var i = 0; i < 2; i++)
        {
            await using var next = await StartAsync(fired.AddMilliseconds(laterMs));
            Assert.Equal(fired.AddSeconds(1), (await next.Scheduler.GetTrigger(key))?.NextFireTimeUtc);
        }

        Task<JobProgram> StartAsync(DateTimeOffset now) => JobProgram.CreateAsync(
            cluster.Addresses[0].ToString(),
            name,
            quartz => quartz.ScheduleJob<ProbeJob>(
                trigger => trigger.WithIdentity(key).StartAt(now).WithCronSchedule("* * * * * ?")));
    }

    [Fact]
    public async Task A_change_of_a_document_that_another_client_has_changed_is_repeated_and_counted()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        using var measurements = new Measurements();
        var (paths, json) = (
            new JobPaths(connection.Root, "conflicts"), new QuartzJson(new SystemTextJsonSerializerRegistry()));
        foreach (var conflicts in new double?[] { null, 1 })
        {
            // It has not read the documents, as if the other client were faster.
            var jobs = new JobDatabase(connection, paths, json);
            await jobs.ChangeAsync(
                transaction =>
                {
                    var pause = new PauseInfo(Reason: null, $"{conflicts}", DateTimeOffset.UnixEpoch);
                    transaction.Put(StoredPause.Create(paths, JobPaths.PausedJobs, "reports", pause, []));
                    return 0;
                },
                isVerified: false,
                default);
            Assert.Equal(conflicts, measurements.Read("sampan.jobs.conflicts"));
        }
    }

    [Fact]
    public async Task Jobs_are_listed_and_started_among_generated_wrong_records()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        await WrongRecords.WriteAsync(
            cluster,
            "/sampan/jobs/generated",
            """jobs/g/* {"type":"Old.Job, Old","description":"d","exclusive":true,"data":{"a":1}}""",
            """
            triggers/g/* {"status":"waiting","trigger":{"TriggerType":"SimpleTrigger","Key":{"Name":"*","Group":"g"},
            "JobKey":{"Name":"*","Group":"g"},"Description":"d","CalendarName":"*","JobDataMap":{},"Priority":5,
            "StartTimeUtc":"2020-01-01T00:00:00+00:00","NextFireTimeUtc":"2020-01-01T00:00:00+00:00","RetryAttempt":0,
            "MisfireThreshold":"00:00:07","RepeatCount":-1,"RepeatIntervalTimeSpan":"01:00:00","TimesTriggered":1}}
            """,
            """calendars/* {"calendar":{"$type":"Quartz.Impl.Calendar.HolidayCalendar, Quartz","ExcludedDates":[]}}""",
            """paused-job-groups/* {"pause":{"time":"2020-01-01T00:00:00+00:00"},"resumed":["a"]}""",
            """nodes/* {"standby":true,"instance":"host1"}""");
        await using var program = await JobProgram.CreateAsync(cluster.Addresses[0].ToString(), "generated");
        await program.Scheduler.ScheduleJob(
            JobBuilder.Create<ProbeJob>().WithIdentity("right").Build(),
            TriggerBuilder.Create().WithIdentity("right").StartAt(DateTimeOffset.UnixEpoch).WithPriority(9).Build());
        Assert.Contains(
            new TriggerKey("right"), await program.Scheduler.GetTriggerKeys(GroupMatcher<TriggerKey>.AnyGroup()));
        await program.Scheduler.Start();
        await program.Probe.NextAsync("right");
        WrongRecords.AssertPlain(string.Concat(program.Lines.All));
        Assert.DoesNotContain(program.Lines.All, line => line.Contains("has failed, and", StringComparison.Ordinal));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_job_without_a_type_waits_and_others_continue(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        await using var program = await JobProgram.CreateAsync(cluster.Addresses[0].ToString(), "removed");
        var start = program.Scheduler.TimeProvider.GetUtcNow() - TimeSpan.FromHours(2);
        foreach (var name in new[] { "removed", "other" })
        {
            await program.Scheduler.ScheduleJob(
                JobBuilder.Create<ProbeJob>().WithIdentity(name).Build(),
                TriggerBuilder.Create().WithIdentity(name).StartAt(start)
                    .WithSchedule(CalendarIntervalScheduleBuilder.Create().WithInterval(1, IntervalUnit.Day)).Build());
        }

        await cluster.PutAsync("/sampan/jobs/removed/jobs/DEFAULT/removed", """{"type":"Old.Job, Old","data":{}}""");
        await cluster.PutAsync("/sampan/jobs/removed/jobs/DEFAULT/broken", "{");
        await program.Lines.WhenAsync("the key /sampan/jobs/removed/jobs/DEFAULT/broken is ignored");
        await program.Scheduler.Start();
        await program.Probe.NextAsync("other");
        await program.Lines.WhenAsync("the trigger DEFAULT.removed is left to other instances: the type Old.Job, Old");
        Assert.Equal(TriggerState.Normal, await program.Scheduler.GetTriggerState(new TriggerKey("removed")));
        await program.Scheduler.AddJob(
            JobBuilder.Create<ProbeJob>().WithIdentity("removed").Build(), AddJobOptions.ReplacingAndStoringNonDurable);
        await program.Probe.NextAsync("removed");
    }

    [Fact]
    public async Task A_trigger_that_throws_an_exception_fails_and_others_continue()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        await using var program = await JobProgram.CreateAsync(
            cluster.Addresses[0].ToString(),
            "throws",
            quartz => quartz.Services.AddSingleton(
                new SystemTextJsonSerializerRegistry().AddCalendarSerializer(new NextCalendarSerializer())));
        await program.Scheduler.AddCalendar("bad", new NextCalendar());
        await program.Scheduler.ScheduleJob(Job("other"), Now("other"));
        await program.Scheduler.ScheduleJob(TriggerBuilder.Create().WithIdentity("bad").ForJob("other").StartNow()
            .WithSimpleSchedule(often => often.WithInterval(TimeSpan.FromDays(1)).RepeatForever())
            .WithCalendarName("bad").Build());
        await program.Scheduler.AddCalendar(
            "bad", new NextCalendar { Description = "no such day" }, new AddCalendarOptions { Replace = true });
        await program.Scheduler.Start();
        await program.Probe.NextAsync("other");
        await program.Lines.WhenAsync("the trigger DEFAULT.bad has the state Error now: no such day");
        Assert.Equal(TriggerState.Error, await program.Scheduler.GetTriggerState(new TriggerKey("bad")));
        Assert.True(await program.Scheduler.ResetTriggerFromErrorState(new TriggerKey("bad")));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task With_a_wrong_clock_no_job_starts(ServerKind kind)
    {
        var time = new ShiftedTime { Shift = TimeSpan.FromSeconds(30) };
        var address = (await stores.GetAsync(kind)).Addresses[0].ToString();
        await using var program = await JobProgram.CreateAsync(
            address, "clock", quartz => quartz.UseTimeProvider(time));
        await program.Scheduler.Start();
        await program.Scheduler.ScheduleJob(Job("a"), Now("a"));
        await program.Lines.WhenAsync("no job starts here: the clock differs by ");
        var check = program.Services.GetRequiredService<HealthCheckService>();
        var result = (await check.CheckHealthAsync()).Entries["jobs"];
        Assert.Equal(HealthStatus.Degraded, result.Status);
        Assert.Matches(
            "^The clock differs by (29|30|31) s from those of the stores; with more than 5 s no job starts.",
            result.Description);
        Assert.Equal(0, program.Probe.Waiting);

        time.Shift = TimeSpan.Zero;
        await program.Scheduler.ScheduleJob(Job("b"), Now("b"));
        Assert.Equal(["a", "b"], new[]
        {
            (await program.Probe.NextAsync()).Trigger.Key.Name, (await program.Probe.NextAsync()).Trigger.Key.Name,
        }.Order());
        Assert.Equal(HealthStatus.Healthy, (await check.CheckHealthAsync()).Status);
    }

    [Theory]
    [InlineData(-1, 60_000, "TakeOverDelay is \"-00:00:00.0010000\"; it must be from 00:00:00 to 00:01:00.")]
    [InlineData(60_001, 90_000, "TakeOverDelay is \"00:01:00.0010000\"; it must be from 00:00:00 to 00:01:00.")]
    [InlineData(500, 999, "MisfireThreshold is \"00:00:00.9990000\"; it must be from 00:00:01 to 1.00:00:00.")]
    [InlineData(
        2_000, 2_000, "MisfireThreshold is \"00:00:02\"; it must be longer than TakeOverDelay, which is 00:00:02.")]
    public void Wrong_settings_are_named(int takeOverMs, int misfireMs, string message)
    {
        var error = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddQuartz(
            quartz => quartz.UseSampanStore(options =>
            {
                options.TakeOverDelay = TimeSpan.FromMilliseconds(takeOverMs);
                options.MisfireThreshold = TimeSpan.FromMilliseconds(misfireMs);
            })));
        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_connection_is_explained()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddQuartz(quartz => quartz.UseSampanStore()).AddQuartzHostedService();
        using var host = builder.Build();
        var error = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());
        Assert.Contains("call AddEtcdClient", $"{error}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Jobs_of_other_stores_have_no_token_and_chains_are_refused()
    {
        await using var memory = await JobProgram.CreateAsync(StoreKind.Memory, stores);
        await memory.Scheduler.Start();
        await memory.Scheduler.ScheduleJob(Job("a"), Now("a"));
        var context = await memory.Probe.NextAsync("a");
        var error = Assert.Throws<ArgumentException>(() => context.GetFencingToken());
        Assert.Contains("UseSampanStore", error.Message, StringComparison.Ordinal);

        await using var program = await JobProgram.CreateAsync(StoreKind.Sampan, stores);
        await program.Scheduler.ScheduleJob(Job("a"), Now("a"));
        var refused = await Assert.ThrowsAnyAsync<SchedulerException>(async () => await program.Scheduler.ScheduleJob(
            Job("b"), TriggerBuilder.Create().WithIdentity("b").StartAfter(new TriggerKey("a")).Build()));
        Assert.Contains("DEFAULT.b starts after another", refused.Message, StringComparison.Ordinal);
    }

    private static IJobDetail Job(string name) => JobBuilder.Create<ProbeJob>().WithIdentity(name).Build();

    private static ITrigger Now(string name) => TriggerBuilder.Create().WithIdentity(name).StartNow().Build();
}
