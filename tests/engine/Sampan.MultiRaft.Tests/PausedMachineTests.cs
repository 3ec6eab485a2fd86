using System.Text;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>Tests a guarded state machine whose storage fails for some time.</summary>
public sealed class PausedMachineTests
{
    private static readonly GroupId _group = new(1);

    [Fact]
    public void The_entries_of_a_paused_machine_wait_in_the_log_and_are_applied_once_in_order()
    {
        var (cluster, leader, paused, _) = Three();
        paused.IsStorageBroken = true;
        var proposals = Enumerable.Range(0, 600).Select(i => Propose(leader, $"{i} {new string('x', 999)}")).ToList();
        cluster.RunUntil(() => proposals.TrueForAll(proposal => proposal.IsCompletedSuccessfully));
        cluster.Fill(leader, 20);
        Assert.InRange(paused.Commands(1).Count, 1, 256);
        Assert.Equal(leader.Group(1).Status.LastIndex, paused.Group(1).Status.LastIndex);
        Assert.Equal(0, paused.Host.ApplyingBytes);
        Assert.Equal(0, paused.Host.CachedBytes);

        paused.IsStorageBroken = false;
        _ = Wake(cluster, paused);
        Assert.Equal(leader.Commands(1), paused.Commands(1));
        Assert.Equal(620, cluster.ReadCount(paused, 1));
    }

