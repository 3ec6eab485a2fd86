using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quartz;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.Quartz.Tests;

/// <summary>Purpose: a program starts and serves while the cluster is down, and its jobs follow.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class StartTests(SharedStores stores)
{
    [Theory]
    [InlineData(null)]
    [InlineData("named")]
    public async Task Without_the_cluster_the_program_starts_and_its_jobs_wait(string? scheduler)
    {
        await using var link = new Link((await stores.GetAsync(ServerKind.Sampan)).Addresses[0]);
        link.Cut();
        await using var program = await JobProgram.CreateAsync(
            link.Address,
            "waits",
            quartz => quartz.ScheduleJob<ProbeJob>(trigger => trigger.WithIdentity("declared").StartNow()),
            requestTimeout: TimeSpan.Zero,
            scheduler: scheduler);
        await program.StartAsync();
        var check = program.Services.GetRequiredService<HealthCheckService>();
        var health = (await check.CheckHealthAsync()).Entries.Single();
        Assert.Equal(scheduler is null ? "jobs" : "jobs:named", health.Key);
        Assert.Equal(HealthStatus.Degraded, health.Value.Status);
        Assert.StartsWith($"No endpoint answered ({link.Address}", health.Value.Description, StringComparison.Ordinal);

        var scheduled = program.Scheduler.ScheduleJob(
            JobBuilder.Create<ProbeJob>().WithIdentity("own").Build(),
            TriggerBuilder.Create().WithIdentity("own").StartNow().Build()).AsTask();
        Assert.False(scheduled.IsCompleted);
        link.Open();
        await scheduled;
        Assert.Equal(["declared", "own"], new[]
        {
            (await program.Probe.NextAsync()).Trigger.Key.Name, (await program.Probe.NextAsync()).Trigger.Key.Name,
        }.Order());
        await Poll.UntilAsync(async () => (await check.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_program_that_waits_for_the_cluster_can_stop()
    {
        await using var link = new Link(new Uri("http://127.0.0.1:1"));
        link.Cut();
        await using var program = await JobProgram.CreateAsync(
            link.Address,
            "stops",
            quartz => quartz.ScheduleJob<ProbeJob>(trigger => trigger.StartNow()),
            requestTimeout: TimeSpan.Zero);
        await program.StartAsync();
        var read = program.Scheduler.Exists(new JobKey("a")).AsTask();
        await program.StopAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
        Assert.DoesNotContain(program.Lines.All, line => line.Contains("has ended", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Jobs_that_are_refused_after_the_start_are_reported()
    {
        await using var link = new Link((await stores.GetAsync(ServerKind.Sampan)).Addresses[0]);
        link.Cut();
        await using var program = await JobProgram.CreateAsync(
            link.Address,
            "refused",
            quartz => quartz.ScheduleJob<ProbeJob>(
                trigger => trigger.WithIdentity("b").StartAfter(new TriggerKey("a")), job => job.WithIdentity("b")),
            requestTimeout: TimeSpan.Zero);
        await program.StartAsync();
        link.Open();
        await program.Lines.WhenAsync("the scheduler has ended, because it cannot store its jobs: ");
        var check = program.Services.GetRequiredService<HealthCheckService>();
        var health = (await check.CheckHealthAsync()).Entries["jobs"];
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.StartsWith("The scheduler has ended: ", health.Description, StringComparison.Ordinal);
    }
}
