using Sampan.Health;
using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.ManyGroups;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.State;
using Sampan.Watches;

namespace Sampan.Lives.Tests.Watches;

/// <summary>A watch reports what has changed and no more, or says why it cannot.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class WatchTests(Simulator simulator)
{
    private static readonly GroupId _first = RegionNumber.ToGroup(RegionNumber.First);

    [Fact]
    public Task A_prefix_reports_keys_and_needs_a_scan_only_for_what_has_moved() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 3, async cluster =>
        {
            var store = await BeginAsync(cluster);
            await using var watch = store.WatchPrefixAsync("k/").GetAsyncEnumerator();
            Assert.Equal("scan k/ k0", await NextAsync(watch));
            Assert.Throws<InvalidOperationException>(() => watch.Current.Written);

            await store.WriteAsync(KeyWrite.Put("k/a", "1"), KeyWrite.Put("k/x", "1"), KeyWrite.Put("k0", "1"));
            await store.PutAsync("k/a", "2");
            Assert.Equal("k/a=2 k/x=1", await NextAsync(watch));

            await cluster.DecideAsync(1, Goal.OfSplit(target: 0, "k/m"u8.ToArray()));
            await cluster.WaitForAsync("(first) .. k/m", "k/m .. (last)");
            Assert.Equal("scan k/m k0", await NextAsync(watch));

            // The write that is undone has intents in both regions.
            await store.WriteAsync(
                KeyWrite.Put("k/b", "0"), KeyWrite.Put("k/y", "0"), KeyWrite.Put("k/z", "0").IfValue("never"));
            await store.PutAsync("k/x", "1", TimeSpan.FromSeconds(5));
            Assert.Equal("k/x=1", await NextAsync(watch));
            Assert.Equal("-k/x", await NextAsync(watch));
            await store.DeletePrefixAsync("k/");
            Assert.Equal("-k/a", await NextAsync(watch));
        }));

    [Fact]
    public Task An_idle_watch_lets_its_region_hibernate_and_leaves_no_journal() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 3, async cluster =>
        {
            var store = await BeginAsync(cluster);
            var region = ((Regions.RegionStore)cluster[1].Host.Find(_first)!.Shared!).Machines.Find(_first)!;
            Assert.Null(region.Journal);
            await using (var watch = store.WatchAsync("a").GetAsyncEnumerator())
            {
                Assert.True(await watch.MoveNextAsync());
                var next = watch.MoveNextAsync().AsTask();
                await world.PassAsync(TimeSpan.FromSeconds(5));
                var journal = region.Journal;
                var messages = 0;
                world.Sent = message => messages += message.Raft?.Group == _first ? 1 : 0;
                await world.PassAsync(TimeSpan.FromSeconds(70));
                Assert.Equal(0, messages);
                Assert.Same(journal, region.Journal);

                var begun = world.Now;
                await store.PutAsync("a", "1");
                Assert.True(await next);
                Assert.InRange(world.Now - begun, TimeSpan.Zero, TimeSpan.FromMilliseconds(150));
                Assert.NotEqual(0, messages);
            }

            await world.UntilAsync(() => Task.FromResult(region.Journal is null));
        }));

    [Fact]
    public Task A_hibernating_leader_that_is_cut_off_fails_its_watches_and_others_continue() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 3, async cluster =>
        {
            var store = await BeginAsync(cluster);
            var onLeader = cluster[1].KeyValues().WatchAsync("a").Skip(1).FirstAsync().AsTask();
            var onFollower = store.WatchAsync("a").Skip(1).FirstAsync().AsTask();
            await world.PassAsync(TimeSpan.FromSeconds(5));

            world.CutOff([cluster.ComputerOf(1)]);
            await store.PutAsync("a", "1");

            Assert.Equal("1", (await onFollower)?.Value.ToString());
            Assert.Equal(RaftErrorCode.TimedOut, (await Assert.ThrowsAsync<RaftException>(() => onLeader)).Code);
        }));

    [Fact]
    public Task A_leader_of_an_earlier_release_is_named() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 3, async cluster =>
        {
            var store = await BeginAsync(cluster);
            cluster[1].Host.Questions.Answer(Question.Poll, _ => []);

            var failure = await Assert.ThrowsAsync<RaftException>(() => store.WatchAsync("a").FirstAsync().AsTask());

            Assert.Matches("Store 1, .* runs a release without watches", failure.Message);
        }));

    [Fact]
    public Task A_store_refuses_polls_beyond_its_limit() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 1, async cluster =>
        {
            var polls = cluster[1].Host.Polls;
            await cluster[1].KeyValues().PutAsync("a", "1");
            var poll = new WatchPoll(Base.KeyRange.All, Cursor: default);
            poll = poll with { Cursor = (await polls.PollAsync(_first, poll, default)).Cursor };
            var open = Enumerable.Range(0, GroupAccess.GroupPolls.OpenMax)
                .Select(_ => polls.PollAsync(_first, poll, default).AsTask()).ToArray();

            var failure = await Assert.ThrowsAsync<RaftException>(
                () => polls.PollAsync(_first, poll, default).AsTask());

            Assert.Equal(RaftErrorCode.Busy, failure.Code);
            await cluster[1].KeyValues().PutAsync("a", "2");
            Assert.All(await Task.WhenAll(open), answer => Assert.Single(answer.Stale));
            Assert.Single((await polls.PollAsync(_first, poll, default)).Stale);
        }));

    [Fact]
    public Task A_store_without_a_replica_polls_a_group_that_moves() => simulator.RunAsync(world =>
    {
        var fleet = new Fleet(world, founders: 3);
        fleet.Create(1, 100, 1);
        var (store, group) = (fleet[3].Running!, new GroupId(100));
        var sender = new PollSender(
            store.Find(group)!.ChannelTo(group, store.Host), TimeSpan.FromMilliseconds(500), store.Time);
        var cursor = Finish(Poll(default));

        fleet.Do(1, one => one.Group<Journal>(100).AddMemberAsync(2));
        fleet.Do(2, one => one.Group<Journal>(100).RemoveMemberAsync(1));
        world.Await(() => fleet.Holders(100) is [2]);
        world.Pass(TimeSpan.FromSeconds(5));
        var moved = Finish(Poll(cursor));

        // The wait of an idle poll is longer than the request timeout.
        Assert.Equal(moved, Finish(Poll(moved)));
        var waiting = Poll(moved);
        world.Pass(TimeSpan.FromMilliseconds(300));
        Assert.False(waiting.IsCompleted);
        fleet.Append(2, 100);

        Assert.True(world.RunUntil(() => waiting.IsCompleted, TimeSpan.FromMilliseconds(500)));
        Assert.Equal(3, new[] { cursor, moved, Finish(waiting) }.Distinct().Count());

        Task<PollAnswer> Poll(WatchCursor after) => sender.SendAsync(new(Base.KeyRange.All, after), default).AsTask();

        WatchCursor Finish(Task<PollAnswer> poll)
        {
            var next = default(WatchCursor);
            Assert.Null(fleet[3].Call(async _ => next = (await poll).Cursor));
            return next;
        }
    });

    // Store 1 leads the only region. Returns the client of a follower.
    private static async Task<KeyValueStore> BeginAsync(KeyValueCluster cluster)
    {
        cluster.Endpoint = 2;
        await cluster.Placement.ProposeAsync(new PauseDecisions(DateTimeOffset.MaxValue));
        await cluster.LeadAsync(1, _first);
        await cluster[2].KeyValues().PutAsync("ready", "");
        return cluster[2].KeyValues();
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<KeyChanges> watch)
    {
        Assert.True(await watch.MoveNextAsync());
        var changes = watch.Current;
        return changes.NeedsScan
            ? $"scan {changes.From} {changes.To}"
            : string.Join(' ', changes.Written.Select(one => $"{one.Key}={one.Value}")
                .Concat(changes.Deleted.Select(key => $"-{key}")));
    }
}
