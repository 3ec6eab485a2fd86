using Sampan.Health;
using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Members;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.ManyGroups;

/// <summary>One call on any store creates a group, and no sequence of calls creates two with one number.</summary>
[Collection(Simulator.Shared)]
public sealed class OneCallTests(Simulator simulator)
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task The_first_group_survives_the_loss_of_a_voter_as_soon_as_it_is_created(ulong lost) =>
        simulator.RunAsync(world =>
        {
            var fleet = new Fleet(world, founders: 3);
            fleet.Create(1, group: 100);
            fleet[lost].Kill();

            Assert.Equal(0, fleet.Append(lost == 1 ? 2UL : 1, group: 100));
        });

    [Fact]
    public Task Stores_that_share_a_group_start_the_next_one_at_once() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 3, version: 1);
        var begin = world.Timeline.Now;

        Array.ForEach<ulong>([100, 101, 102, 103, 104], group => fleet.Create(1, group));

        Assert.InRange(world.Timeline.Now.Since(begin).TotalSeconds, 0, 1);
    });

    [Fact]
    public Task A_voter_must_be_in_the_settings() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 3);

        var refusal = fleet[1].Call(store => store.Groups<Journal>().CreateAsync(100, [1, 2, 77]));

        Assert.Contains("voter 77", refusal);
        Assert.Contains("are 1, 2, 3", refusal);
        Assert.Empty(fleet.Holders(100));
    });

    [Fact]
    public Task A_group_that_has_never_started_is_deleted_without_its_lost_voter() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 3);
        fleet[3].Kill();
        fleet.Create(1, 100, 1, 2, 3);
        world.Pass(TimeSpan.FromSeconds(10));
        Assert.NotNull(fleet[1].FindProblem());

        Assert.Null(fleet[2].Call(store => store.Groups<Journal>().DeleteAsync(100)));
        fleet.AwaitHealth(1, 2);

        // This store had the same call under way.
        fleet[1].Kill();
        fleet[2].Kill();
        fleet.Start(3);
        fleet.Create(3, 100, 1, 2, 3);
        fleet.Start(1);
        fleet.Start(2);
        world.Await(() => fleet.Holders(100) is []);
        fleet.Create(1, group: 101);
    });

    [Fact]
    public Task A_store_that_running_stores_have_listed_gets_the_next_group() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 3);
        fleet.Create(1, group: 100);
        fleet.Listed.Add(4);
        fleet.Running.ToList().ForEach(store => store.SetStores(fleet.SettingsOf(1).Stores));
        fleet.Start(4);

        fleet.Create(1, group: 101);

        fleet.AssertIsOneGroup(101);
        Assert.Contains(4UL, fleet.Holders(101));
    });

    [Fact]
    public Task Groups_go_to_the_stores_with_the_fewest_groups() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 5);
        fleet.Create(5, 100, 1, 2);
        Assert.Equal([1, 2], fleet.Holders(100));
        fleet.Create(1, 101);
        Assert.Equal([3, 4, 5], fleet.Holders(101));

        fleet.Do(1, store => Task.WhenAll(
            Enumerable.Range(200, 10).Select(group => store.Groups<Journal>().CreateAsync((ulong)group))));

        // A call can miss or double a group that is created while it asks the stores.
        Assert.All(fleet.Running, store => Assert.InRange(store.Raft.List().Count, 6, 8));
        fleet.AssertIsOneGroup(209);
    });

    [Fact]
    public Task Concurrent_calls_with_different_voters_create_one_group() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 6);
        world.Pass(TimeSpan.FromSeconds(3));
        var calls = new List<Task>();
        for (var group = 100UL; group < 108; group++)
        {
            calls.AddRange(
                fleet[1].Running!.Groups<Journal>().CreateAsync(group, [4, 5, 6]),
                fleet[6].Running!.Groups<Journal>().CreateAsync(group, [1, 2, 3]),
                fleet[3].Running!.Groups<Journal>().CreateAsync(group));
        }

        world.Await(Task.WhenAll(calls));

        Assert.All(Enumerable.Range(100, 8), group => Assert.Equal(3, fleet.Holders((ulong)group).Length));
        fleet.AssertIsOneGroup(100);
    });

    [Fact]
    public Task A_store_forgets_a_claim_that_another_one_has_displaced() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 1);
        fleet.Do(1, async store =>
        {
            var earlier = await ClaimAsync(store, 1, [1]);
            await ClaimAsync(store, 1, [2]);
            await ClaimAsync(store, 1, [1]);
            Assert.Equal([0], await FoundAsync(store, 1, earlier));
        });

        Assert.Empty(fleet.Holders(100));
    });

    [Fact]
    public Task No_replica_is_created_while_any_store_has_lost_the_claim() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 3);
        var ticket = 0UL;
        fleet[3].Running!.Host.Questions.Answer(
            Question.Claim, _ => new ClaimAnswer(ReplicaStage.None, ++ticket, []).Encode());

        var refusal = fleet[1].Call(store => store.Groups<Journal>().CreateAsync(100, [2]));

        Assert.Contains("store 3 has not confirmed", refusal);
        Assert.Empty(fleet.Holders(100));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task An_interrupted_creation_keeps_its_voters(bool isRepeated) => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 5);
        fleet.Create(1, 101, 3, 4, 5);
        fleet.Do(1, async store => await FoundAsync(store, 5, await ClaimAsync(store, 5, [3, 4, 5])));
        Assert.Equal([5], fleet.Holders(100));

        if (isRepeated)
        {
            // The store with the replica would finish the creation only after two seconds.
            var call = fleet[2].Running!.Groups<Journal>().CreateAsync(100);
            Assert.True(world.RunUntil(() => call.IsCompletedSuccessfully, TimeSpan.FromSeconds(1)));
            Assert.Equal([3, 4, 5], fleet.Holders(100));
        }

        fleet.AssertIsOneGroup(100);
    });

    [Fact]
    public Task A_crash_at_any_moment_of_a_call_leaves_one_group() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 5);
        for (var group = 100UL; group < 106; group++)
        {
            var (caller, victim) = (world.Choose(fleet.Listed), world.Choose(fleet.Listed));
            _ = fleet[caller].Running!.Groups<Journal>().CreateAsync(group);
            world.Pass(world.UpTo(0.02));
            fleet[victim].Kill();
            fleet.Start(victim);

            fleet.Create(world.Choose(fleet.Listed), group);

            fleet.AssertIsOneGroup(group);
        }
    });

    [Fact]
    public Task A_silent_store_delays_only_new_numbers_without_named_voters() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 4);
        fleet.Create(1, 100, 4);
        fleet.Create(1, 101, 2, 3, 4);
        fleet.Append(2, 101);
        fleet[4].Kill();

        Assert.Contains(
            "store 4 does not answer", fleet[1].Call(store => store.Groups<Journal>().CreateAsync(100)));
        Assert.Empty(fleet.Holders(100));
        Assert.Null(fleet[1].Call(store => store.Groups<Journal>().CreateAsync(101)));
        Assert.Null(fleet[1].Call(store => store.Groups<Journal>().CreateAsync(102, [1, 2, 3])));
        fleet.AssertIsOneGroup(102);
    });

    [Fact]
    public Task A_store_with_a_hung_disk_gets_no_group_and_delays_none() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 4, version: 1);
        fleet.Create(1, 100, 1, 2, 3);
        fleet[4].Computer.Hang(TimeSpan.FromMinutes(5));
        fleet.Append(1, group: 1);
        world.Pass(TimeSpan.FromSeconds(10));

        Assert.Null(fleet[1].Call(store => store.Groups<Journal>().CreateAsync(101)));

        Assert.Equal([1, 2, 3], fleet.Holders(101));
    });

    [Fact]
    public Task A_lost_disk_does_not_begin_a_second_group() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 5);
        fleet.Create(1, 100, 1, 2, 3);
        fleet.AssertIsOneGroup(100);
        fleet[3].Kill();
        fleet[3].Computer.Wipe();
        fleet.Start(3);
        world.Pass(TimeSpan.FromSeconds(3));

        // The stores that have the group refuse the connections of the empty store.
        Assert.Contains("does not answer", fleet[3].Call(store => store.Groups<Journal>().CreateAsync(100)));
        Assert.Null(fleet[4].Call(store => store.Groups<Journal>().CreateAsync(100)));
        Assert.Equal([1, 2], fleet.Holders(100));

        fleet.Do(1, store => store.ReadmitAsync(3));
        fleet.Create(3, 101);
        fleet.AssertIsOneGroup(101);
    });

    [Fact]
    public Task A_used_number_is_refused_for_other_voters_and_after_its_deletion() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 4);
        fleet.Create(1, 100, 1, 2);
        fleet.Append(1, 100);
        world.Pass(TimeSpan.FromSeconds(3));
        Assert.Contains(
            "already exists on the stores 1, 2",
            fleet[3].Call(store => store.Groups<Journal>().CreateAsync(100, [3, 4])));

        fleet.Do(4, store => store.Groups<Journal>().DeleteAsync(100));
        Array.ForEach<ulong>([1, 2], fleet.Restart);

        fleet.Do(3, async store => Assert.Contains(
            "was deleted",
            (await Assert.ThrowsAsync<RaftException>(() => store.Groups<Journal>().CreateAsync(100))).Message));
        Assert.Empty(fleet.Holders(100));
        fleet.Do(3, store => Assert.ThrowsAsync<ArgumentException>(() => store.Groups<Journal>().CreateAsync(101, [])));
    });

    [Fact]
    public void A_group_is_founded_only_if_no_store_has_or_may_have_it()
    {
        bool[] both = [false, true];
        var steps =
            from isStarted in both
            from wasRemoved in both
            from hasSilent in both
            from isNamedVoter in both
            select new FoundingFacts(isStarted, wasRemoved, hasSilent, isNamedVoter).Decide();

        Assert.Equal(
            "Found Found Wait Found Refuse Refuse Wait Wait Use Use Use Use Use Use Use Use", string.Join(' ', steps));
    }

    private static async Task<ulong> ClaimAsync(SampanStore from, ulong store, ulong[] voters)
    {
        byte[] body = [.. StoreQuestions.Encode(100), .. StoreList.Encode(voters)];
        var answers = await from.Host.Questions.AskAsync([store], Question.Claim, body, default);
        return ClaimAnswer.Decode(answers[store]).Ticket;
    }

    private static async Task<byte[]> FoundAsync(SampanStore from, ulong store, ulong ticket) =>
        (await from.Host.Questions.AskAsync([store], Question.Founding, StoreQuestions.Encode(100, ticket), default))
            [store];
}
