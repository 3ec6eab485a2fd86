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
