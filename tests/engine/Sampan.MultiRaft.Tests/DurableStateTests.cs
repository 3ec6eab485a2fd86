using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Tests <see cref="IDurableStateMachine"/>: its log is compacted without writing its state, which is written only for
/// a member that needs it or on request.
/// </summary>
public sealed class DurableStateTests
{
    [Fact]
    public void The_log_is_compacted_without_writing_the_state()
    {
        var cluster = Started(1, saveEvery: 1);
        var frozen = CountFrozen(cluster[1]);
        cluster.Fill(cluster[1], 30);
        cluster.Settle();
        Assert.True(cluster[1].Group(1).Status.FirstIndex > 20);
        Assert.Empty(frozen);
        cluster[1].Stop();
        cluster[1].Start();
        cluster.RunUntil(() => cluster.Leader(1) is not null);
        cluster.Fill(cluster[1], 1);
        Assert.Equal(31, cluster[1].Commands(1).Count);
        Assert.Equal(0, cluster[1].Machines[new GroupId(1)].Installs);
        Assert.Empty(cluster[1].Remarks);
    }

    [Fact]
    public void The_log_keeps_what_is_not_durable()
    {
        var cluster = Started(1, saveEvery: 40);
        cluster.Fill(cluster[1], 35);
        cluster.Settle();
        Assert.Equal(1UL, cluster[1].Group(1).Status.FirstIndex);
        Assert.Equal(0, cluster[1].Snapshots.Count);

        // The log is compacted to the older of two positions. Both are near the durable indexes 40 and 80.
        cluster.Fill(cluster[1], 50);
        cluster.Settle();
        Assert.InRange(cluster[1].Group(1).Status.FirstIndex, 36UL, 41UL);
        cluster[1].Stop();
        cluster[1].Start();
        cluster.RunUntil(() => cluster.Leader(1) is not null && cluster[1].Commands(1).Count == 85);
    }

    /// <summary>The leader takes one snapshot, and the log behind it stays until the follower has it.</summary>
    [Fact]
    public void A_follower_that_lags_gets_the_state()
    {
        var cluster = Started(3, saveEvery: 1);
        var leader = cluster.Leader(1)!; // Started waits for it.
        var away = cluster[leader.Store.Value == 3 ? 2 : 3];
        for (var round = 1; round <= 2; round++)
        {
            var frozen = CountFrozen(leader);
            away.Stop();
            cluster.Fill(leader, 30);
            cluster.RunUntil(() => leader.Group(1).Status.FirstIndex > (ulong)(30 * round) - 10);
            Assert.Empty(frozen);
            away.Start();
            cluster.RunUntil(() => away.Commands(1).Count == 30 * round);
            Assert.Single(frozen);
            Assert.Equal(1, away.Machines[new GroupId(1)].Installs);
        }
    }

    /// <summary>
    /// The follower has a snapshot without state at the very index of the one that the leader sends. They must not be
    /// mistaken for each other.
    /// </summary>
    [Fact]
    public void A_follower_that_lost_its_data_gets_the_state()
    {
        var cluster = Started(3, saveEvery: 1);
        var leader = cluster.Leader(1)!; // Started waits for it.
        var away = cluster[leader.Store.Value == 3 ? 2 : 3];
        for (var i = 0; i < 29; i++)
        {
            // The follower applies each command alone, and so has a position after every fifth entry.
            cluster.Fill(leader, 1);
            cluster.Run(TimeSpan.FromMilliseconds(100));
        }

        cluster.RunUntil(() => away.Group(1).Status.FirstIndex > 20);
        Assert.Equal(30UL, away.Log.Recover().Groups.Single().Snapshots[^1].Last.Index);
        away.Stop();
        away.Durable = null;
        away.Start();
        cluster.RunUntil(() => away.Commands(1).Count == 29);
        Assert.Equal(1, away.Machines[new GroupId(1)].Installs);
        Assert.Contains(
            away.Remarks,
            remark => remark.Contains("It needs a snapshot from its leader", StringComparison.Ordinal));

        // The received snapshot has the state, so a restart before it is durable in the state machine is harmless.
        away.Stop();
        away.Durable = null;
        away.Start();
        cluster.RunUntil(() => away.Commands(1).Count == 29);
    }

