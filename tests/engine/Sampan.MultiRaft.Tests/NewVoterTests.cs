using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;
using Sampan.Raft.Events;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Tests that a store votes only after it has caught up, that a change with a new voter completes only then, and that
/// it blocks no other change while it waits.
/// </summary>
public sealed class NewVoterTests
{
    private static readonly Member _fourth = new(new ReplicaId(4), new StoreId(4));

    [Fact]
    public void A_new_voter_has_the_log_when_the_change_is_complete()
    {
        var (cluster, leader) = Cluster(4);
        cluster.Fill(leader, 20);
        var seen = leader.Events.Count;
        cluster.Change(leader, MembershipChange.AddVoter(_fourth));
        Assert.Equal(20, cluster[4].Commands(1).Count);
        Assert.True(leader.Group(1).Status.Configuration is { IsJoint: false } now && now.IsVoter(_fourth.Replica));
        Assert.True(Configurations(leader, seen).First().IsLearner(_fourth.Replica));
    }

    [Fact]
    public void A_new_voter_that_needs_a_snapshot_has_it_when_the_change_is_complete()
    {
        var (cluster, leader) = Cluster(4, options => options with
        {
            SnapshotEntries = 20,
            SnapshotGrowthPercent = 0,
            CompactionMarginEntries = 5,
        });
        cluster.Fill(leader, 100);
        cluster.RunUntil(() => leader.Group(1).Status.FirstIndex > 20);
        cluster.Change(leader, MembershipChange.AddVoter(_fourth));
        Assert.Equal(1, cluster[4].Machines[new GroupId(1)].Installs);
        Assert.Equal(100, cluster[4].Commands(1).Count);
    }

    [Fact]
    public void A_member_is_replaced_in_the_change_that_promotes_the_new_one()
    {
        var (cluster, leader) = Cluster(4);
        cluster.Fill(leader, 20);
        var old = leader.Store.Value == 3 ? 2UL : 3UL;
        var seen = leader.Events.Count;
        cluster.Change(leader, MembershipChange.Replace(new StoreId(old), new StoreId(4)));
        Assert.Equal(20, cluster[4].Commands(1).Count);
        var configurations = Configurations(leader, seen).ToArray();
        Assert.All(configurations, configuration => Assert.Equal(3, configuration.Voters.Length));
        Assert.False(configurations[^1].Contains(new ReplicaId(old)));
        cluster.RunUntil(() => cluster[(int)old].Host.List().Count == 0);
    }

