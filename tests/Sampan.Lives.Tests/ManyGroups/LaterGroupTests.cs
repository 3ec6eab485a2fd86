using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.ManyGroups;

/// <summary>A group that a later version declares begins on the current voters, whatever the founders were.</summary>
[Collection(Simulator.Shared)]
public sealed class LaterGroupTests(Simulator simulator)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_instances_stay_ready_after_a_founder_has_left(bool staysListed) => simulator.RunAsync(world =>
    {
        var fleet = ReplaceFounder(world);
        fleet[1].Kill();
        fleet.Listed.RemoveAll(id => id == 1 && !staysListed);

        fleet.Version = 2;
        foreach (var id in (ulong[])[4, 3])
        {
            fleet.Restart(id);
            fleet.AwaitHealth(id);
        }

        fleet.Restart(2);
        fleet.Append(3, group: 1);
        for (var i = 0; i < 100; i++)
        {
            Assert.Null(fleet[3].FindProblem());
            world.Pass(TimeSpan.FromMilliseconds(50));
        }

        fleet.AssertIsOneGroup(2);
    });

    [Fact]
    public Task A_founder_that_was_removed_creates_nothing() => simulator.RunAsync(world =>
    {
        var fleet = ReplaceFounder(world);
        world.Await(() => fleet.Holders(1) is [2, 3, 4]);

        fleet.Version = 2;
        Array.ForEach<ulong>([1, 2, 3, 4], fleet.Restart);

        fleet.AssertIsOneGroup(2);
        Assert.Equal([2, 3, 4], fleet.Holders(2));
    });

    [Fact]
    public Task A_new_member_does_not_create_a_group_again_whose_stores_are_silent() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 3, version: 2);
        fleet.Append(1, group: 2);
        fleet.Listed.AddRange([4, 5, 6]);
        foreach (var id in (ulong[])[4, 5, 6])
        {
            fleet.Start(id);
            fleet.Do(1, store => store.Group<Journal>(1).AddMemberAsync(id));
        }

        fleet[4].Kill();
        world.CutOff([fleet[1].Computer, fleet[2].Computer, fleet[3].Computer]);
        fleet.Start(4);
        world.Pass(TimeSpan.FromSeconds(20));

        Assert.Equal([1, 2, 3], fleet.Holders(2));
        Assert.Contains("store 1 does not answer", fleet[4].Running!.Obstacle);
        world.Heal();
        world.Await(() => fleet[4].FindProblem()?.Contains("not a member of group 2: a membership") == true);
    });

    [Fact]
    public Task The_first_declared_group_begins_on_all_stores() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 2);
        fleet.Create(1, 100);
        fleet.Append(1, 100);
        fleet.Listed.Add(3);
        fleet.Version = 1;

        fleet.Start(3);
        Array.ForEach<ulong>([1, 2], fleet.Restart);

        fleet.AssertIsOneGroup(1);
    });

    private static Fleet ReplaceFounder(World world)
    {
        var fleet = new Fleet(world, founders: 3, version: 1);
        fleet.Listed.Add(4);
        fleet.Start(4);
        fleet.Do(2, store => store.Group<Journal>(1).ReplaceMemberAsync(1, 4));
        return fleet;
    }
}
