using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Protocol.Etcd;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>All groups have the members of the cluster, whatever happens while they change.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class MembershipTests(Simulator simulator)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_member_joins_and_leaves_all_groups(bool leadsWhenRemoved) => simulator.RunAsync(world =>
    {
        var (admin, first) = Found(world, members: 1);
        var second = admin.Add(admin.Cluster.CreateNode());
        admin.Cluster.AwaitMembers(Journals.Id, [first, second]);
        admin.Cluster.Lead(leadsWhenRemoved ? second : first, Journals.Id);

        // The group needs both members to remove one of them.
        admin.Remove(second);

        Assert.Contains("delete it", second.Exit, StringComparison.Ordinal);
        admin.Cluster.AwaitMembers(Journals.Id, [first]);
        Assert.Equal(1, Journals.Append(first));
    });

    [Fact]
    public Task A_removed_member_that_restarts_still_leaves_all_groups() => simulator.RunAsync(world =>
    {
        // No member copies the removal to the further group.
        var (admin, first) = Found(world, members: 2, copiesMembers: false);
        var second = admin.Cluster.Members[1];
        second.MayFail = true;
        world.Pass(TimeSpan.FromSeconds(6));
        _ = first.Running!.EtcdAsync<MemberRemoveResponse>(new MemberRemoveRequest { ID = second.Id });
        world.Await(() => second.StatusOf(EtcdGroup.Id) is null);
        Assert.Equal(2, first.StatusOf(Journals.Id)?.Configuration.Voters.Length);

        second.Restart();

        world.Await(() => second.Running is not null);
        world.Await(() => second.Exit is not null);
        admin.Cluster.AwaitMembers(Journals.Id, [first]);
        Assert.Equal(1, Journals.Append(first));
    });

    [Fact]
    public Task A_repeated_request_adds_no_second_member_at_the_same_URL() => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 3).Cluster;
        cluster.AwaitNoProblem();
        var request = new MemberAddRequest { PeerURLs = { cluster.CreateNode().Url } };

        var calls = cluster.Members.ConvertAll(member => member.Running!.EtcdAsync<MemberAddResponse>(request));
        world.Await(() => calls.TrueForAll(call => call.IsCompleted));
        world.Pass(TimeSpan.FromSeconds(1));

        Assert.Equal(
            3 + Math.Min(calls.Count(call => call.IsCompletedSuccessfully), 1),
            cluster.Members[0].StatusOf(EtcdGroup.Id)?.Configuration.Members.Length);
    });

    /// <summary>A member can found a region just before it learns of its removal.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_removed_member_leaves_a_group_of_its_own_only_if_that_is_empty(bool isUsed) =>
        simulator.RunAsync(world =>
        {
            var admin = new Administrator(world).Found(members: 3).UseAllParts();
            var (first, last, region) = (admin.Cluster.Members[0], admin.Cluster.Members[2], RegionNumber.ToGroup(99));
            admin.Cluster.AwaitNoProblem();
            world.CutOff([last.Computer]);
            world.Pass(TimeSpan.FromSeconds(5));
            var (host, alone) = (last.Running!.Core.Host, StoreHost.VotersOn([last.Id]));
            Assert.Null(last.Call(_ => host.Groups.CreateAsync(region, alone, default).AsTask()));
            world.Await(() => last.StatusOf(region)?.AppliedIndex == 2);
            if (isUsed)
            {
                Assert.Null(last.Call(_ => host.ReplicaOf(region)!.ProposeAsync(new byte[1], default).AsTask()));
            }

            last.MayFail = true;
            _ = first.Running!.EtcdAsync<MemberRemoveResponse>(new MemberRemoveRequest { ID = last.Id });
            world.Pass(TimeSpan.FromSeconds(5));
            world.Heal();
            world.Await(() => last.StatusOf(EtcdGroup.Id) is null);
            world.Pass(TimeSpan.FromSeconds(30));

            Assert.Equal(isUsed, last.Exit is null);
        });

    /// <summary>A region of the key-value store has replicas on some members only.</summary>
    [Fact]
    public Task A_group_with_other_members_does_not_prevent_a_removal() => simulator.RunAsync(world =>
    {
        var (admin, first) = Found(world, members: 3, copiesMembers: false);
        admin.Cluster.Lead(first, Journals.Id);
        foreach (var change in admin.Cluster.Members[1..].Select(
            other => MembershipChange.Remove(new StoreId(other.Id))))
        {
            Assert.Null(first.Call(
                member => member.Core.Host.ReplicaOf(Journals.Id)!.ChangeMembershipAsync(change, default).AsTask()));
        }

        admin.Remove(admin.Cluster.Members[2]);

        admin.Cluster.AwaitMembers(EtcdGroup.Id, admin.Cluster.Members);
    });

    [Fact]
    public Task A_learner_is_one_in_all_groups_until_it_is_promoted() => simulator.RunAsync(world =>
    {
        var (admin, first) = Found(world, members: 1);
        var second = admin.Add(admin.Cluster.CreateNode(), isLearner: true);
        world.Pass(TimeSpan.FromSeconds(10));
        admin.Cluster.AwaitMembers(Journals.Id, [first], second);

        admin.Promote(second);

        admin.Cluster.AwaitMembers(Journals.Id, [first, second]);
    });

    [Fact]
    public Task A_member_whose_program_lacks_the_group_leaves_without_it() => simulator.RunAsync(world =>
    {
        var (admin, first) = Found(world, members: 1);
        admin.Cluster.Hosted = null;
        var second = admin.Add(admin.Cluster.CreateNode());
        admin.Cluster.AwaitMembers(Journals.Id, [first], second);

        admin.Remove(second);

        admin.Cluster.AwaitMembers(Journals.Id, [first]);
        Assert.Equal(1, Journals.Append(first));
    });

    [Fact]
    public Task A_member_is_not_removed_before_the_others_have_all_groups() => simulator.RunAsync(world =>
    {
        var (admin, first) = Found(world, members: 1);
        admin.Cluster.Hosted = null;
        var second = admin.Add(admin.Cluster.CreateNode());
        admin.Cluster.AwaitMembers(EtcdGroup.Id, [first, second]);
        world.Pass(TimeSpan.FromSeconds(10));

        var removal = new MemberRemoveRequest { ID = first.Id };
        Assert.All([first, second], node => Assert.Contains(
            "unhealthy cluster", node.Call(
                member => member.EtcdAsync<MemberRemoveResponse>(removal)), StringComparison.Ordinal));

        second.Hosted = Journals.Declare();
        second.Restart();
        admin.Remove(first);
        Assert.Equal(1, Journals.Append(second));
    });

    [Fact]
    public Task A_replacement_gets_all_messages_and_its_share_of_the_leaders() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3).UseAllParts();
        var members = admin.Cluster.Members;

        new Lifetime(world, admin).Replace();

        world.Await(() => members.TrueForAll(member => member.Running?.Core.Host.Statuses
            .Count(status => status.IsLeader && RegionNumber.IsQueue(RegionNumber.Of(status.Group))) == 4));
        admin.Cluster.AssertLikeNew();
        world.Await(() => members[0].Running!.Core.Queue.Catalog.View.Members.Select(one => one.Store).ToHashSet()
            .SetEquals(members.Select(member => member.Id)));
    });

    // The journal has one entry.
    private static (Administrator Admin, Node First) Found(World world, int members, bool copiesMembers = true)
    {
        var admin = new Administrator(world);
        admin.Cluster.Hosted = Journals.Declare(copiesMembers: copiesMembers);
        var first = admin.Found(members).Cluster.Members[0];
        Journals.Append(first);
        return (admin, first);
    }
}
