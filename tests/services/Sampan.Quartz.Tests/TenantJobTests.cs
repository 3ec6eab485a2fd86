using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Quartz;
using Sampan.Tenants;
using Sampan.TestClusters;

namespace Sampan.Quartz.Tests;

/// <summary>A job belongs to the tenant that has scheduled it.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class TenantJobTests(SharedStores stores)
{
    private static readonly JobKey _job = new("report");
    private static readonly TriggerKey _trigger = new("daily");
    private static readonly DateTimeOffset _later = new(2099, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly World _world = new();

    [Fact]
    public async Task Each_run_has_its_tenant_trace_and_baggage_and_nothing_else()
    {
        await using var program = await CreateAsync();
        using var request = new Activity("request").AddBaggage("plan", "gold, 1=1").Start();
        foreach (var name in (string[])["acme", "a/b@c"])
        {
            _world.Request.Value = name;
            await program.Scheduler.Start();
            await program.Scheduler.ScheduleJob(Job(), Trigger().WithSchedule(
                SimpleScheduleBuilder.Create().WithInterval(TimeSpan.FromMilliseconds(1)).WithRepeatCount(1)).Build());
            var expected = new Run(name, "report", "daily", request.RootId, "gold, 1=1", Request: null);
            Assert.Equal([expected, expected], [await NextAsync(), await NextAsync()]);
        }
    }

    [Fact]
    public async Task Tenants_use_the_same_keys_without_reaching_each_other()
    {
        await using var program = await CreateAsync();
        var scheduler = program.Scheduler;
        foreach (var name in (string[])["acme", "bolt", "core", "dart"])
        {
            _world.Request.Value = name;
            await scheduler.ScheduleJob(Job(), Trigger().WithDescription(name).StartAt(_later).Build());
        }

        Assert.Equal([_trigger], await scheduler.PauseTriggers([_trigger]));
        Assert.Equal(_trigger, Assert.Single((await scheduler.QueryTriggers(new TriggerQuery())).Items).Key);
        Assert.Equal(_job, (await scheduler.GetJobDetail(_job))?.Key);
        Assert.False(await scheduler.DeleteJob(new JobKey("report@acme:1")));
        Assert.Equal([_job], await scheduler.DeleteJobs(GroupMatcher<JobKey>.AnyGroup()));
        _world.Request.Value = "core";
        await scheduler.Clear();

        _world.Request.Value = null;
        var several = await Assert.ThrowsAsync<JobPersistenceException>(async () => await scheduler.DeleteJob(_job));
        Assert.StartsWith("Several tenants have the job DEFAULT.report.", several.Message, StringComparison.Ordinal);
        var all = (await scheduler.QueryJobs(new JobQuery())).Items;
        Assert.Equal(["report@acme:1", "report@bolt:1"], all.Select(job => job.Key.Name));
        Assert.True(await scheduler.DeleteJob(all[1].Key));
        Assert.Equal("acme", (await scheduler.GetTrigger(_trigger))?.Description);
        await scheduler.RescheduleJob(_trigger, Trigger().Build());
        await scheduler.Start();
        Assert.Equal("acme", (await NextAsync()).Tenant);
        await scheduler.Shutdown(waitForJobsToComplete: true);
        await using var next = await CreateAsync();
        Assert.Empty((await next.Scheduler.QueryJobs(new JobQuery())).Items);
    }

    [Fact]
    public async Task A_declared_job_is_shared_and_runs_for_the_tenant_of_each_trigger()
    {
        _world.Request.Value = "acme";
        await using var program = await CreateAsync(
            quartz => quartz.AddJob<Report>(job => job.WithIdentity(_job).StoreDurably()));
        _world.Request.Value = "bolt";
        await program.Scheduler.ScheduleJob(Trigger().Build());
        await program.Scheduler.UpdateTriggerDetails(_trigger, new TriggerDetailsUpdate().WithJobDataMap([]));
        await program.Scheduler.Start();
        Assert.Equal("bolt", (await NextAsync()).Tenant);

        var copied = (await program.Probe.NextAsync()).MergedJobDataMap;
        foreach (var name in (string?[])["core", null])
        {
            _world.Request.Value = name;
            await program.Scheduler.TriggerJob(_job, copied);
            Assert.Equal(name, (await NextAsync()).Tenant);
        }
    }

    [Fact]
    public async Task Jobs_with_an_input_and_jobs_that_replace_their_data_keep_their_tenant()
    {
        await using var program = await CreateAsync();
        await program.StartAsync();
        foreach (var name in (string?[])["acme", null, "bolt"])
        {
            _world.Request.Value = name;
            await program.Scheduler.ScheduleJob<Reminder, string>("call ann", TimeSpan.Zero);
            Assert.Equal(name, (await NextAsync()).Tenant);
        }

        program.Probe.Work = (context, _) =>
        {
            context.JobDetail.JobDataMap.Clear();
            context.JobDetail.JobDataMap["ran"] = true;
            return Task.CompletedTask;
        };
        await program.Scheduler.AddJob(JobBuilder.Create<Report>().WithIdentity(_job).StoreDurably()
            .DisallowConcurrentExecution().PersistJobDataAfterExecution().Build());
        _world.Request.Value = null;
        for (var run = 0; run < 2; run++)
        {
            await program.Scheduler.TriggerJob(_job);
            Assert.Equal("bolt", (await NextAsync()).Tenant);
        }

        Assert.Equal(true, (await program.Scheduler.GetJobDetail(_job))?.JobDataMap["ran"]);
    }

    [Fact]
    public async Task A_suspended_tenant_waits_and_a_removed_tenant_never_reaches_its_successor()
    {
        await using var program = await CreateAsync(misfireThreshold: TimeSpan.FromSeconds(1));
        foreach (var name in (string[])["suspended", "removed", "acme"])
        {
            _world.Request.Value = name;
            await program.Scheduler.ScheduleJob(Job(), Trigger().Build());
        }

        (_world.Suspended["suspended"], _world.Identities["removed"]) = (true, "2");
        await program.Scheduler.Start();
        Assert.Equal("acme", (await NextAsync()).Tenant);
        await program.Lines.WhenAsync("its tenant removed was removed");
        _world.Request.Value = "removed";
        Assert.False(await program.Scheduler.Exists(_trigger));
        Assert.Equal(0, _world.Runs.Reader.Count);
        _world.Suspended.Clear();
        Assert.Equal("suspended", (await NextAsync()).Tenant);
    }

    [Fact]
    public async Task A_slow_tenant_leaves_threads_and_is_not_interrupted_by_another_tenant()
    {
        await using var program = await CreateAsync();
        var started = Channel.CreateUnbounded<(TriggerKey Trigger, CancellationToken Stop)>();
        program.Probe.Work = (context, stop) =>
        {
            started.Writer.TryWrite((context.Trigger.Key, stop));
            return Probe.UntilInterruptedAsync(stop);
        };
        _world.Request.Value = "slow";
        await program.Scheduler.ScheduleJob(
            Job(), [.. Enumerable.Range(0, 12).Select(number => Trigger().WithIdentity($"t{number}").Build())]);
        _world.Request.Value = "acme";
        await program.Scheduler.ScheduleJob(Job(), Trigger().Build());
        await program.Scheduler.Start();
        var runs = await started.Reader.ReadAllAsync().Take(6).ToListAsync();

        Assert.True(await program.Services.GetRequiredService<IScheduler>().Interrupt(_job));
        Assert.Equal(_trigger, Assert.Single(runs, run => run.Stop.IsCancellationRequested).Trigger);
    }

    [Fact]
    public async Task The_node_has_the_format_by_which_version_04_knows_that_it_can_use_suffixes()
    {
        using var observer = (await stores.GetAsync(ServerKind.Sampan)).Connect();
        await using var nodes = new KeyRangeCache(observer, EtcdRange.Prefix("/sampan/jobs/mixed/nodes/"));
        await using var program = await CreateAsync(test: "mixed");
        await program.Scheduler.Start();

        EtcdKeyValue? node = null;
        while (node is null)
        {
            node = (await nodes.ReadNextAsync(default)).Keys.All.Values.FirstOrDefault();
        }

        Assert.Equal(2, JsonElement.Parse(node.Text).GetProperty("format").GetInt32());
    }

    [Fact]
    public async Task A_stored_run_of_format_2_is_recovered_for_its_tenant()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        var type = $"{typeof(Report).FullName}, {typeof(Report).Assembly.GetName().Name}";
        await cluster.PutAsync(
            "/sampan/jobs/format2/jobs/DEFAULT/report", $$"""{"type":"{{type}}","durable":true,"recovery":true}""");
        await cluster.PutAsync(
            "/sampan/jobs/format2/jobs/DEFAULT/own@bolt:1",
            $$"""{"type":"{{type}}","data":{"sampan.tenant":"bolt;crm;1"},"durable":true}""");
        await cluster.PutAsync("/sampan/jobs/format2/firings/DEFAULT/report/7f-9", """
            {"trigger":{"name":"deleted@acme:1","group":"DEFAULT"},"instance":"host1","session":"7f","number":9,
             "fired":"2020-12-21T06:00:00+00:00","tenant":"acme;crm;1"}
            """);
        await using var program = await CreateAsync(test: "format2");
        await program.Scheduler.Start();
        Assert.Equal("acme", (await NextAsync()).Tenant);
        await program.Scheduler.TriggerJob(new JobKey("own"));
        Assert.True(await NextAsync() is { Tenant: "bolt", Job: "own" });
    }

    private static IJobDetail Job() => JobBuilder.Create<Report>().WithIdentity(_job).Build();

    private static TriggerBuilder<IJob> Trigger() => TriggerBuilder.Create().WithIdentity(_trigger).ForJob(_job);

    private Task<Run> NextAsync() => _world.Runs.Reader.ReadAsync().AsTask();

    private async Task<JobProgram> CreateAsync(
        Action<IQuartzBuilder>? configure = null,
        TimeSpan? misfireThreshold = null,
        [CallerMemberName] string test = "") => await JobProgram.CreateAsync(
            (await stores.GetAsync(ServerKind.Sampan)).Addresses[0].ToString(),
            test,
            quartz =>
            {
                quartz.Services.AddSingleton(_world).AddSingleton<ITenantMap>(_world)
                    .AddTenants(_ => _world.Request.Value);
                configure?.Invoke(quartz);
            },
            store => store.MisfireThreshold = misfireThreshold ?? TimeSpan.FromHours(1));

    private sealed record Run(string? Tenant, string Job, string Trigger, string? Trace, string? Plan, string? Request);

    private sealed class Report(World world, CurrentTenant tenant, Probe probe) : IJob
    {
        private readonly string? _constructedFor = tenant.Name;

        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
        {
            world.Runs.Writer.TryWrite(new Run(
                string.Equals(_constructedFor, tenant.Name, StringComparison.Ordinal) ? tenant.Name : "changed",
                context.JobDetail.Key.Name,
                context.Trigger.Key.Name,
                Activity.Current?.RootId,
                Activity.Current?.GetBaggageItem("plan"),
                world.Request.Value));
            return probe.RunAsync(context, cancellationToken);
        }
    }

    private sealed class Reminder(World world, CurrentTenant tenant) : IJob<string>
    {
        public ValueTask Execute(
            IJobExecutionContext context, string input, CancellationToken cancellationToken = default) =>
            new Report(world, tenant, new Probe()).Execute(context, cancellationToken);
    }

    private sealed class World : ITenantMap
    {
        public AsyncLocal<string?> Request { get; } = new();

        public Channel<Run> Runs { get; } = Channel.CreateUnbounded<Run>();

        public ConcurrentDictionary<string, string> Identities { get; } = [];

        public ConcurrentDictionary<string, bool> Suspended { get; } = [];

        public string Name => "crm";

        public bool HasUsers => false;

        public IReadOnlyList<string> Shards => [];

        public Tenant Describe(string name) => new(name, Name, Identities.GetValueOrDefault(name, "1"));

        public bool IsSuspended(string name) => Suspended.ContainsKey(name);

        public string? FindShard(string database) => null;

        public Task<DbConnection> OpenAsync(string shard, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}
