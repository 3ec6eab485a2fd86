using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.ManyGroups;

/// <summary>A store without a replica reaches a group with the guarantees of a member, or says what to use.</summary>
[Collection(Simulator.Shared)]
public sealed class ForwardingTests(Simulator simulator)
{
    [Fact]
    public Task Commands_IDs_and_queries_follow_a_group_that_moves() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 3);
        fleet.Create(1, 100, 1);
        var id = new CommandId("a", TimeSpan.FromHours(1));
        var group = fleet[3].Running!.Groups<Journal>().Get(100);
        Assert.Null(fleet[3].Call(async _ => Assert.Equal(0, await group.ProposeAsync(new Journal.Append(7), id))));

        fleet.Do(1, store => store.Group<Journal>(100).AddMemberAsync(2));
        fleet.Do(2, store => store.Group<Journal>(100).RemoveMemberAsync(1));
        world.Await(() => fleet.Holders(100) is [2]);
        fleet.Restart(1);

        Assert.All<ulong>([1, 3], caller => Assert.Null(fleet[caller].Call(async store =>
        {
            var moved = store.Groups<Journal>().Get(100);
            Assert.Equal(0, await moved.ProposeAsync(new Journal.Append(7), id));
            var conflict = await Assert.ThrowsAsync<RaftException>(
                () => moved.ProposeAsync(new Journal.Append(8), id).AsTask());
            Assert.Equal(RaftErrorCode.IdConflict, conflict.Code);
            Assert.Equal(1, await moved.ReadAsync(new Fleet.Count()));
            Assert.Equal(1, await moved.ReadAsync(new Fleet.Count(), ReadConsistency.Local));
        })));
    });

    [Fact]
    public Task Commands_are_applied_once_and_in_order_while_members_crash() => simulator.RunAsync(world =>
    {
        var fleet = Found(world);
        var receipts = new Receipts(world, 100, IJournals.InMemory);
        for (var i = 0; i < 12; i++)
        {
            var burst = receipts.WriteBurstAsync(fleet[4].Running!);
            world.Pass(world.UpTo(0.03));
            var victim = world.Choose<ulong>([1, 2, 3]);
            fleet[victim].Kill();
            world.Await(burst);
            fleet.Start(victim);
            fleet.AwaitHealth(1, 2, 3);
        }

        fleet.Do(1, async store => Assert.Equal(12 * 8, (await receipts.ReadAsync(store)).Length));
    });

    [Fact]
    public Task A_command_whose_answer_is_lost_has_an_unknown_outcome() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 2);
        fleet.Create(1, 100, 1);
        var group = fleet[2].Running!.Group<Journal>(100);
        fleet.Do(2, _ => group.ProposeAsync(new Journal.Append(1)).AsTask());
        fleet[1].Computer.Hang(TimeSpan.FromSeconds(1));
        var call = group.ProposeAsync(new Journal.Append(2)).AsTask();
        world.Pass(TimeSpan.FromMilliseconds(100));

        fleet[1].Kill();

        world.Await(() => call.IsCompleted);
        Assert.Equal(RequestOutcome.Unknown, Assert.IsType<RaftException>(call.Exception?.InnerException).Outcome);
    });

    [Fact]
    public Task A_member_that_is_cut_off_or_hangs_delays_no_request_beyond_its_limit() => simulator.RunAsync(world =>
    {
        var fleet = Found(world);
        Assert.Null(Append());
        var first = fleet[4].Running!.Routes.FirstOf(new(100)).Value;
        world.CutOff([fleet[first].Computer]);
        world.Pass(TimeSpan.FromSeconds(5));
        Assert.Null(Append());
        world.Heal();
        fleet.AwaitHealth(1, 2, 3);

        fleet[fleet[4].Running!.Routes.FirstOf(new(100)).Value].Computer.Hang(TimeSpan.FromMinutes(5));
        Append();
        world.Pass(TimeSpan.FromSeconds(10));
        Assert.Null(Append());

        string? Append() =>
            fleet[4].Call(store => store.Group<Journal>(100).ProposeAsync(new Journal.Append(1)).AsTask());
    });

    [Fact]
    public Task What_needs_a_replica_says_what_to_use() => simulator.RunAsync(world =>
    {
        var fleet = Found(world);
        fleet.Restart(4);
        var group = fleet[4].Running!.Group<Journal>(100);

        Assert.Contains(
            "Group 100 is on the stores 1, 2, 3, and not on store 4. Only a voter can lead.",
            fleet[4].Call(_ => group.LeadAsync(_ => Task.CompletedTask, default)));
        Assert.Contains("Add a query", fleet[4].Call(_ => group.ReadAsync(state => state.Entries.Count).AsTask()));
        Assert.Contains("A watch needs", fleet[4].Call(_ => group.WatchAsync(_ => 0).FirstAsync().AsTask()));
        Assert.Contains(
            "has not been created",
            fleet[4].Call(store => store.Group<Journal>(101).ProposeAsync(new Journal.Append(1)).AsTask()));
    });

    [Fact]
    public Task A_member_refuses_what_it_cannot_read_and_a_failed_group_answers_at_once() => simulator.RunAsync(world =>
    {
        var fleet = Found(world);
        var groups = new SampanGroups();
        groups.AddGroups<Journal>(100, 999).Command<Journal.Append>("append").Command<Clear>("clear");
        fleet[4].Kill();
        fleet[4].Start(fleet.SettingsOf(4), groups);

        fleet.Do(4, async store =>
        {
            var group = store.Group<Journal>(100);
            await group.ProposeAsync(new Journal.Append(1));
            Task<int>[] calls = [.. Enumerable.Range(0, 4).Select(
                i => group.ProposeAsync<int>(i == 2 ? new Clear() : new Journal.Append(1)).AsTask())];
            Assert.Equal(RaftErrorCode.UnknownCommand, (await Assert.ThrowsAsync<RaftException>(() => calls[2])).Code);
            Assert.Equal(await calls[1] + 1, await calls[3]);

            var bug = await Assert.ThrowsAsync<RaftException>(
                () => group.ProposeAsync(new Journal.Append(-1)).AsTask());
            Assert.Equal(RaftErrorCode.Poisoned, bug.Code);
        });
    });

    private static Fleet Found(World world)
    {
        var fleet = new Fleet(world, founders: 4);
        fleet.Create(4, 100, 1, 2, 3);
        fleet.AwaitHealth(1, 2, 3);
        return fleet;
    }

    private sealed record Clear : ICommand<Journal, int>
    {
        public int Apply(Journal state, CommandContext context) => state.Entries.RemoveAll(_ => true);
    }
}
