using Sampan.Etcd.Machine;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Model;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>A cluster creates each further group exactly once, whatever happens meanwhile.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class FoundingTests(Simulator simulator)
{
    [Fact]
    public Task A_running_cluster_gets_a_new_group_when_all_members_know_it() => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 3).Cluster;
        cluster.Members[..2].ForEach(member => Upgrade(world, member));
        world.Pass(TimeSpan.FromSeconds(10));
        Assert.All(cluster.Members, member => Assert.Null(member.StatusOf(Journals.Id)));

        Upgrade(world, cluster.Members[2]);

        Assert.Equal([0, 1, 2], cluster.Members.Select(Journals.Append));
        cluster.AwaitMembers(Journals.Id, cluster.Members);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task A_group_on_demand_is_created_once_while_leaders_change(ulong seed) => simulator.RunAsync(
        world =>
        {
            var admin = new Administrator(world);
            admin.Cluster.Hosted = Journals.Declare(isOnDemand: true);
            var cluster = admin.Found(members: 3).Cluster;
            world.Pass(TimeSpan.FromSeconds(5));
            Assert.All(cluster.Members, member => Assert.Null(member.StatusOf(Journals.Id)));

            cluster.Do("demand the group", member => Task.WhenAll(DemandAsync(member), DemandAsync(member)));
            cluster.Members.Find(member => member.StatusOf(EtcdGroup.Id)?.IsLeader == true)?.Restart();
            for (var i = 0; cluster.Members.Exists(member => member.StatusOf(Journals.Id) is null); i++)
            {
                cluster.Lead(cluster.Members[i % 3], EtcdGroup.Id);
            }

            cluster.Do("demand the group again", DemandAsync);
            Assert.Equal([0, 1, 2], cluster.Members.Select(Journals.Append));
        },
        seed);

    [Fact]
    public Task A_group_on_demand_is_refused_while_a_member_does_not_know_it() => simulator.RunAsync(world =>
    {
        var first = new Administrator(world).Found(members: 2).Cluster.Members[0];
        Upgrade(world, first, isOnDemand: true);
        world.Pass(TimeSpan.FromSeconds(5));

        var refusal = first.Call(DemandAsync);

        Assert.Matches("group 3 cannot be created before all members are updated: .*m2. does not know", refusal);
        Assert.Null(first.StatusOf(Journals.Id));
    });

    [Fact]
    public Task A_group_begins_although_a_member_lost_its_disk_after_the_decision() => simulator.RunAsync(world =>
    {
        var admin = StopAfterDecision(world);
        var (first, lost) = (admin.Cluster.Members[0], admin.Cluster.Members[2]);
        lost.Computer.Wipe();

        admin.Start(admin.Cluster.Members[..2]);
        world.Await(() => first.Running is not null);
        Assert.Equal(0, Journals.Append(first));
        admin.Remove(lost);

        Assert.Equal(1, Journals.Append(admin.Add(lost)));
        admin.Cluster.AwaitMembers(Journals.Id, admin.Cluster.Members);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public Task After_a_recovery_the_group_continues_or_begins_again(int entries) => simulator.RunAsync(world =>
    {
        var admin = StopAfterDecision(world);
        var first = admin.Cluster.Members[0];
        if (entries > 0)
        {
            admin.Start(admin.Cluster.Members);
            world.Await(() => first.Running is not null);
            Journals.Append(first);
            admin.StopAll();
        }

        admin.Recover(first);

        Assert.Equal(entries, Journals.Append(first));
        Assert.Equal(entries + 1, Journals.Append(admin.Add(admin.Cluster.CreateNode())));
        admin.Cluster.AwaitMembers(Journals.Id, admin.Cluster.Members);
    });

    /// <summary>A second group with the same ID would accept writes that the cluster never gets.</summary>
    [Fact]
    public Task A_recovered_member_does_not_create_a_group_again_that_it_has_left() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world);
        admin.Cluster.Hosted = Journals.Declare();
        var founder = admin.Found(members: 1).Cluster.Members[0];
        Journals.Append(founder);

        // The IDs of a new member's replicas follow the founder's, so their tombstones must not cover its own ID.
        var survivor = admin.Add(admin.Cluster.CreateNode());
        for (; survivor.Id < founder.Id; survivor = admin.Add(admin.Cluster.CreateNode()))
        {
            admin.Cluster.AwaitMembers(Journals.Id, [survivor, founder]);
            admin.Remove(survivor);
        }

        admin.Cluster.AwaitMembers(Journals.Id, [survivor, founder]);
        Journals.Append(survivor);
        founder.Kill();
        survivor.Hosted = admin.Cluster.Hosted = Journals.Declare(copiesMembers: false);
        admin.Recover(survivor);
        world.Pass(TimeSpan.FromSeconds(5));
        var joined = admin.Add(admin.Cluster.CreateNode());
        var replacement = MembershipChange.Replace(new StoreId(survivor.Id), new StoreId(joined.Id));
        Assert.Null(survivor.Call(
            member => member.Core.Host.ReplicaOf(Journals.Id)!.ChangeMembershipAsync(replacement, default).AsTask()));

        world.Pass(TimeSpan.FromSeconds(10));

        Assert.Null(survivor.StatusOf(Journals.Id));
        Assert.Equal(2, Journals.Append(joined));
    });

    private static Task DemandAsync(Clients member) => member.Core.Host.EnsureGroupAsync(Journals.Id, default);

    private static void Upgrade(World world, Node member, bool isOnDemand = false)
    {
        member.Hosted = Journals.Declare(isOnDemand);
        member.Restart();
        world.Await(() => member.Running is not null);
    }

    // Kills all members when the first one has applied the record of the group, and before any has a replica.
    private static Administrator StopAfterDecision(World world)
    {
        var admin = new Administrator(world).Found(members: 3);
        var members = admin.Cluster.Members;
        admin.Cluster.Hosted = Journals.Declare();
        members.ForEach(member => Upgrade(world, member));
        var recorded = members[0].Running!.Member.Etcd.Records.Next;
        world.Await(() => recorded.IsCompleted);
        Assert.All(members, member => Assert.Null(member.StatusOf(Journals.Id)));
        members.ForEach(member => member.Kill());
        return admin;
    }
}