    [Fact]
    public void A_learner_without_progress_ends_the_change_and_blocks_no_other()
    {
        var (cluster, leader) = Cluster(5, options => options with { SnapshotStallElectionTimeouts = 5 });
        cluster.Network.Tap = (to, message) => to == _fourth.Store && message.Raft is not null ? null : message;
        var change = leader.Group(1)
            .ChangeMembershipAsync(MembershipChange.AddVoter(_fourth), CancellationToken.None).AsTask();
        cluster.RunUntil(() => leader.Group(1).Status.Configuration.Contains(_fourth.Replica));
        cluster.Change(leader, MembershipChange.AddVoter(new StoreId(5)));
        Assert.False(change.IsCompleted);
        cluster.RunUntil(() => change.IsCompleted);
        AssertFailed(change, RaftErrorCode.LearnerNotReady, "store 4");
        Assert.True(leader.Group(1).Status.Configuration.IsLearner(_fourth.Replica));

        cluster.Network.Tap = null;
        cluster.RunUntil(() => cluster[4].Machines.Count == 1 && cluster[4].Group(1).Status.AppliedIndex > 0);
        cluster.Change(leader, MembershipChange.Promote(_fourth.Store));
        Assert.Equal(5, leader.Group(1).Status.Configuration.Voters.Length);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Snapshots_of_a_busy_group_are_no_progress_of_a_silent_learner(bool isStopped)
    {
        var (cluster, leader) = Cluster(4, options => options with
        {
            SnapshotStallElectionTimeouts = 5,
            CompactionMarginEntries = 0,
        });
        cluster.Network.Tap = (to, message) => to == _fourth.Store && message.Raft is not null ? null : message;
        var change = leader.Group(1)
            .ChangeMembershipAsync(MembershipChange.AddVoter(_fourth), CancellationToken.None).AsTask();
        cluster.RunUntil(() => leader.Group(1).Status.Configuration.Contains(_fourth.Replica));
        if (isStopped)
        {
            cluster[4].Stop();
        }

        for (var i = 0; i < 30; i++)
        {
            cluster.Fill(leader, 1);
            cluster.TakeSnapshot(leader);
            cluster.Run(TimeSpan.FromSeconds(1));
        }

        Assert.True(change.IsCompleted, "the change still waits");
        AssertFailed(change, RaftErrorCode.LearnerNotReady, "store 4");
    }

    [Fact]
    public void A_slow_snapshot_transfer_is_progress_of_its_learner()
    {
        var (cluster, leader) = Cluster(4, options => options with
        {
            SnapshotEntries = 20,
            SnapshotGrowthPercent = 0,
            CompactionMarginEntries = 5,
            SnapshotStallElectionTimeouts = 5,
            SnapshotBytesPerSecond = 200_000,
        });
        cluster.Fill(leader, 100, new string('x', 64_000));
        cluster.RunUntil(() => leader.Group(1).Status.FirstIndex > 20);
        var begin = cluster.Time.GetTimestamp();

        cluster.Change(leader, MembershipChange.AddVoter(_fourth));

        Assert.True(cluster.Time.GetElapsedTime(begin) > TimeSpan.FromSeconds(20), "the transfer was not slow");
    }

    [Fact]
    public void A_snapshot_that_takes_long_to_write_is_progress_of_its_learner()
    {
        var (cluster, leader) = Cluster(
            4, options => options with { SnapshotStallElectionTimeouts = 5, CompactionMarginEntries = 0 });
        for (var i = 0; i < 2; i++)
        {
            cluster.Fill(leader, 10);
            cluster.TakeSnapshot(leader);
        }

        cluster.RunUntil(() => leader.Group(1).Status.FirstIndex > 1);
        leader.Snapshots.Damage();
        leader.Machines[new GroupId(1)].OnFreeze = () => leader.Runner.Hold("snapshot-worker");
        var change = leader.Group(1)
            .ChangeMembershipAsync(MembershipChange.AddVoter(_fourth), CancellationToken.None).AsTask();
        cluster.Run(TimeSpan.FromSeconds(30));
        Assert.False(change.IsCompleted);

        leader.Runner.LetGo("snapshot-worker");
        cluster.RunUntil(() => change.IsCompletedSuccessfully);
    }

    [Fact]
    public void A_change_whose_learner_is_removed_meanwhile_ends()
    {
        var (cluster, leader) = Cluster(4);
        cluster.Network.Tap = (to, message) => to == _fourth.Store && message.Raft is not null ? null : message;
        var change = leader.Group(1)
            .ChangeMembershipAsync(MembershipChange.AddVoter(_fourth), CancellationToken.None).AsTask();
        cluster.RunUntil(() => leader.Group(1).Status.Configuration.Contains(_fourth.Replica));
        cluster.Change(leader, MembershipChange.Remove(_fourth.Store));
        cluster.RunUntil(() => change.IsCompleted);
        AssertFailed(change, RaftErrorCode.InvalidChange, "removed the new member on store 4");
    }

    [Fact]
    public void A_change_that_waits_ends_with_the_leadership_and_can_be_repeated()
    {
        var (cluster, leader) = Cluster(4);
        cluster.Network.Tap = (to, message) => to == _fourth.Store && message.Raft is not null ? null : message;
        var change = leader.Group(1)
            .ChangeMembershipAsync(MembershipChange.AddVoter(_fourth.Store), CancellationToken.None).AsTask();
        cluster.RunUntil(() => leader.Group(1).Status.Configuration.Learners.Length == 1);
        var next = cluster[leader.Store.Value == 1 ? 2 : 1];
        cluster.Transfer(leader, next);
        cluster.RunUntil(() => change.IsCompleted);
        AssertFailed(change, RaftErrorCode.LeaderChanged, string.Empty);

        cluster.Network.Tap = null;
        var learner = next.Group(1).Status.Configuration.Learners[0];
        cluster.RunUntil(() => cluster[4].Machines.Count == 1 && cluster[4].Group(1).Status.AppliedIndex > 0);
        cluster.Change(next, MembershipChange.AddVoter(_fourth.Store));
        Assert.Equal(learner, next.Group(1).Status.Configuration.Voters[^1]);
    }

    /// <summary>
    /// The former replica is a voter until the new one is, also if the store was started as a founder.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_store_that_lost_its_disk_gets_a_new_replica(bool isFounder)
    {
        var (cluster, leader) = Cluster(3);
        cluster.Fill(leader, 20);
        var seen = leader.Events.Count;
        var lost = Wipe(cluster, leader, isFounder);
        cluster.Change(leader, MembershipChange.Replace(lost.Store, lost.Store));
        Assert.Equal(20, lost.Commands(1).Count);
        Assert.All(Configurations(leader, seen), configuration => Assert.Equal(3, configuration.Voters.Length));
        Assert.Equal(3, leader.Group(1).Status.Configuration.Members.Length);
        Assert.True(lost.Group(1).Status.Replica.Value > 3);
        cluster.Propose(lost, 1, "x");
    }

    [Fact]
    public void A_failed_replacement_of_a_lost_disk_removes_no_voter_and_can_be_repeated()
    {
        var (cluster, leader) = Cluster(3, options => options with { SnapshotStallElectionTimeouts = 5 });
        cluster.Fill(leader, 20);
        var lost = Wipe(cluster, leader, isFounder: true);
        cluster.Network.Cut(lost.Store);
        lost.Stop();
        var replacement = MembershipChange.Replace(lost.Store, lost.Store);
        for (var i = 0; i < 2; i++)
        {
            var change = leader.Group(1).ChangeMembershipAsync(replacement, CancellationToken.None).AsTask();
            cluster.RunUntil(() => change.IsCompleted);
            Assert.Equal(
                RequestOutcome.NotApplied, Assert.IsType<RaftException>(change.Exception?.InnerException).Outcome);
            Assert.Equal(3, leader.Group(1).Status.Configuration.Voters.Length);
        }

        // It loses its disk again. The learner of the first attempt can never catch up.
        lost.Wipe(isRunning: false);
        cluster.Network.Heal(lost.Store);
        cluster.RunUntil(() => lost.Transport.Accepted.Count > 0);
        cluster.Change(leader, replacement);
        Assert.Equal(20, lost.Commands(1).Count);
        Assert.Equal((3, 3), (
            leader.Group(1).Status.Configuration.Voters.Length, leader.Group(1).Status.Configuration.Members.Length));
    }

    /// <summary>A learner on a lost disk makes no progress, so the change need not wait for it.</summary>
    [Fact]
    public void A_change_ends_at_once_if_the_new_store_loses_its_disk()
    {
        var (cluster, leader) = Cluster(3);
        cluster.Fill(leader, 20);
        var lost = Wipe(cluster, leader, isFounder: false);
        cluster.Network.Tap = (to, message) => to == lost.Store && message.Raft is not null ? null : message;
        var replacement = MembershipChange.Replace(lost.Store, lost.Store);
        var change = leader.Group(1).ChangeMembershipAsync(replacement, CancellationToken.None).AsTask();
        cluster.RunUntil(() => leader.Group(1).Status.Configuration.Members.Length == 4);
        lost.Wipe();
        var begun = cluster.Time.GetTimestamp();
        cluster.RunUntil(() => change.IsCompleted);
        AssertFailed(change, RaftErrorCode.LearnerNotReady, "has lost its disk");
        Assert.InRange(cluster.Time.GetElapsedTime(begun), TimeSpan.Zero, TimeSpan.FromSeconds(5));

        cluster.Network.Tap = null;
        cluster.Change(leader, replacement);
        Assert.Equal(20, lost.Commands(1).Count);
    }

    /// <summary>
    /// Stores that were away know only its former incarnation and refuse it, and no other store sends them the log.
    /// </summary>
    [Fact]
    public void A_replaced_store_that_leads_reaches_members_that_missed_its_replacement()
    {
        var cluster = new HostCluster(5);
        cluster.Create(1);
        cluster.RunUntil(() => cluster[1].Group(1).Status.Configuration.Members.ToArray()
            .All(member => member.Incarnation.IsBound));
        var leader = cluster.Leader(1)!; // Create waits for it.
        var others = Enumerable.Range(1, 5).Select(store => cluster[store]).Where(store => store != leader).ToArray();
        var (lost, away) = (others[0], others[3]);
        cluster.RunUntil(() => away.Group(1).Status.Configuration.Members[0].Incarnation.IsBound);
        cluster.Network.Cut(away.Store);
        cluster.Network.Cut(lost.Store);
        cluster.Settle();
        lost.Wipe();
        cluster.Network.Heal(lost.Store);
        cluster.Change(leader, MembershipChange.Replace(lost.Store, lost.Store));
        var transfer = leader.Group(1).TransferLeadershipAsync(
            lost.Group(1).Status.Replica, CancellationToken.None).AsTask();
        cluster.RunUntil(() => transfer.IsCompleted && cluster.Leader(1) == lost);
        cluster.Network.Heal(away.Store);
        cluster.Propose(lost, 1, "x");
        cluster.RunUntil(() => away.Commands(1).Count == 1);
        Assert.Equal(lost, cluster.Leader(1));
    }

    /// <summary>After its restart, only the committed configuration of that member names the store.</summary>
    [Fact]
    public void A_replaced_store_that_leads_reaches_a_member_that_missed_the_commit_of_its_removal()
    {
        var cluster = new HostCluster(5);
        cluster.Create(1);
        var leader = cluster.Leader(1)!; // Create waits for it.
        var others = Enumerable.Range(1, 5).Select(store => cluster[store]).Where(store => store != leader).ToArray();
        var (lost, away) = (others[0], others[3]);
        cluster.RunUntil(() => away.Group(1).Status.Configuration.Members.ToArray()
            .All(member => member.Incarnation.IsBound));
        cluster.Network.Cut(lost.Store);
        var joint = leader.Group(1).Status.LastIndex + 1;
        cluster.Network.Tap = (to, message) => to == away.Store && message.Raft?.Commit > joint ? null : message;
        cluster.Change(leader, MembershipChange.Remove(lost.Store));
        Assert.Equal(4, away.Group(1).Status.Configuration.Members.Length);
        away.Stop();
        lost.Wipe();
        cluster.Network.Heal(lost.Store);
        var again = new Member(new ReplicaId(6), lost.Store);
        cluster.Change(leader, MembershipChange.AddVoter(again));
        var transfer = leader.Group(1).TransferLeadershipAsync(again.Replica, CancellationToken.None).AsTask();
        cluster.RunUntil(() => transfer.IsCompleted && cluster.Leader(1) == lost);
        cluster.Network.Tap = null;
        away.Start();
        cluster.Propose(lost, 1, "x");
        cluster.RunUntil(() => away.Commands(1).Count == 1);
        Assert.Equal(lost, cluster.Leader(1));
    }

    [Fact]
    public void A_store_is_removed_with_all_its_replicas()
    {
        var (cluster, leader) = Cluster(3);
        var lost = Wipe(cluster, leader, isFounder: false);
        cluster.Network.Tap = (to, message) => to == lost.Store && message.Raft is not null ? null : message;
        _ = leader.Group(1)
            .ChangeMembershipAsync(MembershipChange.Replace(lost.Store, lost.Store), CancellationToken.None).AsTask();
        cluster.RunUntil(() => leader.Group(1).Status.Configuration.Members.Length == 4);
        cluster.Change(leader, MembershipChange.Remove(lost.Store));
        Assert.Equal(2, leader.Group(1).Status.Configuration.Members.Length);
    }

    /// <summary>Its replica exists, so it must be gone before the store can create another one.</summary>
    [Fact]
    public void A_store_that_has_its_disk_gets_a_new_replica()
    {
        var (cluster, leader) = Cluster(3);
        cluster.Fill(leader, 20);
        var store = cluster[leader.Store.Value == 3 ? 2 : 3];
        cluster.Change(leader, MembershipChange.Replace(store.Store, store.Store));
        Assert.Equal(20, store.Commands(1).Count);
        Assert.True(store.Group(1).Status.Replica.Value > 3);
    }

    [Fact]
    public void A_second_replica_on_a_store_is_refused()
    {
        var (cluster, leader) = Cluster(3);
        var change = leader.Group(1).ChangeMembershipAsync(
            MembershipChange.AddVoter(new Member(new ReplicaId(9), new StoreId(2))), CancellationToken.None).AsTask();
        cluster.RunUntil(() => change.IsCompleted);
        AssertFailed(change, RaftErrorCode.InvalidChange, "store 2 already has replica 2");
    }

    [Fact]
    public void Only_a_member_can_be_promoted_or_removed()
    {
        var (cluster, leader) = Cluster(4);
        var fourth = new StoreId(4);
        foreach (var wrong in new[] { MembershipChange.Promote(fourth), MembershipChange.Remove(fourth) })
        {
            var change = leader.Group(1).ChangeMembershipAsync(wrong, CancellationToken.None).AsTask();
            cluster.RunUntil(() => change.IsCompleted);
            AssertFailed(change, RaftErrorCode.InvalidChange, "store 4 has no member");
        }
    }

    [Fact]
    public void A_change_of_the_role_keeps_the_priority()
    {
        var (cluster, leader) = Cluster(4);
        cluster.Change(leader, MembershipChange.AddVoter(new Member(ReplicaId.None, new StoreId(4), default, 7)));
        cluster.Change(leader, MembershipChange.AddLearner(new StoreId(4)));
        cluster.Change(leader, MembershipChange.AddVoter(new StoreId(4)));
        Assert.Equal(7, leader.Group(1).Status.Configuration.Members[^1].Priority);
    }

    [Fact]
    public void A_readmitted_store_keeps_its_priority()
    {
        var (cluster, leader) = Cluster(3);
        var store = new StoreId(leader.Store.Value == 3 ? 2UL : 3UL);
        cluster.Change(leader, MembershipChange.SetPriority(store, 100));
        cluster.Change(leader, MembershipChange.Replace(store, store));
        Assert.True(leader.Group(1).Status.Configuration.Members[^1] is { Replica.Value: > 3, Priority: 100 });
    }

    [Fact]
    public void A_leader_with_priority_zero_hands_over_when_another_voter_returns_to_the_idle_group()
    {
        var (cluster, first) = Cluster(3);
        foreach (var store in new StoreId[] { new(1), new(2), new(3) }.Except([first.Store]))
        {
            cluster.Change(first, MembershipChange.SetPriority(store, 0));
        }

        first.Stop();
        cluster.Run(TimeSpan.FromSeconds(10));
        Assert.NotNull(cluster.Leader(1));
        first.Start();
        cluster.RunUntil(() => cluster.Leader(1) == first);
    }

    private static (HostCluster Cluster, HostUnderTest Leader) Cluster(
        int stores, Func<StoreOptions, StoreOptions>? configure = null)
    {
        var cluster = new HostCluster(stores, configure);
        cluster.CreateOn(1, 1, 2, 3);
        return (cluster, cluster.Leader(1)!); // CreateOn waits for it.
    }

    private static HostUnderTest Wipe(HostCluster cluster, HostUnderTest leader, bool isFounder)
    {
        var initial = Configuration.Of(
            Enumerable.Range(1, 3).Select(store => new Member(new ReplicaId((ulong)store), new StoreId((ulong)store))),
            []);
        var lost = cluster[leader.Store.Value == 3 ? 2 : 3];
        cluster.Network.Cut(lost.Store);
        cluster.Settle();
        lost.Wipe();
        if (isFounder)
        {
            cluster.Bootstrap(1, initial, (int)lost.Store.Value);
        }

        cluster.Network.Heal(lost.Store);
        return lost;
    }

    private static IEnumerable<Configuration> Configurations(HostUnderTest leader, int seen) => leader.Events.Skip(seen)
        .Where(happened => happened.Kind == RaftEventKind.ConfigurationCommitted)
        .Select(happened => happened.Configuration)
        .OfType<Configuration>();

    private static void AssertFailed(Task change, RaftErrorCode code, string reason)
    {
        var failure = Assert.IsType<RaftException>(change.Exception?.InnerException);
        Assert.Equal((code, RequestOutcome.NotApplied), (failure.Code, failure.Outcome));
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }
}
