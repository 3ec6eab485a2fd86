using Microsoft.Extensions.DependencyInjection;
using Quartz;
using Sampan.JobHistories;
using Sampan.Jobs;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Quartz.Tests;

/// <summary>Tests that an administrator's start of a job happens once, with the data that was meant.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class ManualRunTests(SharedStores stores)
{
    [Theory]
    [InlineData("repeat-once-only", false)]
    [InlineData("repeat-changed", true)]
    public async Task A_failed_run_is_repeated_once_with_its_own_data(string name, bool isReplaced)
    {
        await using var program = await StartAsync(name);
        var connection = program.Services.GetRequiredService<EtcdConnection>();
        program.Probe.Work = (_, _) => throw new IOException("no export", new TimeoutException("no bank"));
        await program.Scheduler.ScheduleJob(JobOf("euro"), TriggerOf("once").UsingJobData("bank", "north").Build());
        var failed = await FindFailureAsync(connection, name);
        Assert.Matches("^System.IO.IOException: no export\\s+---> System.TimeoutException: no bank", failed.Trace);
        await Poll.UntilAsync(async () => await program.Scheduler.GetJobDetail(new JobKey("export")) is null);
        if (isReplaced)
        {
            var later = TriggerOf("once").UsingJobData("bank", "south").StartAt(DateTimeOffset.UnixEpoch.AddYears(200));
            await program.Scheduler.ScheduleJob(JobOf("yen"), later.Build());
        }

        var seen = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        program.Probe.Work = (context, _) => Task.FromResult(
            seen.TrySetResult($"{context.MergedJobDataMap["bank"]} {context.MergedJobDataMap["currency"]}"));
        var runs = new ManualRuns(new(connection, "ann", TimeProvider.System));
        await runs.RepeatAsync(name, failed.Job, failed.Id, default);

        Assert.Equal("north euro", await seen.Task);
        var second = await Assert.ThrowsAsync<JobPersistenceException>(
            () => runs.RepeatAsync(name, failed.Job, failed.Id, default));
        Assert.Contains("already repeated by ann", second.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_alarm_of_a_trigger_outlasts_the_success_of_another_and_ends_with_its_repetition()
    {
        const string Name = "two-triggers";
        await using var program = await StartAsync(Name);
        var connection = program.Services.GetRequiredService<EtcdConnection>();
        await program.Scheduler.AddJob(JobBuilder.Create<ProbeJob>().WithIdentity("export").StoreDurably().Build());
        program.Probe.Work = (_, _) => throw new IOException("no export");
        await program.Scheduler.ScheduleJob(TriggerOf("monthly").Build());
        var failed = await FindFailureAsync(connection, Name);
        program.Probe.Work = (_, _) => Task.CompletedTask;
        program.Probe.Take();

        // With one thread, the second run begins after the listeners of the first one have returned.
        foreach (var trigger in (string[])["daily", "hourly"])
        {
            await program.Scheduler.ScheduleJob(TriggerOf(trigger).Build());
            await program.Probe.NextAsync();
        }

        Assert.EndsWith("(trigger DEFAULT.monthly)", Assert.Single(await ReadCausesAsync()), StringComparison.Ordinal);
        await new ManualRuns(new(connection, "ann", TimeProvider.System))
            .RepeatAsync(Name, failed.Job, failed.Id, default);
        await Poll.UntilAsync(async () => !(await ReadCausesAsync()).Any());

        async Task<IEnumerable<string>> ReadCausesAsync() =>
            (await connection.ReadAsync(EtcdRange.Prefix($"/sampan/alarms/jobs.{Name}/"), default)).All.Keys;
    }

    [Fact]
    public async Task A_start_that_is_sent_again_after_its_run_starts_nothing()
    {
        const string Name = "start-twice";
        await using var program = await StartAsync(Name);
        var connection = program.Services.GetRequiredService<EtcdConnection>();
        await program.Scheduler.AddJob(JobBuilder.Create<ProbeJob>().WithIdentity("export").StoreDurably().Build());
        var job = new ScheduledJob { Scheduler = Name, JobKey = new("export"), Running = [] };
        var runs = new ManualRuns(new(connection, "ann", TimeProvider.System));
        var actionId = ManualRuns.NewActionId();
        await runs.RunAsync(job, [], actionId, default);
        await program.Probe.NextAsync();
        await Poll.UntilAsync(async () => await CountTriggersAsync() == 0);
        await program.Scheduler.Standby();

        Assert.Contains("already started", await runs.RunAsync(job, [], actionId, default), StringComparison.Ordinal);
        Assert.Equal(0, await CountTriggersAsync());

        async Task<int> CountTriggersAsync() =>
            (await connection.ReadAsync(EtcdRange.Prefix($"/sampan/jobs/{Name}/triggers/"), default)).All.Count;
    }

    private static IJobDetail JobOf(string currency) =>
        JobBuilder.Create<ProbeJob>().WithIdentity("export").UsingJobData("currency", currency).Build();

    private static TriggerBuilder<IJob> TriggerOf(string name) =>
        TriggerBuilder.Create().WithIdentity(name).ForJob("export");

    private static async Task<JobRun> FindFailureAsync(EtcdConnection connection, string scheduler)
    {
        var editor = new JobEditor(connection, TimeProvider.System);
        var history = await Poll.UntilAsync(
            () => editor.ReadHistoryAsync(default), all => all.Exists(one => one.Scheduler == scheduler));
        return Assert.Single(history, one => one.Scheduler == scheduler).Run;
    }

    private async Task<JobProgram> StartAsync(string name)
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        var program = await JobProgram.CreateAsync(
            cluster.Addresses[0].ToString(), name, quartz => quartz.UseDefaultThreadPool(1));
        await program.StartAsync();
        return program;
    }
}
