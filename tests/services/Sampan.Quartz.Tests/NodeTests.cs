using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Quartz;
using Sampan.Jobs;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.Quartz.Tests;

/// <summary>Purpose: several instances share the jobs, and replace each other.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class NodeTests(SharedStores stores)
{
    private static readonly JobKey _job = new("job");

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Each_time_fires_on_one_of_three_nodes(ServerKind kind)
    {
        const int Triggers = 20, Times = 10;
        var address = (await stores.GetAsync(kind)).Addresses[0].ToString();
        var nodes = new List<JobProgram>();
        for (var i = 0; i < 3; i++)
        {
            nodes.Add(await JobProgram.CreateAsync(
                address, "shared", options: options => options.TakeOverDelay = TimeSpan.Zero));
            await nodes[i].Scheduler.Start();
        }

        await nodes[0].Scheduler.AddJob(Job());
        var start = nodes[0].Scheduler.TimeProvider.GetUtcNow();
        for (var i = 0; i < Triggers; i++)
        {
            await nodes[i % 3].Scheduler.ScheduleJob(TriggerBuilder.Create().WithIdentity($"t{i}").ForJob(_job)
                .StartAt(start).WithSchedule(SimpleScheduleBuilder.Create().WithInterval(TimeSpan.FromMilliseconds(10))
                    .WithRepeatCount(Times - 1).WithMisfireInstruction(SimpleTriggerMisfireInstruction.IgnoreMisfires))
                .Build());
        }

        var fired = new List<(string, DateTimeOffset?)>();
        while (fired.Count < Triggers * Times)
        {
            var next = await Task.WhenAny(nodes.Select(node => node.Probe.WaitAsync()));
            await next;
            foreach (var node in nodes)
            {
                fired.AddRange(node.Probe.Take().Select(
                    context => (context.Trigger.Key.Name, context.ScheduledFireTimeUtc)));
            }
        }

        Assert.Equal(Triggers * Times, fired.Distinct().Count());
        foreach (var node in nodes)
        {
            var probe = node.Probe;
            await node.DisposeAsync();
            Assert.Equal(0, probe.Waiting);
        }
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_killed_process_is_replaced(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        await using var client = await JobProgram.CreateAsync(cluster.Addresses[0].ToString(), "killed");
        await client.Scheduler.ScheduleJob(
            JobBuilder.Create<NodeProgram.EndlessJob>().WithIdentity(_job).RequestRecovery().Build(),
            TriggerBuilder.Create().StartNow().Build());
        var nodes = Enumerable.Range(0, 3).Select(_ => new NodeProcess(cluster.Addresses[0], "killed")).ToList();
        var first = await Task.WhenAny(nodes.Select(node => node.Started));
        var killed = nodes.Single(node => node.Started == first);
        killed.Kill();
        var second = await Task.WhenAny(nodes.Where(node => node != killed).Select(node => node.Started));
        var lines = new[] { (await first).Split(' '), (await second).Split(' ') };
        Assert.Equal(["runs", "recovers"], lines.Select(line => line[0]));
        var tokens = lines.Select(line => long.Parse(line[1], CultureInfo.InvariantCulture)).ToList();
        Assert.True(tokens[1] > tokens[0]);
        nodes.ForEach(node => node.Dispose());
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_node_that_loses_its_session_interrupts_its_jobs_and_starts_others_again(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        await using var first = await JobProgram.CreateAsync(cluster.Addresses[0].ToString(), "loses");
        await using var second = await JobProgram.CreateAsync(cluster.Addresses[0].ToString(), "loses");
        var interrupted = new TaskCompletionSource();
        first.Probe.Work = async (context, cancellation) =>
        {
            if (!context.Recovering)
            {
                await Probe.UntilInterruptedAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                interrupted.SetResult();
            }
        };
        await first.Scheduler.Start();
        await first.Scheduler.ScheduleJob(
            JobBuilder.Create<ExclusiveJob>().WithIdentity(_job).RequestRecovery().Build(),
            TriggerBuilder.Create().WithIdentity("once").StartNow().UsingJobData("a", "b").Build());
        var lost = await first.Probe.NextAsync("once");
        await second.Scheduler.Start();
        using var observer = cluster.Connect();
        var nodes = await observer.ReadAsync(EtcdRange.Prefix("/sampan/jobs/loses/nodes/"), default);
        var node = nodes.All.Values.Single(
            node => node.Text.Contains(first.Scheduler.SchedulerInstanceId, StringComparison.Ordinal));
        await cluster.CallAsync<LeaseRevokeRequest, LeaseRevokeResponse>(new() { ID = node.Lease });

        // The first node can have its next session already, and start the job again itself.
        await Task.WhenAny(first.Probe.WaitAsync(), second.Probe.WaitAsync());
        var recovered = Assert.Single(first.Probe.Take().Concat(second.Probe.Take()));
        Assert.True(recovered.Recovering);
        Assert.Equal(new TriggerKey("once"), recovered.RecoveringTriggerKey);
        Assert.Equal("b", recovered.MergedJobDataMap["a"]);
        Assert.True(recovered.GetFencingToken() > lost.GetFencingToken());
        await interrupted.Task;
        await Poll.UntilAsync(async () => (await new JobEditor(observer, TimeProvider.System).ReadHistoryAsync(default))
            .Exists(one => one.Run.Outcome is "lost" && one.Run.Id == lost.FireInstanceId));

        // With its next session, the node starts jobs again.
        first.Probe.Work = (_, _) => Task.CompletedTask;
        await second.Scheduler.Standby();
        await second.Scheduler.ScheduleJob(
            JobBuilder.Create<ProbeJob>().WithIdentity("next").Build(),
            TriggerBuilder.Create().WithIdentity("next").StartNow().Build());
        await first.Probe.NextAsync("next");
        Assert.Equal(0, second.Probe.Waiting);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_job_that_a_lost_session_interrupted_starts_again_although_it_has_ended(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        await using var program = await JobProgram.CreateAsync(cluster.Addresses[0].ToString(), "alone");
        program.Probe.Work = async (context, cancellation) =>
        {
            if (!context.Recovering)
            {
                await Probe.UntilInterruptedAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        };
        await program.Scheduler.Start();
        await program.Scheduler.ScheduleJob(
            JobBuilder.Create<ExclusiveJob>().WithIdentity(_job).RequestRecovery().Build(),
            TriggerBuilder.Create().WithIdentity("once").StartNow().Build());
        await program.Probe.NextAsync("once");
        using var observer = cluster.Connect();
        var nodes = await observer.ReadAsync(EtcdRange.Prefix("/sampan/jobs/alone/nodes/"), default);
        await cluster.CallAsync<LeaseRevokeRequest, LeaseRevokeResponse>(
            new() { ID = Assert.Single(nodes.All.Values).Lease });
        Assert.True((await program.Probe.NextAsync()).Recovering);
    }

    // An instance gives up its session before the cluster does.
    [Fact]
    public async Task An_interrupted_job_starts_again_although_it_ended_before_the_lease()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        await using var program = await JobProgram.CreateAsync(
            cluster.Addresses[0].ToString(), "early", quartz => quartz.UseDefaultThreadPool(1));
        program.Probe.Work = async (context, cancellation) =>
            await (context.Trigger.Key.Name is "once" ? Probe.UntilInterruptedAsync(cancellation) : Task.CompletedTask);
        await program.Scheduler.Start();
        await program.Scheduler.ScheduleJob(
            JobBuilder.Create<ProbeJob>().WithIdentity(_job).RequestRecovery().StoreDurably().Build(),
            TriggerBuilder.Create().WithIdentity("once").StartNow().Build());
        await program.Probe.NextAsync("once");
        using var observer = cluster.Connect();
        var nodes = await observer.ReadAsync(EtcdRange.Prefix("/sampan/jobs/early/nodes/"), default);
        var node = Assert.Single(nodes.All.Values);

        // Without its lease, the record of the node stays until the only thread has started a later job.
        await observer.WriteAsync(new EtcdTransaction().Put(node.Key, node.Text), default);
        (await program.Services.GetRequiredService<EtcdSharedSession>().GetAsync(default)).Lose("test");
        await program.Scheduler.ScheduleJob(TriggerBuilder.Create().ForJob(_job).StartNow().Build());
        var next = await program.Probe.NextAsync();
        await observer.WriteAsync(new EtcdTransaction().Delete(EtcdRange.Key(node.Key)), default);

        Assert.True(next.Recovering || (await program.Probe.NextAsync()).Recovering);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_node_interrupts_a_job_for_another_one(ServerKind kind)
    {
        var address = (await stores.GetAsync(kind)).Addresses[0].ToString();
        await using var first = await JobProgram.CreateAsync(address, "asks");
        await using var second = await JobProgram.CreateAsync(address, "asks");
        first.Probe.Work = (_, cancellation) => Probe.UntilInterruptedAsync(cancellation);
        await first.Scheduler.Start();
        await first.Scheduler.ScheduleJob(Job(), TriggerBuilder.Create().WithIdentity("once").StartNow().Build());
        var running = await first.Probe.NextAsync("once");
        await Poll.UntilAsync(async () => await second.Scheduler.InterruptFireInstance(running.FireInstanceId));

        await Poll.UntilAsync(async () => await first.Scheduler.GetTriggerState(new("once")) == TriggerState.None);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_end_of_a_job_is_recorded_after_an_outage(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        await using var link = new Link(cluster.Addresses[0]);
        await using var program = await JobProgram.CreateAsync(
            link.Address, "outage", requestTimeout: TimeSpan.Zero);
        var end = new TaskCompletionSource();
        program.Probe.Work = (_, _) => end.Task;
        await program.Scheduler.Start();
        await program.Scheduler.ScheduleJob(Job(), TriggerBuilder.Create().WithIdentity("once").StartNow().Build());
        await program.Probe.NextAsync("once");
        link.Cut();
        end.SetResult();
        await program.Lines.WhenAsync("the end of the job DEFAULT.job could not be stored yet: No endpoint answered");
        link.Open();
        await Poll.UntilAsync(async () => await program.Scheduler.GetTriggerState(new("once")) == TriggerState.None);

        using var observer = cluster.Connect();
        Assert.Empty((await observer.ReadAsync(EtcdRange.Prefix("/sampan/jobs/outage/firings/"), default)).All);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_job_whose_start_was_recorded_without_an_answer_starts(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        await using var program = await JobProgram.CreateAsync(cluster.Addresses[0].ToString(), "unanswered");
        await program.Scheduler.AddJob(Job());
        await program.Scheduler.Start();
        await program.Lines.WhenAsync("this node can start jobs");
        using var observer = cluster.Connect();
        await using var nodes = new KeyRangeCache(observer, EtcdRange.Prefix("/sampan/jobs/unanswered/nodes/"));
        EtcdKeyValue? node = null;
        while (node is null)
        {
            node = (await nodes.ReadNextAsync(default)).Keys.All.Values.SingleOrDefault();
        }

        await cluster.PutAsync(
            "/sampan/jobs/unanswered/firings/DEFAULT/job/x",
            $$"""
            {"trigger":{"name":"once","group":"DEFAULT"},"instance":"x","session":"{{node.Lease:x}}","number":99,
            "fired":"2026-01-01T06:00:00+00:00"}
            """);
        Assert.Equal(new TriggerKey("once"), (await program.Probe.NextAsync()).RecoveringTriggerKey);
        await program.Lines.WhenAsync("the job DEFAULT.job starts again");
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Without_the_cluster_jobs_are_interrupted_before_others_recover_them(ServerKind kind)
    {
        var cluster = await stores.GetAsync(kind);
        await using var link = new Link(cluster.Addresses[0]);
        await using var program = await JobProgram.CreateAsync(
            link.Address, "separated", requestTimeout: TimeSpan.Zero);
        var interrupted = new TaskCompletionSource();
        program.Probe.Work = async (_, cancellation) =>
        {
            await Probe.UntilInterruptedAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            interrupted.SetResult();
        };
        await program.Scheduler.Start();
        await program.Scheduler.ScheduleJob(Job(), TriggerBuilder.Create().WithIdentity("once").StartNow().Build());
        await program.Probe.NextAsync("once");
        link.Cut();
        Assert.False(interrupted.Task.IsCompleted);
        await program.Time.ElapseAsync(JobProgram.SessionTtl - TimeSpan.FromSeconds(1));
        await interrupted.Task;
    }

    private static IJobDetail Job() => JobBuilder.Create<ProbeJob>().WithIdentity(_job).StoreDurably().Build();
}
