using Microsoft.Extensions.DependencyInjection;
using Quartz;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Quartz.Tests;

/// <summary>Tests the alarm of a job that fails.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class JobAlarmTests(SharedStores stores)
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_failed_job_is_an_alarm_until_its_next_success(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        await using var program = await JobProgram.CreateAsync(
            cluster.Addresses[0].ToString(), "nightly reports", options: store => store.RaiseAlarms = true);
        program.Probe.Work = (_, _) => throw new InvalidOperationException("no paper");
        var job = JobBuilder.Create<ProbeJob>().WithIdentity("report").StoreDurably().Build();
        await program.Scheduler.AddJob(job);
        await program.StartAsync();
        await program.Scheduler.TriggerJob(job.Key);
        var alarms = new ClusterAlarms(program.Services.GetRequiredService<EtcdConnection>());
        var alarm = await Poll.UntilAsync(FindAsync, found => found is not null);
        Assert.NotNull(alarm);
        Assert.Equal("DEFAULT.report", alarm.Items[0].Name);
        Assert.Contains("DEFAULT.report has failed", alarm.Items[0].Text, StringComparison.Ordinal);
        Assert.EndsWith(": no paper", alarm.Items[0].Text, StringComparison.Ordinal);

        program.Probe.Work = (_, _) => Task.CompletedTask;
        await program.Scheduler.TriggerJob(job.Key);
        await Poll.UntilAsync(async () => await FindAsync() is null);

        async Task<Alarm?> FindAsync() => (await alarms.ReadAsync()).SingleOrDefault(
            one => one.Name.Equals("jobs.nightly-reports", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_call_of_a_job_with_an_input_is_a_cause_of_its_own()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        await using var program = await JobProgram.CreateAsync(cluster.Addresses[0].ToString(), "payments");
        await program.StartAsync();
        await program.Scheduler.ScheduleJob<Payment, int>(30, TimeSpan.Zero, new() { Name = "order-17" });
        await using var alarm = new KeyRangeCache(
            program.Services.GetRequiredService<EtcdConnection>(), EtcdRange.Prefix("/sampan/alarms/jobs.payments/"));
        EtcdKeys causes;
        do
        {
            causes = (await alarm.ReadNextAsync(default)).Keys;
        }
        while (causes.All.Count == 0);

        Assert.EndsWith("order-17", Assert.Single(causes.All.Keys), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("failed")]
    [InlineData("lost")]
    public async Task Only_a_success_with_the_same_data_ends_the_alarm(string name)
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        await using var program = await JobProgram.CreateAsync(
            cluster.Addresses[0].ToString(), name, quartz => quartz.UseDefaultThreadPool(1));
        var connection = program.Services.GetRequiredService<EtcdConnection>();
        var job = JobBuilder.Create<ProbeJob>().WithIdentity("bill").StoreDurably().Build();
        await program.Scheduler.AddJob(job);
        await program.StartAsync();
        if (name is "lost")
        {
            await program.Scheduler.ScheduleJob(TriggerBuilder.Create().WithIdentity("monthly").ForJob(job)
                .UsingJobData(DataOf("ann")).StartAt(TimeProvider.System.GetUtcNow().AddDays(1)).Build());
            await cluster.PutAsync($"/sampan/jobs/{name}/firings/DEFAULT/bill/7f-1", LostRunTests.Firing);
        }
        else
        {
            program.Probe.Work = (_, _) => throw new InvalidOperationException("no paper");
            await program.Scheduler.TriggerJob(job.Key, DataOf("ann"));
        }

        await Poll.UntilAsync(async () => await CountAsync() == 1);
        program.Probe.Work = (_, _) => Task.CompletedTask;
        program.Probe.Take();

        // With one thread, the second run begins after the listeners of the first one have returned.
        for (var run = 0; run < 2; run++)
        {
            await program.Scheduler.TriggerJob(job.Key, DataOf("bob"));
            await program.Probe.NextAsync();
        }

        Assert.Equal(1, await CountAsync());
        await program.Scheduler.TriggerJob(job.Key, DataOf("ann"));
        await Poll.UntilAsync(async () => await CountAsync() == 0);

        static JobDataMap DataOf(string customer) => new() { ["customer"] = customer, ["month"] = 7 };

        async Task<int> CountAsync() =>
            (await connection.ReadAsync(EtcdRange.Prefix($"/sampan/alarms/jobs.{name}/"), default)).All.Count;
    }

    private sealed class Payment : IJob<int>
    {
        public ValueTask Execute(
            IJobExecutionContext context, int input, CancellationToken cancellationToken = default) =>
            throw new InvalidOperationException("no money");
    }
}
