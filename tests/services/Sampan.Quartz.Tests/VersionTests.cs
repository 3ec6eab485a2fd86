using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quartz;
using Quartz.Impl.Calendar;
using Quartz.Impl.Triggers;
using Quartz.Serialization.SystemTextJson;
using Quartz.Serialization.SystemTextJson.Triggers;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Quartz.Tests;

/// <summary>Purpose: instances with different versions of a program share their jobs.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class VersionTests(SharedStores stores)
{
    private const string OldName = "Acme.Jobs.NightlyReport, Acme.Jobs";

    [Theory]
    [OnStore(StoreKind.Postgres)]
    [OnStore(StoreKind.Sampan)]
    [OnStore(StoreKind.Etcd)]
    public async Task A_renamed_job_runs_and_keeps_its_stored_name(StoreKind kind)
    {
        await using var program = await JobProgram.CreateAsync(kind, stores, Rename);
        program.Probe.Work = (context, _) =>
        {
            context.JobDetail.JobDataMap["runs"] = 1;
            return Task.CompletedTask;
        };
        var job = new JobKey("report");
        await program.Scheduler.AddJob(JobBuilder.Create().OfType(new JobType(OldName)).WithIdentity(job)
            .PersistJobDataAfterExecution().StoreDurably().Build());
        await program.Scheduler.ScheduleJob(
            TriggerBuilder.Create().WithIdentity("once").ForJob(job).StartNow().Build());
        await program.Scheduler.Start();
        await program.Probe.NextAsync("once");
        await Poll.UntilAsync(async () => await program.Scheduler.GetTriggerState(new("once")) == TriggerState.None);

        // Instances with the old version still run the job, too.
        var stored = Assert.Single((await program.Scheduler.QueryJobs(new JobQuery())).Items);
        Assert.Equal(OldName, stored.JobTypeName);
        Assert.Equal(1, Convert.ToInt32((await program.Scheduler.GetJobDetail(job))?.JobDataMap["runs"], null));
    }

    [Theory]
    [InlineData("job", "the type Acme.Jobs.NightlyReport, Acme.Jobs of its job does not exist")]
    [InlineData("trigger", "this version of the program cannot read it: ")]
    [InlineData("calendar", "this version of the program cannot read it: ")]
    public async Task An_instance_leaves_what_it_cannot_read_to_another_version(string part, string reason)
    {
        var address = (await stores.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        await using var next = await JobProgram.CreateAsync(address, $"next-{part}", quartz =>
        {
            Rename(quartz);
            var types = new SystemTextJsonSerializerRegistry().AddCalendarSerializer(new NextCalendarSerializer());
            quartz.Services.AddSingleton(part is "trigger"
                ? types.AddTriggerSerializer<SimpleTriggerImpl>(new NextTriggerSerializer())
                : types);
        });
        await next.Scheduler.AddCalendar("next", part is "calendar" ? new NextCalendar() : new HolidayCalendar());
        var type = part is "job" ? new JobType(OldName) : typeof(ProbeJob);
        var start = next.Scheduler.TimeProvider.GetUtcNow() - TimeSpan.FromHours(2);
        await next.Scheduler.ScheduleJob(
            JobBuilder.Create().OfType(type).WithIdentity("next").Build(),
            TriggerBuilder.Create().WithIdentity("next").StartAt(start).WithCalendarName("next").Build());
        await using var old = await JobProgram.CreateAsync(address, $"next-{part}");
        await old.Scheduler.Start();
        await old.Lines.WhenAsync($"the trigger DEFAULT.next is left to other instances: {reason}");
        await old.Scheduler.ScheduleJob(
            JobBuilder.Create<ProbeJob>().WithIdentity("own").Build(),
            TriggerBuilder.Create().WithIdentity("own").StartNow().Build());
        await old.Probe.NextAsync("own");
        Assert.Equal(TriggerState.Normal, await old.Scheduler.GetTriggerState(new TriggerKey("next")));
        Assert.Contains(
            (await old.Scheduler.QueryTriggers(new TriggerQuery())).Items, header => header.Key.Name is "next");
        var check = old.Services.GetRequiredService<HealthCheckService>();
        var health = (await check.CheckHealthAsync()).Entries["jobs"];
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("leaves 1 triggers", health.Description, StringComparison.Ordinal);
        Assert.Contains($"DEFAULT.next: {reason}", health.Description, StringComparison.Ordinal);

        await next.Scheduler.Start();
        await next.Probe.NextAsync("next");
        await Poll.UntilAsync(async () => (await check.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task An_old_version_starts_although_a_new_one_has_replaced_its_trigger()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        var key = new TriggerKey("report");
        await using (await StartAsync())
        {
            await cluster.PutAsync(
                "/sampan/jobs/replaced/triggers/DEFAULT/report",
                """
                {"status":"waiting","trigger":{"TriggerType":"Next","Key":{"Name":"report","Group":"DEFAULT"},
                "JobKey":{"Name":"report","Group":"DEFAULT"},"Priority":5,
                "NextFireTimeUtc":"2099-01-01T00:00:00+00:00"}}
                """);
            await cluster.PutAsync("/sampan/jobs/replaced/jobs/DEFAULT/broken", "{");
        }

        await using var program = await StartAsync();
        Assert.IsAssignableFrom<ICronTrigger>(await program.Scheduler.GetTrigger(key));
        await program.Scheduler.AddJob(
            JobBuilder.Create<ProbeJob>().WithIdentity("broken").StoreDurably().Build(), AddJobOptions.Replacing);
        Assert.NotNull(await program.Scheduler.GetJobDetail(new JobKey("broken")));

        Task<JobProgram> StartAsync() => JobProgram.CreateAsync(
            cluster.Addresses[0].ToString(),
            "replaced",
            quartz => quartz.ScheduleJob<ProbeJob>(
                trigger => trigger.WithIdentity(key).WithCronSchedule("0 0 2 * * ?"),
                job => job.WithIdentity("report")));
    }

    private static void Rename(IQuartzBuilder quartz) =>
        quartz.UseTypeLoader(types => types.Map(OldName, typeof(ProbeJob)));

    private sealed class NextTriggerSerializer : SimpleTriggerSerializer
    {
        public override string TriggerTypeName => "Next";
    }
}
