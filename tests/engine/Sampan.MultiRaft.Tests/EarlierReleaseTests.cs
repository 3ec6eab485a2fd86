using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Peers;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Purpose: a group continues while some of its members run a release with version 4 of the peer protocol, and writes
/// nothing that they cannot read.
/// </summary>
public sealed class EarlierReleaseTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Commands_are_replicated_and_changes_wait_for_the_upgrade(int earlier)
    {
        var cluster = new HostCluster(4);
        var store = cluster[earlier];
        cluster.CreateOn(1, 1, 2, 3);
        Restart(cluster, store, isEarlier: true);
        foreach (var at in new[] { 1, 2, 3 })
        {
            cluster.RunUntil(() => cluster[at].Group(1).Status.Leader != ReplicaId.None);
            cluster.Propose(cluster[at], 1, $"at {at}");
        }

        var other = cluster[earlier == 1 ? 2 : 1];
        var change = other.Group(1).ChangeMembershipAsync(
            MembershipChange.AddVoter(new StoreId(4)), CancellationToken.None).AsTask();
        cluster.RunUntil(() => change.IsCompleted);
        var failure = Assert.IsType<RaftException>(change.Exception?.InnerException);
        Assert.Equal((RaftErrorCode.InvalidChange, RequestOutcome.NotApplied), (failure.Code, failure.Outcome));
        Assert.Contains($"store {earlier} runs an earlier release", failure.Message, StringComparison.Ordinal);

        Restart(cluster, store, isEarlier: false);
        cluster.RunUntil(() => cluster.Leader(1) is not null && store.Group(1).Status.Leader != ReplicaId.None);
        cluster.Change(other, MembershipChange.AddVoter(new StoreId(4)));
        cluster.RunUntil(() => store.Commands(1).Count == 3);
    }

    [Fact]
    public void A_run_for_an_earlier_leader_must_be_sent_as_single_commands()
    {
        var cluster = new HostCluster(3);
        cluster.Create(1);
        var leader = cluster.Leader(1)!; // Create waits for it.
        var follower = cluster[leader.Store.Value == 1 ? 2 : 1];

        // Either side of a connection can be the earlier one.
        Restart(cluster, follower, isEarlier: true);
        cluster.RunUntil(() => follower.Group(1).Status.Leader != ReplicaId.None);
        var run = new CommandRun(["a"u8.ToArray(), "b"u8.ToArray()], term: null);
        var proposal = ((IRunProposer)follower.Group(1)).ProposeAsync(run).AsTask();
        cluster.RunUntil(() => proposal.IsCompleted);

        Assert.True(run.NeedsSingleCommands);
        var refusal = Assert.IsType<RaftException>(proposal.Exception?.InnerException);
        Assert.Equal(RequestOutcome.NotApplied, refusal.Outcome);
    }

    private static void Restart(HostCluster cluster, HostUnderTest store, bool isEarlier)
    {
        cluster.Network.Cut(store.Store);
        store.Stop();
        cluster.Network.Earlier.Clear();
        cluster.Network.Earlier.UnionWith(isEarlier ? [store.Store] : []);
        cluster.Network.Heal(store.Store);
        store.Start();
    }

    [Fact]
    public void A_leader_records_addresses_only_if_all_members_can_read_them()
    {
        Member[] members =
        [
            .. new ulong[] { 1, 2 }.Select(id => new Member(
                new ReplicaId(id), new StoreId(id), new Incarnation(id, id), Member.DefaultPriority)),
        ];
        RecordedStore[] known =
        [
            .. members.Select(member => new RecordedStore(member.Store, member.Incarnation) { Address = "host:1" }),
        ];
        var configuration = Configuration.Of(members, []);
        Assert.True(MemberUpdates.IsComplete(configuration, known, withAddresses: false, out _));
        Assert.False(MemberUpdates.IsComplete(configuration, known, withAddresses: true, out var updates));
        Assert.Equal(["host:1", "host:1"], updates[0].Select(update => update.Member.Address));
    }
}
