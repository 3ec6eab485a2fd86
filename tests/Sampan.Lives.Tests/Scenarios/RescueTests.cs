using Google.Protobuf;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Protocol.Etcd;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>A rescue continues each region that cannot continue by itself.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Nightly"), Trait("Part", "seeds")]
public sealed class RescueTests(Simulator simulator)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_last_replica_may_have_missed_the_removal_of_a_voter(bool isQueue) => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 5).UseAllParts().KeepThreeVoters();
        var (cluster, region) = (admin.Cluster, RegionNumber.ToGroup(isQueue ? RegionNumber.OfQueue(1) : 1));
        cluster.Do("pause", member => PauseAsync(member, world.Now.AddDays(1)));
        world.Pass(TimeSpan.FromSeconds(5));
        var voters = cluster.Members.FindAll(member => member.StatusOf(region) is not null);
        var (leader, stale, leaving) = (voters[0], voters[1], voters[2]);
        var joining = cluster.Members.Except(voters).First();
        cluster.Lead(leader, region);

        world.CutOff([stale.Computer]);
        var change = MembershipChange.Replace(new StoreId(leaving.Id), new StoreId(joining.Id));
        Assert.Null(leader.Call(
            member => member.Core.Host.ReplicaOf(region)!.ChangeMembershipAsync(change, default).AsTask()));
        world.Await(() => leaving.StatusOf(region) is null);
        leader.Kill();
        joining.Kill();
        world.Heal();
        admin.Remove(leader);
        admin.Remove(joining);
        cluster.Do("resume", member => PauseAsync(member, until: null));
        admin.Rescue();

        cluster.AssertLikeNew();
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_rescue_keeps_the_last_write_before_a_power_cut(bool hasMissedElection) => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 5);
        var (cluster, region) = (admin.Cluster, RegionNumber.ToGroup(RegionNumber.First));
        cluster.Do("put", async member => await member.Keys.PutAsync("first", "1"));
        admin.KeepThreeVoters();
        cluster.Do("pause", member => PauseAsync(member, world.Now.AddDays(1)));
        world.Pass(TimeSpan.FromSeconds(5));
        var voters = cluster.Members.FindAll(member => member.StatusOf(region) is not null);
        var (survivor, lost) = (voters[0], voters[1..]);
        cluster.Lead(lost[0], region);
        var moved = new PutRequest { Key = ByteString.CopyFromUtf8("/shop/sagas/pay/moved") };
        cluster.Do("sagas", member => member.EtcdAsync<PutResponse>(moved));
        cluster.Do("put", async member => await member.Keys.PutAsync("last", "1"));
        world.Pass(TimeSpan.FromSeconds(0.2));

        survivor.Kill();
        if (hasMissedElection)
        {
            cluster.Lead(lost[1], region);
            world.Pass(TimeSpan.FromSeconds(20));
        }

        lost.ForEach(member => member.Kill());
        survivor.Start();
        lost.ForEach(admin.Remove);
        admin.Rescue();

        cluster.Do("get", async member => Assert.NotNull(await member.Keys.GetAsync("last")));

        // The sagas among the rescued keys wait for an operator.
        var mark = new RangeRequest { Key = ByteString.CopyFromUtf8("/shop/restored") };
        cluster.Do("mark", async member => Assert.Single((await member.EtcdAsync<RangeResponse>(mark)).Kvs));
    });

    private static async Task PauseAsync(Clients member, DateTimeOffset? until) =>
        await member.Placement.ProposeAsync(new PauseDecisions(until), term: null, default);
}