    [Fact]
    public void The_callers_of_a_paused_machine_fail_at_once()
    {
        var cluster = Guarded(new HostCluster(1));
        cluster[1].IsStorageBroken = true;
        var proposals = Enumerable.Range(0, 5000).Select(i => Propose(cluster[1], $"{i}")).ToList();
        var waiting = Read(cluster[1], ReadConsistency.Linearizable);
        cluster.Settle();
        Assert.All(proposals, proposal => Assert.Equal(GuardedListMachine.Reason, FailureOf(proposal).Message));
        Assert.All(proposals[..300], proposal => Assert.Equal(RequestOutcome.Unknown, FailureOf(proposal).Outcome));
        Assert.True(waiting.IsCompleted);

        Task[] later =
        [
            Propose(cluster[1], "later"), Read(cluster[1], ReadConsistency.Linearizable),
            Read(cluster[1], ReadConsistency.Local),
            cluster[1].Group(1).TakeSnapshotAsync(CancellationToken.None).AsTask(),
        ];
        cluster.Settle();
        Assert.All(later.Select(FailureOf), failure =>
            Assert.Equal((RequestOutcome.NotApplied, GuardedListMachine.Reason), (failure.Outcome, failure.Message)));

        // No caller is needed to end the pause.
        cluster[1].IsStorageBroken = false;
        var logged = proposals.Count(proposal => FailureOf(proposal).Outcome == RequestOutcome.Unknown);
        cluster.RunUntil(() => cluster[1].Commands(1).Count == logged);
        Assert.Equal(Enumerable.Range(0, logged).Select(i => $"{i}"), cluster[1].Commands(1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_paused_leader_finds_the_voter_that_is_not_paused(bool isFirstHealthy)
    {
        var (cluster, leader, first, second) = Three();
        var (healthy, other) = isFirstHealthy ? (first, second) : (second, first);
        other.IsStorageBroken = true;
        cluster.Fill(leader, 1);
        cluster.Run(TimeSpan.FromSeconds(1));
        leader.IsStorageBroken = true;
        var term = leader.Group(1).Status.Term;
        _ = Propose(leader, "x");
        cluster.Run(TimeSpan.FromSeconds(2));
        Assert.Same(healthy, cluster.Leader(1));
        Assert.Equal(term + 1, healthy.Group(1).Status.Term);

        // The paused replicas are needed for the majority.
        cluster.Fill(healthy, 3);
        Assert.Equal(5, cluster.ReadCount(healthy, 1));
    }

    [Fact]
    public void A_paused_replica_is_deleted()
    {
        var cluster = Guarded(new HostCluster(1));
        cluster[1].IsStorageBroken = true;
        _ = Propose(cluster[1], "x");
        cluster.Settle();
        var removal = cluster[1].Host.AbandonAsync(_group, CancellationToken.None).AsTask();
        cluster.RunUntil(() => removal.IsCompletedSuccessfully);
        Assert.Equal([_group], cluster[1].Deleted);
    }

    [Fact]
    public void A_snapshot_that_arrives_during_a_pause_is_installed_after_it()
    {
        var (cluster, leader, paused, _) = Three();
        paused.IsStorageBroken = true;
        cluster.Fill(leader, 5);
        LeaveBehind(cluster, leader, paused);
        cluster.RunUntil(() => paused.SnapshotEvents.Contains(SnapshotEventKind.Received));
        cluster.Fill(leader, 3);
        Assert.Equal(0, paused.Machines[_group].Installs);

        paused.IsStorageBroken = false;
        _ = Wake(cluster, paused);
        Assert.Equal(leader.Commands(1), paused.Commands(1));
    }

    [Fact]
    public void A_snapshot_that_does_not_fit_is_installed_at_a_later_wake()
    {
        var (cluster, leader, full, _) = Three();
        var attempts = 0;
        full.Machines[_group].OnInstall = () => throw new StorageFullException($"attempt {++attempts}");
        LeaveBehind(cluster, leader, full);
        cluster.RunUntil(() => attempts > 0);
        cluster.Fill(leader, 3);
        Assert.Equal(1, attempts);
        Assert.Equal(RaftErrorCode.NoSpace, FailureOf(Wake(cluster, full)).Code);
        Assert.Equal(2, attempts);

        full.Machines[_group].OnInstall = null;
        _ = Wake(cluster, full);
        Assert.Equal(leader.Commands(1), full.Commands(1));
        Assert.Null(full.Group(1).Status.Failure);
    }

    [Fact]
    public void A_snapshot_that_does_not_fit_at_the_start_is_installed_later()
    {
        var cluster = Guarded(new HostCluster(1));
        cluster.Fill(cluster[1], 3);
        cluster.TakeSnapshot(cluster[1]);
        cluster.Fill(cluster[1], 2);
        cluster[1].Stop();
        cluster[1].InstallFault = new StorageFullException("full");
        cluster[1].Start();
        cluster.Run(TimeSpan.FromSeconds(3));
        Assert.Equal(RaftErrorCode.NoSpace, FailureOf(Wake(cluster, cluster[1])).Code);

        cluster[1].Machines[_group].OnInstall = null;
        _ = Wake(cluster, cluster[1]);
        Assert.Equal(5, cluster.ReadCount(cluster[1], 1));
    }

    private static HostCluster Guarded(HostCluster cluster)
    {
        foreach (var store in cluster.Listed)
        {
            cluster[(int)store.Value].IsGuarded = true;
        }

        cluster.Create(1);
        return cluster;
    }

    private static (HostCluster Cluster, HostUnderTest Leader, HostUnderTest First, HostUnderTest Second) Three()
    {
        var cluster = Guarded(new HostCluster(3, options => options with { CompactionMarginEntries = 0 }));
        var leader = cluster.Leader(1)!; // Create waits for it.
        var others = Enumerable.Range(1, 3).Select(i => cluster[i]).Where(store => store != leader).ToArray();
        cluster.Run(TimeSpan.FromSeconds(1));
        return (cluster, leader, others[0], others[1]);
    }

    private static void LeaveBehind(HostCluster cluster, HostUnderTest leader, HostUnderTest behind)
    {
        cluster.Network.Cut(behind.Store);
        for (var i = 0; i < 2; i++)
        {
            cluster.Fill(leader, 5);
            cluster.TakeSnapshot(leader);
        }

        cluster.Network.Heal(behind.Store);
    }

    private static Task<ReadResult> Wake(HostCluster cluster, HostUnderTest store)
    {
        var read = Read(store, ReadConsistency.Local);
        cluster.Settle();
        return read;
    }

    private static Task<ApplyResult> Propose(HostUnderTest at, string command) =>
        at.Group(1).ProposeAsync(Encoding.UTF8.GetBytes(command), CancellationToken.None).AsTask();

    private static Task<ReadResult> Read(HostUnderTest at, ReadConsistency consistency) =>
        at.Group(1).ReadAsync(ReadOnlyMemory<byte>.Empty, consistency, CancellationToken.None).AsTask();

    private static RaftException FailureOf(Task call) => Assert.IsType<RaftException>(call.Exception?.InnerException);
}
