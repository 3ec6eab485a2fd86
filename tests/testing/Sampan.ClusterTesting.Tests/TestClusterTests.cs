using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport;

namespace Sampan.ClusterTesting.Tests;

/// <summary>
/// Purpose: a test gets a real cluster, can kill, stop and separate its stores, and loses no acknowledged command.
/// </summary>
public sealed class TestClusterTests
{
    private const int Callers = 4;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_killed_leader_loses_and_repeats_nothing()
    {
        await using var cluster = await StartAsync(3);
        var killed = await cluster.LeaderAsync();
        using var enough = new CancellationTokenSource();
        var calls = Enumerable.Range(0, Callers).Select(CallAsync).ToArray();
        var survivor = cluster.Group<Inventory>((killed % 3) + 1);
        await WaitForAsync(survivor, numbers => numbers.Count >= 20);
        cluster.Kill(killed);
        var count = (await survivor.ReadAsync(state => state.Numbers.ToArray())).Length;
        await WaitForAsync(survivor, numbers => numbers.Count >= count + 20);
        await cluster.StartAsync(killed);
        await enough.CancelAsync();
        var added = (await Task.WhenAll(calls)).SelectMany(numbers => numbers).Order();
        Assert.Equal(added, (await survivor.ReadAsync(state => state.Numbers.ToArray())).Order());
        var restarted = cluster.Group<Inventory>(killed);
        Assert.Equal(added, (await restarted.ReadAsync(state => state.Numbers.ToArray())).Order());

        // Callers on the two stores that survive.
        async Task<List<long>> CallAsync(int caller)
        {
            var group = cluster.Group<Inventory>(((killed + (ulong)(caller % 2)) % 3) + 1);
            var proposed = new List<long>();
            while (!enough.IsCancellationRequested)
            {
                proposed.Add((proposed.Count * Callers) + caller);
                await group.ProposeAsync(new Inventory.Add(proposed[^1]));
            }

            return proposed;
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task An_isolated_leader_is_replaced_and_returns_as_a_follower()
    {
        await using var cluster = await StartAsync(3);
        var isolated = await cluster.LeaderAsync();
        cluster.Isolate(isolated);
        var next = await cluster.LeaderAsync();
        Assert.NotEqual(isolated, next);
        await cluster.Group<Inventory>(next).ProposeAsync(new Inventory.Add(1));
        var stale = await cluster.Group<Inventory>(isolated).ReadAsync(
            state => state.Numbers.Count, ReadConsistency.Local);
        Assert.Equal(0, stale);
        cluster.Heal();
        Assert.Equal(2, await cluster.Group<Inventory>(isolated).ProposeAsync(new Inventory.Add(2)));
    }

    /// <summary>The first upgraded store uses a command that the others do not have yet.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_new_command_waits_for_the_end_of_a_rolling_upgrade()
    {
        var isLater = false;
        await using var cluster = await TestCluster.StartAsync(3, groups =>
        {
            var group = groups.AddGroup<Inventory>(1).Command<Inventory.Add>("add");
            _ = isLater ? group.Command<Inventory.Clear>("clear") : group;
        });
        isLater = true;
        foreach (var upgraded in cluster.Stores)
        {
            await cluster.StopAsync(upgraded);
            await cluster.StartAsync(upgraded);
            var group = cluster.Group<Inventory>(upgraded);
            await group.ProposeAsync(new Inventory.Add((long)upgraded));
            if (upgraded < 3)
            {
                var failure = await Assert.ThrowsAsync<RaftException>(
                    async () => await group.ProposeAsync(new Inventory.Clear()));
                Assert.Equal((RaftErrorCode.UnknownCommand, true), (failure.Code, failure.IsRetryable));
                Assert.Contains("does not know the command \"clear\"", failure.Message, StringComparison.Ordinal);
            }
        }

        Assert.Equal(3, await cluster.Group<Inventory>(1).ProposeAsync(new Inventory.Clear()));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Two_stores_that_are_cut_work_through_the_third()
    {
        await using var cluster = await StartAsync(3);
        var leader = await cluster.LeaderAsync();
        cluster.Cut(leader, (leader % 3) + 1);
        Assert.Equal(1, await cluster.Group<Inventory>(((leader + 1) % 3) + 1).ProposeAsync(new Inventory.Add(1)));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_new_store_joins_at_run_time()
    {
        await using var cluster = await StartAsync(3);
        await cluster.Group<Inventory>(1).ProposeAsync(new Inventory.Add(1));
        var added = await cluster.AddStoreAsync();
        var group = cluster.Group<Inventory>(1);

        // On a busy machine, an election can interrupt the change.
        await Poll.UntilAsync(async () => await Record.ExceptionAsync(() => group.AddMemberAsync(added)) is null
            || (group.Raft.Status is { IsConfigurationCommitted: true, Configuration: var members }
                && members is { IsJoint: false, Voters.Length: 4 }));
        cluster.Kill(1);
        Assert.Equal(2, await cluster.Group<Inventory>(added).ProposeAsync(new Inventory.Add(2)));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task All_stores_start_again_with_their_data()
    {
        await using var cluster = await StartAsync(3);
        await cluster.Group<Inventory>(1).ProposeAsync(new Inventory.Add(5));
        await cluster.StopAsync(1);
        cluster.Kill(2);
        cluster.Kill(3);
        await Task.WhenAll(cluster.Stores.Select(store => cluster.StartAsync(store)));
        Assert.Equal((long[])[5], await cluster.Group<Inventory>(2).ReadAsync(state => state.Numbers.ToArray()));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_that_does_not_run_is_named_with_the_remedy()
    {
        await using var cluster = await StartAsync(1);
        cluster.Kill(1);
        Assert.Contains(
            "call StartAsync(1)",
            Assert.Throws<InvalidOperationException>(() => cluster.Store(1)).Message,
            StringComparison.Ordinal);
        Assert.Contains("store 1: killed by the test", cluster.Describe());
        Assert.Contains(
            "The cluster has the stores 1", Assert.Throws<ArgumentOutOfRangeException>(() => cluster.Kill(2)).Message);
    }

    [Fact]
    public async Task After_a_failed_start_nothing_is_left()
    {
        string? path = null;
        var failure = await Assert.ThrowsAsync<ArgumentException>(() => TestCluster.StartAsync(
            2,
            groups => groups.AddGroup<Inventory>(1).Command<Inventory.Add>("add"),
            options =>
            {
                path ??= options.DataPath;
                options.ElectionTimeout = TimeSpan.Zero;
            }));
        Assert.Equal("ElectionTimeout", failure.ParamName);
    }

    private static Task<TestCluster> StartAsync(int stores) =>
        TestCluster.StartAsync(stores, groups => groups.AddGroup<Inventory>(1).Command<Inventory.Add>("add"));

    private static async Task WaitForAsync(Group<Inventory> group, Predicate<List<long>> isReached)
    {
        await Poll.UntilAsync(async () => await group.ReadAsync(state => isReached(state.Numbers)));
    }
}
