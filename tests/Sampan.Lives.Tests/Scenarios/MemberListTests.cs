using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Placement;
using Sampan.Protocol.Etcd;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>All groups follow the list of members.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Nightly"), Trait("Part", "seeds")]
public sealed class MemberListTests(Simulator simulator)
{
    [Fact]
    public Task Five_members_that_become_three_survive_one_failure() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 5).UseAllParts();
        var members = admin.Cluster.Members;
        foreach (var leaving in members[3..])
        {
            leaving.Stop();
            admin.Remove(leaving);
        }

        admin.Cluster.AwaitNoProblem();
        members[2].Kill();

        admin.Cluster.AssertServes(members[..2]);
    });

    [Fact]
    public Task A_mistyped_url_can_be_corrected_before_the_member_starts() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3).UseAllParts();
        var cluster = admin.Cluster;
        var (wrong, node) = (cluster.CreateNode(), cluster.CreateNode());
        var update = new MemberUpdateRequest { PeerURLs = { node.Url } };
        cluster.Do("add", async member => update.ID =
            (await member.EtcdAsync<MemberAddResponse>(new MemberAddRequest { PeerURLs = { wrong.Url } })).Member.ID);
        world.Pass(TimeSpan.FromSeconds(5));

        cluster.Do("update", member => member.EtcdAsync<MemberUpdateResponse>(update));
        admin.Add(node);

        cluster.AssertLikeNew();
    });

    [Fact]
    public Task An_election_does_not_delay_the_replacement_of_a_dead_member() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 4);
        var (cluster, region) = (admin.Cluster, RegionNumber.ToGroup(RegionNumber.First));
        cluster.Do("put", async member => await member.Keys.PutAsync("key", "1"));
        cluster.AwaitNoProblem();
        var dead = cluster.Members.First(member => member.StatusOf(region) is not null);
        var others = cluster.Members.FindAll(member => member != dead);
        cluster.Lead(others[0], RegionNumber.Placement);

        dead.Kill();
        world.Pass(TimeSpan.FromMinutes(20));
        cluster.Lead(others[1], RegionNumber.Placement);
        world.Pass(TimeSpan.FromMinutes(11));

        Assert.All(others, member => Assert.NotNull(member.StatusOf(region)));
    });

    [Fact]
    public Task The_first_put_names_the_member_that_it_waits_for() => simulator.RunAsync(world =>
    {
        var members = new Administrator(world).Found(members: 3).Cluster.Members;
        world.Pass(TimeSpan.FromSeconds(5));
        members[2].Kill();
        world.Pass(TimeSpan.FromSeconds(5));

        var refusal = members[0].Call(async member => await member.Keys.PutAsync("key", "1"));

        Assert.Contains($"there is no connection to {members[2].Name}", refusal, StringComparison.Ordinal);
    });
}
