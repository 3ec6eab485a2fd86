using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Members;
using Sampan.Model;

namespace Sampan.Lives.Tests.ManyGroups;

/// <summary>One call moves all groups off a store, and leaves none of them weaker.</summary>
[Collection(Simulator.Shared)]
public sealed class DrainTests(Simulator simulator)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_groups_move_to_the_stores_with_the_fewest_groups(bool isDown) => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 5, version: 1);
        for (var group = 100UL; group < 104; group++)
        {
            fleet.Create(1, group, 1, 2, 3);
            fleet.AssertIsOneGroup(group);
        }

        if (isDown)
        {
            fleet[3].Kill();
            world.Pass(TimeSpan.FromSeconds(5));
        }

        Assert.Null(fleet[5].Call(async store => Assert.Equal(5, await store.DrainAsync(3))));
        Assert.Null(fleet[5].Call(async store => Assert.Equal(0, await store.DrainAsync(3))));

        fleet[3].Kill();
        Assert.Equal([5, 5, 3, 3], fleet.Running.Select(store => store.Raft.List().Count));
        fleet.AssertIsOneGroup(103);
        Assert.Equal(6, fleet.Append(1, 103));
    });

    [Fact]
    public Task A_drained_store_gets_no_further_group_after_its_restart() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 5);
        fleet.Create(1, 100, 1);
        fleet.Create(1, 101, 3, 4, 5);
        fleet.Append(1, 100);
        Assert.Null(fleet[1].Call(async store => Assert.Equal(1, await store.DrainAsync(1))));
        world.Await(() => fleet.Holders(100) is [2]);
        fleet.Restart(1);

        fleet.Create(1, 102);
        fleet.AssertIsOneGroup(102);
        fleet.Do(2, store => store.DrainAsync(2));

        Assert.Empty(fleet[1].Running!.Raft.List());
        Assert.Equal(1, fleet.Append(fleet.Holders(100)[^1], 100));
    });

    [Fact]
    public Task A_group_keeps_its_voters_until_a_new_store_takes_it() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 3, version: 1);
        fleet.Create(1, 100, 1, 2);
        fleet.Do(1, store => store.Group<Journal>(100).Raft
            .ChangeMembershipAsync(MembershipChange.AddLearner(new StoreId(3)), default).AsTask());
        fleet.Append(3, 100);

        var refusal = fleet[1].Call(store => store.DrainAsync(3));

        Assert.Contains("1 of 2 groups", refusal);
        Assert.Contains("Store 3", refusal);
        Assert.Contains("group 1: no other store", refusal);
        world.Await(() => fleet.Holders(100) is [1, 2]);
        fleet.Listed.Add(4);
        fleet.Start(4);
        fleet.Do(1, store => store.DrainAsync(3, to: 4));
        world.Await(() => fleet.Holders(1) is [1, 2, 4]);
        fleet.AssertIsOneGroup(1);
    });

    [Fact]
    public Task Two_silent_stores_may_share_a_group() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 5, version: 1);
        fleet.Create(4, 100, 4, 5);
        fleet[4].Kill();
        fleet[5].Kill();
        world.Pass(TimeSpan.FromSeconds(5));

        Assert.Contains("neither it nor store 5 answers", fleet[1].Call(store => store.DrainAsync(4)));
        fleet.Do(1, async store => Assert.Equal([5], (await GroupInventory.TakeAsync(store, default)).SilentStores
            .Except([4UL])));
    });

    [Theory]
    [InlineData(false, false, true, 3, "None")]
    [InlineData(true, true, true, 0, "Replace")]
    [InlineData(true, false, true, 3, "Replace")]
    [InlineData(true, true, false, 3, "Remove")]
    [InlineData(true, true, false, 2, "Refuse")]
    [InlineData(true, false, false, 1, "Remove")]
    public void A_voter_leaves_only_with_a_successor_or_three_other_voters(
        bool isMember, bool isVoter, bool hasSuccessor, int otherVoters, string step) =>
        Assert.Equal(step, $"{new DrainFacts(isMember, isVoter, hasSuccessor, otherVoters).Decide()}");
}
