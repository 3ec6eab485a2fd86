using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>Tests that a log keeps the entries that a member lacks, until they outweigh the state (I-72).</summary>
public sealed class KeptEntriesTests
{
    private const int StateBytes = 100_000;
    private const long MiB = 1024 * 1024;

    private static readonly string _small = new('x', 10);
    private static readonly string _large = new('x', StateBytes / 10);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_member_that_was_away_gets_the_log_from_any_leader(bool isDurable, bool restartsOthers)
    {
        var (cluster, leader, other, away) = Absence(isDurable);
        var held = away.Group(1).Status.LastIndex;
        away.Stop();
        Write(cluster, leader, 100, _small);
        HostUnderTest[] holders = [other, leader];
        if (restartsOthers)
        {
            foreach (var store in holders)
            {
                store.Stop();
                store.Start();
            }

            cluster.RunUntil(() => cluster.Leader(1) is not null);
            cluster.Transfer(cluster.Leader(1)!, other); // RunUntil has waited for it.
            leader = other;
            Write(cluster, leader, 50, _small);
        }

        away.Start();
        cluster.RunUntil(() => away.Commands(1).Count == leader.Commands(1).Count);
        Assert.DoesNotContain(SnapshotEventKind.Received, away.SnapshotEvents);

        // No further command is needed to delete the entries.
        cluster.Run(TimeSpan.FromSeconds(1));
        Assert.All(holders, store => Assert.True(store.Group(1).Status.FirstIndex > held + 40));
    }

    [Fact]
    public void Entries_that_outweigh_the_state_are_deleted()
    {
        var (cluster, leader, other, away) = Absence(isDurable: true);
        away.Stop();
        Write(cluster, leader, 60, _small);
        var first = leader.Group(1).Status.FirstIndex;
        Write(cluster, leader, 40, _large);
        cluster.Run(TimeSpan.FromSeconds(1));
        Assert.All([leader, other], store => Assert.True(store.Group(1).Status.FirstIndex > first + 50));
        away.Start();
        cluster.RunUntil(() => away.Commands(1).Count == leader.Commands(1).Count);
        Assert.Contains(SnapshotEventKind.Received, away.SnapshotEvents);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_group_at_rest_gives_the_space_back_when_the_disk_fills(bool restarts)
    {
        var (cluster, leader, other, away) = Absence(isDurable: false);
        var held = away.Group(1).Status.LastIndex;
        away.Stop();
        Write(cluster, leader, 100, _small);
        if (restarts)
        {
            other.Stop();
            other.Start();
        }

        cluster.Run(TimeSpan.FromSeconds(30));
        Assert.InRange(other.Group(1).Status.FirstIndex, 1UL, held + 1);
        other.Log.Disk = (TotalBytes: 1000 * MiB, FreeBytes: 99 * MiB);
        cluster.Run(TimeSpan.FromSeconds(11));
        Assert.True(other.Group(1).Status.FirstIndex > held + 40);
        Assert.InRange(leader.Group(1).Status.FirstIndex, 1UL, held + 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_catches_up_although_snapshots_are_taken_faster_than_they_are_sent(bool isDurable)
    {
        var (cluster, leader, _, away) = Absence(isDurable);
        away.Stop();
        for (var second = 0; second < 15; second++)
        {
            if (second == 3)
            {
                away.Start();
            }

            // A transfer takes more than three seconds, in which the commands outweigh the state.
            cluster.Fill(leader, 1, "clear");
            cluster.Fill(leader, 20, _large);
            cluster.TakeSnapshot(leader);
            cluster.Run(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(leader.Group(1).Status.AppliedIndex, away.Group(1).Status.AppliedIndex);
        Assert.Single(away.SnapshotEvents, happened => happened == SnapshotEventKind.Received);
    }

    [Theory]
    [InlineData(true, 100, 100, false, 100, 400)]
    [InlineData(false, 101, 100, false, 101, 1000)]
    [InlineData(true, 64, 1, true, 64, 400)]
    [InlineData(false, 65, 1, true, 65, 400)]
    [InlineData(true, 100, 100, true, 100, 400)]
    [InlineData(false, 1, 100, false, 101, 400)]
    [InlineData(false, 1, 100, true, 101, 400)]
    [InlineData(true, 1, 100, false, 1, 100)]
    [InlineData(false, 1, 100, false, 1, 99)]
    [InlineData(true, 1, 100, true, 1, 99)]
    public void The_state_and_the_disk_limit_what_is_kept(
        bool keeps, int lackMiB, int stateMiB, bool followSnapshot, int storeMiB, int freeMiB)
    {
        var facts = new KeepFacts
        {
            LackBytes = lackMiB * MiB,
            StateBytes = stateMiB * MiB,
            FollowSnapshot = followSnapshot,
            StoreBytes = storeMiB * MiB,
            StoreEntries = KeepFacts.StoreEntriesMax,
            IsOutOfSpace = false,
            Disk = (1000 * MiB, freeMiB * MiB),
        };
        Assert.Equal(keeps, facts.Keeps());
        Assert.False((facts with { IsOutOfSpace = true }).Keeps());
        Assert.False((facts with { StoreEntries = KeepFacts.StoreEntriesMax + 1 }).Keeps());
    }

    // The breaks let the followers apply the commands in small steps, and take their snapshots.
    private static void Write(HostCluster cluster, HostUnderTest leader, int count, string command)
    {
        for (var done = 0; done < count; done += 5)
        {
            cluster.Fill(leader, 5, command);
            cluster.Run(TimeSpan.FromMilliseconds(200));
        }
    }

    // The state has about StateBytes, and a snapshot is taken every 20 entries.
    private static (HostCluster Cluster, HostUnderTest Leader, HostUnderTest Other, HostUnderTest Away) Absence(
        bool isDurable)
    {
        var cluster = new HostCluster(3, options => options with
        {
            SnapshotEntries = 20,
            SnapshotGrowthPercent = 0,
            CompactionMarginEntries = 5,
            SnapshotBytesPerSecond = 64 * 1024,
        });
        HostUnderTest[] stores = [cluster[1], cluster[2], cluster[3]];
        foreach (var store in stores)
        {
            store.SaveEvery = isDurable ? 1UL : 0;
            store.StateBytes = StateBytes;
        }

        cluster.Create(1);
        var leader = cluster.Leader(1)!; // Create waits for it.
        cluster.Fill(leader, 10, _large);
        cluster.Run(TimeSpan.FromSeconds(1));
        var others = Array.FindAll(stores, store => store != leader);
        return (cluster, leader, others[0], others[1]);
    }
}
