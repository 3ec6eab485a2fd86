using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Quartz;
using Sampan.Jobs;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.Quartz.Tests;

/// <summary>
/// A scheduler without a stated name belongs to its service. An instance that states Quartz's default name stores the
/// same keys as one of version 0.4.
/// </summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class DefaultSchedulerTests(SharedStores stores)
{
    private const string Earlier = QuartzSchedulerOptions.DefaultInstanceName;

    private static readonly TriggerKey _cleanup = new("cleanup");
    private static readonly DateTimeOffset _later = new(2099, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // Each test has a root of its own, because all would share the earlier name.
    private readonly string _root = $"/{Guid.NewGuid():N}";

    [Fact]
    public async Task Two_services_keep_their_triggers_of_the_same_name()
    {
        await using var billing = await CreateAsync("billing");
        await using var orders = await CreateAsync("orders");

        Assert.Equal("billing", billing.Scheduler.SchedulerName);
        Assert.Equal(["billing DEFAULT.cleanup", "orders DEFAULT.cleanup"], await ListAsync(orders));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_service_keeps_the_keys_of_version_0_4_also_after_an_outage(bool hasOutage)
    {
        await using var old = await CreateAsync("billing", stated: Earlier);
        await old.Scheduler.ScheduleJob(
            TriggerBuilder.Create().WithIdentity("due").ForJob("cleanup").StartNow().Build());
        await using var link = new Link((await stores.GetAsync(ServerKind.Sampan)).Addresses[0]);
        if (hasOutage)
        {
            link.Cut();
        }

        await using var next = await CreateAsync("billing", link: hasOutage ? link : null);
        next.Probe.Work = (_, _) => throw new InvalidOperationException("no paper");
        await next.StartAsync();
        link.Open();

        await next.Probe.NextAsync("due");
        var alarms = new ClusterAlarms(old.Services.GetRequiredService<EtcdConnection>());
        var raised = await Poll.UntilAsync(() => alarms.ReadAsync(), found => found.Count > 0);
        Assert.Equal($"jobs.{Earlier}", Assert.Single(raised).Name);
        Assert.All(await ListAsync(old), trigger => Assert.StartsWith(Earlier, trigger, StringComparison.Ordinal));

        // The choice also holds while the schedule is empty.
        await next.Scheduler.Shutdown(waitForJobsToComplete: true);
        await old.Scheduler.Clear();
        await using var restarted = await CreateAsync("billing");
        Assert.Equal([$"{Earlier} DEFAULT.cleanup"], await ListAsync(old));
        Assert.Equal(Earlier, Assert.Single(await EditorOf(old).ReadHistoryAsync(default)).Scheduler);
    }

    [Fact]
    public async Task A_second_service_with_jobs_under_the_earlier_name_must_state_a_name()
    {
        await (await CreateAsync("billing", stated: Earlier)).DisposeAsync();
        await using var billing = await CreateAsync("billing");

        var refusal = await Assert.ThrowsAnyAsync<SchedulerException>(() => CreateAsync("orders"));

        Assert.Contains("billing uses too", $"{refusal}", StringComparison.Ordinal);
        Assert.Contains("InstanceName to \"orders\"", $"{refusal}", StringComparison.Ordinal);
        await (await CreateAsync("orders", stated: Earlier)).DisposeAsync();
        await using var orders = await CreateAsync("orders", stated: "orders");
        Assert.Equal([$"{Earlier} DEFAULT.cleanup", "orders DEFAULT.cleanup"], await ListAsync(orders));
    }

    [Fact]
    public async Task The_jobs_of_another_service_under_the_earlier_name_are_left_alone()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        await using var old = await CreateAsync("billing", stated: Earlier);
        var path = $"{_root}/jobs/{Earlier}/jobs/DEFAULT/cleanup";
        var job = await old.Services.GetRequiredService<EtcdConnection>().ReadAsync(EtcdRange.Key(path), default);
        await cluster.PutAsync(path, job.Find(path)!.Text.Replace("ProbeJob", "BillingJob", StringComparison.Ordinal));
        await cluster.PutAsync($"{_root}/jobs/{Earlier}/nodes/7f", """{"instance":"a","application":"billing"}""");

        await using var orders = await CreateAsync("orders");

        Assert.Equal([$"{Earlier} DEFAULT.cleanup", "orders DEFAULT.cleanup"], await ListAsync(orders));
    }

    [Theory]
    [InlineData("billing")]
    [InlineData("invoices")]
    public async Task A_service_keeps_its_jobs_when_it_states_its_default_name(string laterService)
    {
        await (await CreateAsync("billing", stated: Earlier)).DisposeAsync();
        await (await CreateAsync("billing")).DisposeAsync();

        await using var stated = await CreateAsync(laterService, stated: "billing");

        Assert.Equal([$"{Earlier} DEFAULT.cleanup"], await ListAsync(stated));
    }

    [Fact]
    public async Task A_stated_name_with_two_schedules_is_refused_only_for_the_service_that_has_both()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        await (await CreateAsync("billing", stated: Earlier)).DisposeAsync();
        await (await CreateAsync("billing")).DisposeAsync();
        await cluster.PutAsync($"{_root}/jobs/billing/nodes/7f", """{"instance":"a","application":"orders"}""");

        await using var orders = await CreateAsync("orders", stated: "billing");

        Assert.Equal([$"{Earlier} DEFAULT.cleanup", "billing DEFAULT.cleanup"], await ListAsync(orders));
        var refusal = await Assert.ThrowsAnyAsync<SchedulerException>(() => CreateAsync("billing", stated: "billing"));
        Assert.Contains("one schedule", $"{refusal}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_application_adds_jobs_to_a_new_schedule_and_then_starts_it(bool hasHostedService)
    {
        await using var other = await CreateAsync("orders");
        await using var billing = await CreateAsync(
            "billing", configure: hasHostedService ? WithoutAutoStart : WithoutHostedService);

        await AddDueAsync(billing, "first");
        await billing.Scheduler.Start();

        await billing.Probe.NextAsync("first");
    }

    [Theory]
    [InlineData("/nodes/7f", """{"instance":"a","application":"worker"}""")]
    [InlineData("/jobs/DEFAULT/mail", """{"type":"Worker.Mail, Worker"}""")]
    [InlineData("%history/00", """{"format":1,"runs":[]}""")]
    public async Task An_application_that_only_adds_jobs_beside_the_earlier_name_must_state_a_name(
        string key, string value)
    {
        await PutEarlierAsync(key, value);

        // The declared jobs of the first instance must not admit the second one.
        foreach (var configure in new[] { WithoutAutoStart, WithoutHostedService })
        {
            await using var api = await CreateAsync("api", configure: configure);
            await api.StartAsync();

            var refusal = await Assert.ThrowsAnyAsync<SchedulerException>(() => AddDueAsync(api, "mail"));

            Assert.Contains("set the same InstanceName in both", $"{refusal}", StringComparison.Ordinal);
            Assert.Null(await api.Scheduler.GetTrigger(new TriggerKey("mail")));
        }

        await using var stated = await CreateAsync("api", stated: Earlier, configure: WithoutHostedService);
        await AddDueAsync(stated, "mail");
        Assert.Contains($"{Earlier} DEFAULT.mail", await ListAsync(stated));
    }

    [Fact]
    public async Task Beside_the_earlier_name_the_first_start_lets_all_instances_add_jobs()
    {
        await PutEarlierAsync("/nodes/7f", """{"instance":"a","application":"worker"}""");
        await using var web = await CreateAsync("billing", configure: WithoutHostedService);
        await using var runner = await CreateAsync("billing", configure: WithoutHostedService);

        await runner.Scheduler.Start();
        await AddDueAsync(runner, "first");
        await runner.Probe.NextAsync("first");

        await Poll.UntilAsync(async () => await Record.ExceptionAsync(() => AddDueAsync(web, "second")) is null);
        await runner.Probe.NextAsync("second");
        await runner.Scheduler.Shutdown(waitForJobsToComplete: true);
        await using var restarted = await CreateAsync("billing", configure: WithoutHostedService);
        await AddDueAsync(restarted, "third");
    }

    [Fact]
    public async Task Beside_the_earlier_name_an_application_adds_jobs_before_its_host_starts()
    {
        await PutEarlierAsync("/nodes/7f", """{"instance":"a","application":"worker"}""");
        await using var billing = await CreateAsync("billing");

        await AddDueAsync(billing, "first");
        await billing.StartAsync();

        await billing.Probe.NextAsync("first");
    }

    [Fact]
    public async Task An_application_that_becomes_a_service_must_say_what_happens_to_its_jobs()
    {
        await using var before = await CreateAsync(service: null);
        var former = before.Scheduler.SchedulerName;

        var refusal = await Assert.ThrowsAnyAsync<SchedulerException>(() => CreateAsync("billing"));

        Assert.Contains($"Set InstanceName to \"{former}\" to keep them", $"{refusal}", StringComparison.Ordinal);
        await using var billing = await CreateAsync("billing", stated: former);
        Assert.Equal([$"{former} DEFAULT.cleanup"], await ListAsync(billing));
    }

    [Fact]
    public async Task One_application_runs_as_two_services_even_if_one_has_the_name_of_the_host()
    {
        await using var first = await CreateAsync("first");
        var host = first.Services.GetRequiredService<IHostEnvironment>().ApplicationName;
        await using var named = await CreateAsync(host);

        await using var second = await CreateAsync("second");

        Assert.Equal(3, (await ListAsync(second)).Count());
    }

    private static void WithoutAutoStart(IServiceCollection services) =>
        services.AddQuartzHostedService(options => options.AutoStart = false);

    private static void WithoutHostedService(IServiceCollection services) => services.RemoveAll<IHostedService>();

    private static async Task AddDueAsync(JobProgram program, string name) => await program.Scheduler.ScheduleJob(
        TriggerBuilder.Create().WithIdentity(name).ForJob("cleanup").StartNow().Build());

    private static JobEditor EditorOf(JobProgram program) =>
        new(program.Services.GetRequiredService<EtcdConnection>(), TimeProvider.System);

    private static async Task<IEnumerable<string>> ListAsync(JobProgram program) =>
        (await EditorOf(program).ReadAsync(default)).Select(job => $"{job.Scheduler} {job.Trigger}");

    private async Task PutEarlierAsync(string key, string value) =>
        await (await stores.GetAsync(ServerKind.Sampan)).PutAsync($"{_root}/jobs/{Earlier}{key}", value);

    private async Task<JobProgram> CreateAsync(
        string? service, string? stated = null, Link? link = null, Action<IServiceCollection>? configure = null) =>
        await JobProgram.CreateAsync(
            link?.Address ?? $"{(await stores.GetAsync(ServerKind.Sampan)).Addresses[0]}",
            stated,
            quartz =>
            {
                if (service is not null)
                {
                    quartz.Services.AddSingleton(new ServiceName(service));
                }

                configure?.Invoke(quartz.Services);
                quartz.ScheduleJob<ProbeJob>(
                    trigger => trigger.WithIdentity(_cleanup).StartAt(_later), job => job.WithIdentity("cleanup"));
            },
            requestTimeout: link is null ? null : TimeSpan.Zero,
            root: _root);
}
