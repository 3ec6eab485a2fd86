using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quartz;
using Sampan.Quartz.Tests;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Services.Tests;

/// <summary>Purpose: the role of a service raises and ends alarms, but reads none of other services.</summary>
[Trait("Level", "Slow")]
public sealed class AlarmRightsTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-alarm-rights-").FullName;
    private TestStore? _store;

    private string Address => $"{_store?.Http.BaseAddress}";

    public async Task InitializeAsync()
    {
        var users = Directory.CreateDirectory(Path.Combine(_folder, "users")).FullName;
        (string Name, string Text)[] files =
        [
            ("root", "pw"), ("payroll", "pw"), ("newsletter", "pw"), ("payroll.grant", ""), ("newsletter.grant", ""),
        ];
        Array.ForEach(files, file => File.WriteAllText(Path.Combine(users, file.Name), file.Text));
        _store = await new TestStore(TestStore.OptionsOf(1, _folder, ("users-dir", users))[0]).StartAsync();
        await _store.Lines.WhenAsync("enabled authentication");
    }

    public async Task DisposeAsync()
    {
        if (_store is not null)
        {
            await _store.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_service_raises_and_ends_an_alarm_that_another_service_cannot_read()
    {
        using var payroll = Connect("payroll");
        var alarms = new ClusterAlarms(payroll);

        await alarms.RaiseAsync("backup", "first", "nas1");
        await alarms.RaiseAsync("backup", "DE0042-ann", "nas1");
        await alarms.RaiseAsync("backup", "full", "nas2");
        await alarms.RaiseAsync("backup", "full", "nas3");

        await RequireHiddenAsync("backup");
        Assert.Equal("DE0042-ann", (await ReadAsync("root", "backup")).Find("/sampan/alarms/backup/nas1")?.Text);
        Assert.True(await alarms.EndAsync("backup", "nas1"));
        Assert.False(await alarms.EndAsync("backup", "nas1"));
        Assert.Equal(2, await new ClusterAlarms(payroll).EndAllAsync("backup"));
        Assert.Empty((await ReadAsync("root", "backup")).All);
    }

    [Fact]
    public async Task The_default_and_a_claimed_scheduler_raise_and_end_their_alarms()
    {
        var probe = new Probe { Work = (_, _) => throw new InvalidOperationException("no account DE0042-ann") };
        await using var payroll = await StartAsync(services => services
            .AddSingleton(probe).AddQuartzHostedService().AddQuartz(AddJob).AddQuartz("reports", AddJob));
        IJobExecutionContext[] runs = [await probe.NextAsync(), await probe.NextAsync()];

        foreach (var alarm in runs.Select(run => $"jobs.{run.Scheduler.SchedulerName}"))
        {
            await Poll.UntilAsync(() => ReadAsync("root", alarm), items => items.All.Count > 0);
            await RequireHiddenAsync(alarm);
        }

        probe.Work = (_, _) => Task.CompletedTask;
        foreach (var run in runs)
        {
            await run.Scheduler.TriggerJob(run.JobDetail.Key);
            var alarm = $"jobs.{run.Scheduler.SchedulerName}";
            await Poll.UntilAsync(() => ReadAsync("root", alarm), items => items.All.Count == 0);
        }

        static void AddJob(IQuartzBuilder quartz) => quartz.UseSampanStore()
            .ScheduleJob<ProbeJob>(trigger => trigger.WithIdentity("report").StartNow(), job => job.StoreDurably());
    }

    [Fact]
    public async Task A_leader_service_that_does_not_stop_raises_its_alarm()
    {
        var work = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var first = await StartAsync(AddLeader);
        await first.Lines.WhenAsync("this instance has the lock invoices:0");
        await first.Lines.WhenAsync("this instance has the lock invoices:1");

        await using var second = await StartAsync(AddLeader);

        await Poll.UntilAsync(() => ReadAsync("root", "leaders.invoices"), items => items.All.Count > 0);
        work.SetResult();
        await Poll.UntilAsync(() => ReadAsync("root", "leaders.invoices"), items => items.All.Count == 0);

        void AddLeader(IServiceCollection services) => services.AddSingleton(work)
            .AddSampanLocks(locks => locks.HandOverTime = TimeSpan.Zero).AddLeaderService<Stuck>("invoices", shards: 2);
    }

    private EtcdConnection Connect(string user) => new(
        new() { Endpoints = [Address], UserName = user, Password = "pw", RequestTimeout = TimeSpan.FromMinutes(2) });

    private async Task<EtcdKeys> ReadAsync(string user, string alarm)
    {
        using var cluster = Connect(user);
        return await cluster.ReadAsync(EtcdRange.Prefix($"/sampan/alarms/{alarm}/"), default);
    }

    private async Task RequireHiddenAsync(string alarm)
    {
        var denial = await Assert.ThrowsAsync<EtcdException>(() => ReadAsync("newsletter", alarm));
        Assert.Equal(StatusCode.PermissionDenied, denial.Code);
    }

    private Task<ServiceProgram> StartAsync(Action<IServiceCollection> add) => ServiceProgram.StartAsync(
        Address,
        "payroll",
        (null, builder => add(builder.Services)),
        answer: null,
        ["--SampanServices:UserName=payroll", "--SampanServices:Password=pw", "--SampanServices:StartTimeout=2m"]);

    private sealed class Stuck(TaskCompletionSource work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work.Task;
    }
}
