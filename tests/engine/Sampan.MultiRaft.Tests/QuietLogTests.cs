using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>A group with an <see cref="IDurableStateMachine"/> keeps no long log when its writes have ended.</summary>
public sealed class QuietLogTests
{
    private static readonly TimeSpan _long = TimeSpan.FromSeconds(60);

    private readonly HostCluster _cluster = new(
        3, options => options with { SnapshotEntries = 20, SnapshotGrowthPercent = 0, CompactionMarginEntries = 15 });

    private readonly HostUnderTest[] _stores;
    private readonly HostUnderTest _leader;

    public QuietLogTests()
    {
        _stores = [_cluster[1], _cluster[2], _cluster[3]];
        Array.ForEach(_stores, store => store.SaveEvery = 1);
        _cluster.Create(1);
        _leader = _cluster.Leader(1)!; // Create waits for it.
    }

    [Fact]
    public void Each_replica_keeps_only_the_last_entries_and_starts_from_them()
    {
        Write(70);
        Assert.InRange(LengthOf(_leader), 30UL, 70UL);
        _cluster.Run(_long);
        Assert.All(_stores, store => Assert.Equal(1UL, LengthOf(store)));

        var follower = _stores.First(store => store != _leader);
        follower.Stop();
        Write(3);
        _cluster.Run(_long);
        follower.Start();
        _cluster.RunUntil(() => follower.Commands(1).Count == 73);
        Assert.Equal(0, follower.Machines[new GroupId(1)].Installs);
    }

    [Fact]
    public void A_short_log_stays()
    {
        Write(10);
        _cluster.Run(_long);
        Assert.Equal(1UL, _leader.Group(1).Status.FirstIndex);
    }

    [Fact]
    public void The_log_stays_until_the_state_is_durable()
    {
        Write(70);
        var saved = _leader.Durable;
        _leader.Durable = null;
        _cluster.Run(_long);
        Assert.InRange(LengthOf(_leader), 30UL, 70UL);

        _leader.Durable = saved;
        _cluster.Run(_long);
        Assert.Equal(1UL, LengthOf(_leader));
    }

    [Fact]
    public void A_follower_that_was_away_gets_a_snapshot()
    {
        Write(65);
        var follower = _stores.First(store => store != _leader);
        follower.Stop();
        Write(5);
        _cluster.Run(_long);
        follower.Start();
        _cluster.RunUntil(() => follower.Commands(1).Count == 70);
        Assert.Equal(1, follower.Machines[new GroupId(1)].Installs);
    }

    private static ulong LengthOf(HostUnderTest store) =>
        store.Group(1).Status.LastIndex + 1 - store.Group(1).Status.FirstIndex;

    // One at a time, so that each replica applies them so.
    private void Write(int commands)
    {
        for (var i = 0; i < commands; i++)
        {
            _cluster.Fill(_leader, 1);
            _cluster.Run(TimeSpan.FromMilliseconds(100));
        }
    }
}
