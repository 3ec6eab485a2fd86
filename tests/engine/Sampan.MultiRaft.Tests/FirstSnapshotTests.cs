using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Tests new replicas whose snapshot has the group's first configuration, as after a restore. That configuration has no
/// incarnations, and such a replica has it neither in a bootstrap marker nor in a log entry.
/// </summary>
public sealed class FirstSnapshotTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_replica_that_crashes_after_the_snapshot_catches_up(bool hasRecordedPeers)
    {
        var cluster = new HostCluster(3);
        var (leader, added) = (CreateWithFirstSnapshot(cluster), cluster[3]);
        cluster.Network.Tap = (to, message) =>
        {
            if (to == added.Store && message.Snapshot is not null && !hasRecordedPeers)
            {
                added.Runner.Hold("identity");
            }

            return to == added.Store && message.Raft?.Kind == MessageKind.Append && HasSnapshot(added) ? null : message;
        };
        cluster.Change(leader, MembershipChange.AddLearner(new Member(new ReplicaId(3), added.Store)));
        cluster.RunUntil(() => HasSnapshot(added));
        added.Stop();
        var found = added.Log.Recover();
        Assert.Equal(0UL, Assert.Single(found.Groups[0].Snapshots).Configuration.Index);
        Assert.Empty(found.Groups[0].Configurations);
        Assert.Equal(hasRecordedPeers, found.Records.Any(record => record.Kind == StoreRecordKind.PeerIncarnation));

        cluster.Network.Tap = null;
        added.Start();
        cluster.Propose(leader, 1, "after");

        cluster.RunUntil(() => added.Commands(1).Contains("after"));
    }

    private static bool HasSnapshot(HostUnderTest store) =>
        store.Log.Recover().Groups.Any(group => group.Snapshots.Count > 0);

    // Both voters take a snapshot before the entry with the incarnations is committed, and their logs begin behind it.
    private static HostUnderTest CreateWithFirstSnapshot(HostCluster cluster)
    {
        cluster.Network.Tap = (_, message) =>
            message.Raft?.Entries.Any(entry => entry.Kind == EntryKind.Configuration) == true ? null : message;
        cluster.CreateOn(1, 1, 2);
        HostUnderTest[] voters = [cluster[1], cluster[2]];
        cluster.RunUntil(() => voters.All(voter => voter.Group(1).Status.AppliedIndex == 1));
        foreach (var voter in voters)
        {
            cluster.TakeSnapshot(voter);
            voter.Stop();
            var found = voter.Log.Recover().Groups[0];
            var compaction = new StoreRecord
            {
                Kind = StoreRecordKind.CompactionMark,
                Group = found.Group,
                CompactedTo = found.Snapshots[0].Last,
            };
            voter.Log.Append([], [compaction]);
            voter.Start();
        }

        cluster.Network.Tap = null;
        cluster.RunUntil(() => cluster.Leader(1) is not null);
        var leader = cluster.Leader(1)!; // The line above waits for it.
        cluster.Fill(leader, 2);
        return leader;
    }
}
