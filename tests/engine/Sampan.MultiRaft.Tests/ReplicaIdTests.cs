using Sampan.Model;
using Sampan.MultiRaft.Membership;
using Sampan.MultiRaft.Tests.Fixture;
using Sampan.MultiRaft.Tests.Peers;

namespace Sampan.MultiRaft.Tests;

/// <summary>Tests the replica IDs that leaders choose: none is ever used twice.</summary>
public sealed class ReplicaIdTests
{
    [Fact]
    public void A_store_that_leaves_and_returns_gets_a_new_replica()
    {
        var cluster = new HostCluster(4);
        cluster.CreateOn(1, 1, 2, 3);
        var leader = cluster.Leader(1)!; // CreateOn waits for it.
        var seen = new HashSet<ReplicaId>([new(1), new(2), new(3)]);
        for (var i = 0; i < 3; i++)
        {
            cluster.Change(leader, i % 2 == 0
                ? MembershipChange.AddLearner(new StoreId(4))
                : MembershipChange.AddVoter(new StoreId(4)));
            var replica = leader.Group(1).Status.Configuration.Members[^1].Replica;
            Assert.True(seen.Add(replica));
            Assert.Equal(seen.Max(), replica);
            cluster.RunUntil(() => cluster[4].Machines.Count == 1 && cluster[4].Group(1).Status.AppliedIndex > 0);
            cluster.Change(leader, MembershipChange.Remove(new StoreId(4)));
            cluster.RunUntil(() => cluster[4].Host.List().Count == 0);
            cluster[4].Machines.Clear();
        }
    }

    /// <summary>
    /// A former leader's change may be lost after its new member has created a replica. The next leader does not know
    /// of it, and adds as many members as it can.
    /// </summary>
    [Fact]
    public void An_id_from_a_lost_change_is_not_assigned_again()
    {
        var initial = Configuration.Of([Voter(1), Voter(2)], []);
        var view = new TestStore(1, incarnation: 1).Table.View;
        var seen = new HashSet<ReplicaId>();
        for (var term = 1UL; term <= 3; term++)
        {
            var change = new MembershipChange(Enumerable.Range(3, Configuration.MembersMax - 2).Select(store =>
                new MemberChange(
                    MemberChangeKind.AddLearner, new Member(ReplicaId.None, new StoreId((ulong)store)))));
            var steps = new MemberSteps(initial, change, term, view);
            Assert.All(steps.Steps, step => Assert.True(seen.Add(step.Member.Replica)));
        }
    }

    /// <summary>
    /// After an interrupted replacement, a store has a lost voter and its successor as a learner. If the promotion
    /// changed nothing, the demotion in the same change would leave no majority.
    /// </summary>
    [Theory]
    [InlineData(MemberChangeKind.AddVoter)]
    [InlineData(MemberChangeKind.Promote)]
    public void A_store_with_two_members_is_promoted_by_its_learner(MemberChangeKind kind)
    {
        var successor = new Member(new ReplicaId(68), new StoreId(3));
        var change = new MembershipChange(
        [
            new MemberChange(kind, new Member(ReplicaId.None, new StoreId(3))),
            new MemberChange(MemberChangeKind.AddLearner, new Member(ReplicaId.None, new StoreId(2))),
        ]);
        var steps = new MemberSteps(
            Configuration.Of([Voter(1), Voter(2), Voter(3)], [successor]),
            change,
            term: 1,
            new TestStore(1, incarnation: 1).Table.View);
        Assert.Equal([68UL, 2UL], steps.Steps.Select(step => step.Member.Replica.Value));
    }

    private static Member Voter(ulong id) => new(new ReplicaId(id), new StoreId(id));
}