    [Fact]
    public void An_only_voter_that_lost_its_data_stops()
    {
        var cluster = Started(1, saveEvery: 1);
        cluster.Fill(cluster[1], 30);
        cluster.Settle();
        cluster[1].Stop();
        cluster[1].Durable = ([.. cluster[1].Commands(1).Take(2)], 3);
        cluster[1].Start();
        Assert.Contains("it ends at index 3", cluster[1].Group(1).Status.Failure, StringComparison.Ordinal);
    }

    /// <summary>
    /// A snapshot on request contains the state, so the store can start from it alone. It is deleted when the log is
    /// compacted twice after it, and the next follower causes a new one.
    /// </summary>
    [Fact]
    public void A_requested_snapshot_has_the_state()
    {
        var cluster = Started(1, saveEvery: 1);
        cluster.Fill(cluster[1], 12);
        var frozen = CountFrozen(cluster[1]);
        cluster.TakeSnapshot(cluster[1]);
        cluster.TakeSnapshot(cluster[1]);
        Assert.Single(frozen);
        cluster[1].Stop();
        cluster[1].Durable = null;
        cluster[1].Start();
        cluster.RunUntil(() => cluster.Leader(1) is not null);
        Assert.Equal(12, cluster[1].Commands(1).Count);
        Assert.Equal(1, cluster[1].Machines[new GroupId(1)].Installs);
    }

    /// <summary>A member may be receiving a large state. Meanwhile, the log grows in proportion to it.</summary>
    [Fact]
    public void The_log_behind_a_large_snapshot_is_compacted_later()
    {
        var cluster = Started(1, saveEvery: 1, growthPercent: 100);
        cluster.Fill(cluster[1], 10, new string('x', 1000));
        cluster.TakeSnapshot(cluster[1]);
        cluster.Fill(cluster[1], 1);
        var first = cluster[1].Group(1).Status.FirstIndex;
        cluster.Fill(cluster[1], 20);
        cluster.Settle();
        Assert.Equal(first, cluster[1].Group(1).Status.FirstIndex);
        cluster.Fill(cluster[1], 30, new string('x', 1000));
        cluster.Fill(cluster[1], 20);
        cluster.Settle();
        Assert.True(cluster[1].Group(1).Status.FirstIndex > 50);
    }

    [Fact]
    public void After_a_full_disk_only_the_position_is_written_again()
    {
        var cluster = Started(1, saveEvery: 1);
        var frozen = CountFrozen(cluster[1]);
        cluster[1].Snapshots.Fault = new StorageFullException("no space left");
        cluster.Fill(cluster[1], 4);
        cluster.Settle();
        Assert.Equal(0, cluster[1].Snapshots.Count);
        cluster[1].Snapshots.Fault = null;
        cluster.RunUntil(() => cluster[1].Snapshots.Count > 0);
        cluster.Fill(cluster[1], 30);
        cluster.Run(TimeSpan.FromSeconds(30));
        Assert.Empty(frozen);
    }

    [Fact]
    public void A_durable_index_above_the_applied_one_stops_the_group()
    {
        var cluster = Started(1, saveEvery: 1000);
        cluster[1].Durable = ([], 1000);
        var answers = Enumerable.Range(0, 10)
            .Select(_ => cluster[1].Group(1).ProposeAsync("x"u8.ToArray(), CancellationToken.None).AsTask())
            .ToArray();
        cluster.Settle();
        Assert.All(answers, answer => Assert.True(answer.IsCompleted));
        Assert.Contains(
            "reports the durable index 1000", cluster[1].Group(1).Status.Failure, StringComparison.Ordinal);
    }

    private static HostCluster Started(int stores, ulong saveEvery, int growthPercent = 0)
    {
        var cluster = new HostCluster(stores, options => options with
        {
            SnapshotEntries = 5,
            SnapshotGrowthPercent = growthPercent,
            CompactionMarginEntries = 0,
        });
        for (var i = 1; i <= stores; i++)
        {
            cluster[i].SaveEvery = saveEvery;
        }

        cluster.Create(1);
        return cluster;
    }

    // Contains an item for each time that the state machine froze its state.
    private static List<bool> CountFrozen(HostUnderTest store)
    {
        var frozen = new List<bool>();
        store.Machines[new GroupId(1)].OnFreeze = () => frozen.Add(true);
        return frozen;
    }
}
