using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quartz;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.Quartz.Tests;

/// <summary>Purpose: Quartz's checks know that another instance has run a job.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class SharedHistoryTests(SharedStores stores)
{
    [Fact]
    public async Task An_instance_that_has_not_run_a_job_knows_its_last_success_also_during_an_outage()
    {
        const string Name = "shared history";
        var address = (await stores.GetAsync(ServerKind.Sampan)).Addresses[0];
        await using var link = new Link(address);
        var job = JobBuilder.Create<ProbeJob>().WithIdentity("report").StoreDurably().Build();
        await using var runner = await JobProgram.CreateAsync($"{address}", Name);
        await runner.Scheduler.AddJob(job);
        await runner.StartAsync();
        await runner.Scheduler.TriggerJob(job.Key);
        await using var other = await JobProgram.CreateAsync(link.Address, Name, quartz =>
        {
            quartz.Services.AddQuartzExecutionHistory();
            quartz.AddQuartzHealthChecks(check => check.RequireSuccessWithin(job.Key, TimeSpan.FromTicks(1)));
        });

        var history = await other.Scheduler.GetExecutionHistoryStore();
        Assert.NotNull(history);
        var status = await Poll.UntilAsync(
            async () => await history.GetJobRunStatus(Name, job.Key), found => found is not null);
        Assert.NotNull(status);
        Assert.Equal(runner.Scheduler.SchedulerInstanceId, status.LastSchedulerInstanceId);

        // If the first check knew no success, it would only begin to count the time.
        await other.Scheduler.Start();
        var report = await other.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Contains($"{job.Key}", report.Entries["quartz-scheduler"].Description, StringComparison.Ordinal);

        link.Cut();
        Assert.Equal([status], (await history.QueryJobRunStatuses(new() { SchedulerName = Name })).Items);
        link.Open();
    }
}
