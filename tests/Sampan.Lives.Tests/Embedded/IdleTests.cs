using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>The jobs of a store do no work for groups in which nothing happens.</summary>
[Collection(Simulator.Shared)]
public sealed class IdleTests(Simulator simulator)
{
    private const int Groups = 60;

    // Every poll of all groups allocates, so allocations measure work without a clock.
    [Fact]
    public Task Idle_groups_cost_nothing() => simulator.RunAsync(world =>
    {
        var cluster = Application.In(world);
        Instance[] members = [cluster.Add(), cluster.Add(), cluster.Add()];
        cluster.Release();
        Array.ForEach(members, cluster.Start);
        var without = MeasureMinute();

        for (var tenant = Instance.FirstTenant; tenant < Instance.FirstTenant + Groups; tenant++)
        {
            Assert.All(members, member => world.Repeat($"create group {tenant}", () =>
                member.Call(store => store.Groups<Journal>().CreateAsync(tenant, cluster.Ids))));
            world.Repeat($"use group {tenant}", () =>
                members[0].Call(store => store.Group<Journal>(tenant).ProposeAsync(new Journal.Append(1)).AsTask()));
        }

        Assert.InRange((MeasureMinute() - without) / Groups, long.MinValue, 10_000);
        Assert.All(members, member => Assert.Empty(member.Running!.Guards.Due.List()));

        long MeasureMinute()
        {
            world.Pass(TimeSpan.FromMinutes(1));
            var before = GC.GetAllocatedBytesForCurrentThread();
            world.Pass(TimeSpan.FromMinutes(1));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    });
}
