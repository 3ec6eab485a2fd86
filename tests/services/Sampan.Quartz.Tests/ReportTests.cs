using Quartz;
using Quartz.Impl.Calendar;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.Quartz.Tests;

/// <summary>Purpose: what users have reported about other clustered stores works with this one.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class ReportTests(SharedStores stores)
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Instances_that_start_together_store_the_same_jobs(ServerKind kind)
    {
        var address = (await stores.GetAsync(kind)).Addresses[0].ToString();
        var programs = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => JobProgram.CreateAsync(
            address,
            "together",
            quartz =>
            {
                quartz.AddCalendar("all", new HolidayCalendar(), AddCalendarOptions.Replacing);
                quartz.AddJob<ProbeJob>(job => job.WithIdentity("durable").StoreDurably());
                quartz.AddTrigger(
                    trigger => trigger.ForJob("durable").WithIdentity("a").WithCronSchedule("0 0 2 * * ?"));
                quartz.ScheduleJob<ProbeJob>(
                    trigger => trigger.WithIdentity("b").WithCronSchedule("0 0 2 * * ?"), job => job.WithIdentity("b"));
            })));
        foreach (var program in programs)
        {
            await Poll.UntilAsync(async () =>
                (await program.Scheduler.QueryTriggers(new TriggerQuery())).Items.Count >= 2);

            await program.DisposeAsync();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_job_with_data_that_cannot_be_stored_runs_again(bool isExclusive)
    {
        await using var program = await JobProgram.CreateAsync(StoreKind.Sampan, stores, test: $"bad{isExclusive}");
        program.Probe.Work = (context, _) =>
        {
            context.JobDetail.JobDataMap["stream"] = new MemoryStream();
            context.JobDetail.JobDataMap["type"] = typeof(string);
            return Task.CompletedTask;
        };
        await program.Scheduler.ScheduleJob(
            JobBuilder.Create<ProbeJob>().DisallowConcurrentExecution(isExclusive).PersistJobDataAfterExecution()
                .Build(),
            TriggerBuilder.Create().WithIdentity("t").StartNow().WithSimpleSchedule(
                often => often.WithInterval(TimeSpan.FromMilliseconds(20)).RepeatForever()).Build());
        await program.Scheduler.Start();
        for (var i = 0; i < 5; i++)
        {
            await program.Probe.NextAsync("t");
        }
    }

    [Fact]
    public async Task Data_that_cannot_be_stored_is_refused_by_name()
    {
        await using var program = await JobProgram.CreateAsync(StoreKind.Sampan, stores);
        var job = JobBuilder.Create<ProbeJob>().WithIdentity("report")
            .UsingJobData(new JobDataMap { ["probe"] = program.Probe }).Build();
        var error = await Assert.ThrowsAnyAsync<SchedulerException>(async () => await program.Scheduler.ScheduleJob(
            job, TriggerBuilder.Create().StartNow().Build()));
        Assert.Contains("DEFAULT.report cannot be stored", error.Message, StringComparison.Ordinal);
        Assert.Contains("probe", error.Message, StringComparison.Ordinal);
        Assert.False(await program.Scheduler.Exists(job.Key));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_declared_job_is_recovered_by_the_restarted_program(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        await using var link = new Link(cluster.Addresses[0]);
        await using var killed = await StartAsync(link.Address);
        killed.Probe.Work = (_, cancellation) => Probe.UntilInterruptedAsync(cancellation);
        await killed.Scheduler.Start();
        await killed.Scheduler.TriggerJob(new JobKey("job"));
        await killed.Probe.NextAsync();
        link.Cut();
        await using var next = await StartAsync(cluster.Addresses[0].ToString());
        await next.Scheduler.Start();
        using var observer = cluster.Connect();
        var nodes = await observer.ReadAsync(EtcdRange.Prefix("/sampan/jobs/restarted/nodes/"), default);
        var node = nodes.All.Values.Single(
            node => node.Text.Contains($"\"{killed.Scheduler.SchedulerInstanceId}\"", StringComparison.Ordinal));
        await cluster.CallAsync<LeaseRevokeRequest, LeaseRevokeResponse>(new() { ID = node.Lease });
        Assert.True((await next.Probe.NextAsync()).Recovering);

        static Task<JobProgram> StartAsync(string address) => JobProgram.CreateAsync(
            address,
            "restarted",
            quartz => quartz.ScheduleJob<ExclusiveJob>(
                trigger => trigger.WithIdentity("t").WithCronSchedule("0 0 2 1 1 ?"),
                job => job.WithIdentity("job").RequestRecovery()),
            requestTimeout: TimeSpan.Zero);
    }

    [Fact]
    public async Task Many_late_triggers_all_fire()
    {
        await using var program = await JobProgram.CreateAsync(StoreKind.Sampan, stores);
        var job = JobBuilder.Create<ExclusiveJob>().WithIdentity("job").StoreDurably().Build();
        var start = program.Scheduler.TimeProvider.GetUtcNow() - TimeSpan.FromHours(2);
        await program.Scheduler.ScheduleJobs(new Dictionary<IJobDetail, IReadOnlyCollection<ITrigger>>
        {
            [job] = [.. Enumerable.Range(0, 120).Select(i => TriggerBuilder.Create().WithIdentity($"t{i}").ForJob(job)
                .StartAt(start).Build())],
        });
        await program.Scheduler.Start();
        var names = new HashSet<string>();
        while (names.Count < 120)
        {
            Assert.True(names.Add((await program.Probe.NextAsync()).Trigger.Key.Name));
        }
    }

    [Theory]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    public async Task A_job_moves_its_own_trigger_and_another_kind_replaces_it(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores);
        var key = new TriggerKey("own");
        var job = JobBuilder.Create<ExclusiveJob>().WithIdentity("job").StoreDurably().Build();
        var yearly = TriggerBuilder.Create().WithIdentity(key).ForJob(job).WithCronSchedule("0 0 2 1 1 ?").Build();
        program.Probe.Work = async (context, cancellation) =>
        {
            context.JobDetail.JobDataMap["runs"] = 1;
            await program.Scheduler.RescheduleJob(key, yearly, cancellation);
        };
        await program.Scheduler.Start();
        await program.Scheduler.ScheduleJob(job, TriggerBuilder.Create().WithIdentity(key).StartNow().Build());
        await program.Probe.NextAsync("own");
        await Poll.UntilAsync(async () => await program.Scheduler.GetTriggerState(key) == TriggerState.Normal);

        Assert.IsAssignableFrom<ICronTrigger>(await program.Scheduler.GetTrigger(key));
        Assert.Equal(1, Convert.ToInt32((await program.Scheduler.GetJobDetail(job.Key))?.JobDataMap["runs"], null));
        await program.Scheduler.PauseAll();
        Assert.True(await program.Scheduler.DeleteJob(job.Key));
        await program.Scheduler.ResumeAll();
        program.Probe.Work = (_, _) => Task.CompletedTask;
        await program.Scheduler.ScheduleJob(
            JobBuilder.Create<ProbeJob>().Build(), TriggerBuilder.Create().WithIdentity("next").StartNow().Build());
        await program.Probe.NextAsync("next");
    }
}
