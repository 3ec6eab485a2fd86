using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Quartz;
using Sampan.Jobs;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Quartz.Tests;

/// <summary>A run either ends, or is reported as failed.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class LostRunTests(SharedStores stores)
{
    private static readonly JobKey _job = new("invoices");

    [Theory]
    [InlineData(null, null, true)]
    [InlineData("named", null, true)]
    [InlineData(null, false, false)]
    [InlineData("named", false, false)]
    public void A_stop_waits_for_jobs_unless_the_application_says_otherwise(string? name, bool? stated, bool expected)
    {
        var services = new ServiceCollection().AddQuartzHostedService(
            options => options.WaitForJobsToComplete = stated ?? options.WaitForJobsToComplete);
        _ = name is null
            ? services.AddQuartz(quartz => quartz.UseSampanStore())
            : services.AddQuartz(name, quartz => quartz.UseSampanStore());

        using var provider = services.BuildServiceProvider();

        var options = provider.GetRequiredService<IOptionsMonitor<QuartzHostedServiceOptions>>();
        Assert.Equal(expected, options.Get(name).WaitForJobsToComplete);
        Assert.False(options.Get("with another store").WaitForJobsToComplete);
    }

    [Theory]
    [InlineData("crashed")]
    [InlineData("disconnected")]
    public async Task A_lost_run_counts_as_failed_until_the_job_succeeds(string name)
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        await using var program = await JobProgram.CreateAsync(
            cluster.Addresses[0].ToString(), name, quartz => quartz.UseDefaultThreadPool(1));
        var connection = program.Services.GetRequiredService<EtcdConnection>();
        using var measurements = new Measurements();
        await program.Scheduler.AddJob(JobBuilder.Create<ProbeJob>().WithIdentity(_job).StoreDurably().Build());
        await program.Scheduler.Start();

        await (name is "crashed" ? cluster.PutAsync(FiringKey(name), Firing) : DisconnectAsync(program, name));

        var editor = new JobEditor(connection, TimeProvider.System);
        await Poll.UntilAsync(async () => (await editor.ReadHistoryAsync(default))
            .Exists(one => one.Scheduler == name && one.Run is { Outcome: "lost", Error: not null }));
        await Poll.UntilAsync(() => measurements.Read("sampan.jobs.failures", "lost") >= 1);
        var item = Assert.Single((await ReadAlarmAsync()).All.Values);
        Assert.Matches("^The job DEFAULT.invoices .*was not completed, because ", item.Text);

        program.Probe.Work = (_, _) => Task.CompletedTask;
        await program.Scheduler.TriggerJob(_job);
        await Poll.UntilAsync(async () => (await ReadAlarmAsync()).All.Count == 0);

        Task<EtcdKeys> ReadAlarmAsync() =>
            connection.ReadAsync(EtcdRange.Prefix($"/sampan/alarms/jobs.{name}/"), default);
    }

    internal static string Firing => """
        {"trigger":{"name":"monthly","group":"DEFAULT"},"instance":"host1","session":"7f","number":1,
        "fired":"2026-01-01T06:00:00+00:00"}
        """;

    private static string FiringKey(string scheduler) => $"/sampan/jobs/{scheduler}/firings/DEFAULT/invoices/7f-1";

    // The canceled run ends while the record of its node still exists, so no node has recovered it yet.
    private static async Task DisconnectAsync(JobProgram program, string scheduler)
    {
        program.Probe.Work = (context, cancellation) =>
            context.JobDetail.Key.Equals(_job) ? Probe.UntilInterruptedAsync(cancellation) : Task.CompletedTask;
        await program.Scheduler.TriggerJob(_job);
        await program.Probe.NextAsync();
        var connection = program.Services.GetRequiredService<EtcdConnection>();
        var nodes = await connection.ReadAsync(EtcdRange.Prefix($"/sampan/jobs/{scheduler}/nodes/"), default);
        var node = Assert.Single(nodes.All.Values);
        await connection.WriteAsync(new EtcdTransaction().Put(node.Key, node.Text), default);
        (await program.Services.GetRequiredService<EtcdSharedSession>().GetAsync(default)).Lose("test");
        await program.Scheduler.ScheduleJob(
            JobBuilder.Create<ProbeJob>().Build(), TriggerBuilder.Create().StartNow().Build());
        await program.Probe.NextAsync();
        await connection.WriteAsync(new EtcdTransaction().Delete(EtcdRange.Key(node.Key)), default);
    }
}
