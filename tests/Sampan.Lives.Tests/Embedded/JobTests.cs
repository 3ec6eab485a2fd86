using Sampan.Base;
using Sampan.Composition;
using Sampan.Lives.Tests.Machines;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>Background work that fails is seen, and ends neither too much nor too little.</summary>
[Collection(Simulator.Shared)]
public sealed class JobTests(Simulator simulator)
{
    [Fact]
    public Task The_success_of_one_region_does_not_hide_the_failures_of_another() => simulator.RunAsync(world =>
    {
        var jobs = Found(world).Running!.Host.Jobs;
        var failure = new RaftException(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, "no leader");
        for (var i = 0; i < 70; i++)
        {
            jobs.Begin("delete expired keys", key: 1, _ => Task.FromException(failure));
            jobs.Begin("delete expired keys", key: 2, _ => Task.CompletedTask);
            world.Pass(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(["delete expired keys"], jobs.Failing);
    });

    [Fact]
    public Task A_violated_invariant_stops_the_store_also_in_an_optional_job() => simulator.RunAsync(world =>
    {
        var instance = Found(world);
        var store = instance.Running!;
        var job = new StoreJob("tidy up", _ => throw new InvariantViolationException("broken")) { IsOptional = true };

        _ = store.Host.Jobs.Start(job);

        Assert.True(store.Failure.IsCompleted);
    });

    [Fact]
    public Task Work_of_a_leader_continues_after_its_disk_has_stalled() => simulator.RunAsync(world =>
    {
        var instance = Found(world);
        var (group, appended) = (instance.Running!.Group<Journal>(1), 0);
        var leading = group.LeadAsync(
            async term =>
            {
                while (true)
                {
                    await group.ProposeAsync(new Journal.Append(0), term, term.Ended);
                    appended++;
                    await Task.Delay(TimeSpan.FromSeconds(1), instance.Running.Time, term.Ended);
                }
            },
            CancellationToken.None);
        world.Await(() => appended > 0);

        instance.Computer.Hang(TimeSpan.FromSeconds(12));
        world.Pass(TimeSpan.FromSeconds(20));
        var before = appended;
        world.Pass(TimeSpan.FromSeconds(5));

        Assert.Null(leading.Exception);
        Assert.True(appended > before);
    });

    [Fact]
    public Task Commands_inside_the_work_of_a_former_leader_are_refused() => simulator.RunAsync(world =>
    {
        var application = Application.In(world);
        Instance[] instances = [application.Add(), application.Add(), application.Add()];
        application.Release();
        Array.ForEach(instances, instance => application.Start(instance));
        application.AssertLikeNew();
        var groups = Array.ConvertAll(instances, instance => instance.Running!.Group<Journal>(1));
        world.Await(() => Array.Exists(groups, one => one.Raft.Status.IsLeader));
        var group = groups.Single(one => one.Raft.Status.IsLeader);
        var (paused, returned) = (new TaskCompletionSource(), new TaskCompletionSource());
        Task? inside = null, later = null;
        _ = group.LeadAsync(
            _ =>
            {
                later ??= ProposeAfterAsync(returned.Task);
                return inside ??= ProposeAfterAsync(paused.Task);
            },
            CancellationToken.None);
        world.Await(() => inside is not null);
        var other = Array.FindIndex(groups, one => one != group);
        var transfer = group.TransferLeadershipAsync(instances[other].Id);
        world.Await(() => transfer.IsCompleted && groups[other].Raft.Status.IsLeader);

        var outside = ProposeAfterAsync(Task.CompletedTask);
        paused.SetResult();
        world.Await(() => inside!.IsCompleted && outside.IsCompleted);
        world.Pass(TimeSpan.FromSeconds(1));
        returned.SetResult();
        world.Await(() => later!.IsCompleted);

        Assert.Equal(
            RequestOutcome.NotApplied, Assert.IsType<RaftException>(inside!.Exception?.InnerException).Outcome);
        Assert.Null(outside.Exception);
        Assert.Null(later!.Exception);

        async Task ProposeAfterAsync(Task begin)
        {
            await begin;
            await group.ProposeAsync(new Journal.Append(0));
        }
    });

    private static Instance Found(World world)
    {
        var application = Application.In(world);
        var instance = application.Add();
        application.Release();
        application.Start(instance);
        application.AssertLikeNew();
        return instance;
    }
}
