using Sampan.Lives.Tests.Machines;
using Sampan.Model;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>A store creates a group whenever it is new, and never a second time.</summary>
[Collection(Simulator.Shared)]
public sealed class CreationTests(Simulator simulator)
{
    [Fact]
    public Task A_readmitted_only_founder_joins_new_groups() => simulator.RunAsync(world =>
    {
        var cluster = Application.In(world);
        var admin = new Operator(world, cluster);
        admin.Found(members: 1);
        admin.Grow();
        admin.Grow();

        admin.Readmit(cluster.Members[0], restartsAll: false);

        cluster.AssertLikeNew();
    });

    [Fact]
    public Task An_empty_founder_waits_for_a_silent_store() => simulator.RunAsync(world =>
    {
        var cluster = Application.In(world);
        var founder = cluster.Add();
        cluster.Release();
        var other = cluster.Add();

        cluster.Start(founder);
        Assert.True(world.RunUntil(() => founder.Running is not null, TimeSpan.FromSeconds(1)));
        Assert.Empty(founder.Running!.Raft.List());

        cluster.Start(other);
        world.Repeat("become healthy", founder.FindProblem);
        Assert.Null(founder.Running.Obstacle);
    });

    [Fact]
    public Task A_store_stays_healthy_beside_the_group_of_another_version() => simulator.RunAsync(world =>
    {
        var cluster = Application.In(world);
        new Operator(world, cluster).Found(members: 3);
        cluster.Release();

        // The versions are deployed and rolled back one store at a time, and each step waits for all stores.
        foreach (var version in (ulong[])[2, 1, 2])
        {
            foreach (var member in cluster.Members)
            {
                member.Stop(isOrderly: true);
                member.Start(cluster.SettingsOf(member), version);
                world.Pass(TimeSpan.FromSeconds(10));
                var staying = cluster.Members.Where(one => one.Running?.Find(new GroupId(2)) is null);
                Assert.All(staying, one => world.Repeat("stay healthy", one.FindProblem));
            }
        }

        cluster.AssertLikeNew();
    });

    [Fact]
    public Task The_first_command_ID_needs_only_a_majority() => simulator.RunAsync(world =>
    {
        var cluster = Application.In(world);
        var (one, other, _) = (cluster.Add(), cluster.Add(), cluster.Add());
        cluster.Release();
        cluster.Members.ForEach(cluster.Start);
        world.Pass(TimeSpan.FromSeconds(10));
        cluster.Members.ForEach(member => member.Stop(isOrderly: true));
        cluster.Start(one);
        cluster.Start(other);
        world.Repeat("use the group", () => one.Running is null ? "it starts" : Append(id: null));

        Assert.Null(Append(new CommandId("a", TimeSpan.FromHours(1))));

        string? Append(CommandId? id) => one.Call(async store => _ = id is null
            ? await store.Group<Journal>(1).ProposeAsync(new Journal.Append(1))
            : await store.Group<Journal>(1).ProposeAsync(new Journal.Append(1), id));
    });

    // In this life, only the record of applied commands proves that a readmission was committed before a crash.
    [Fact]
    public Task A_crash_after_a_readmission_does_not_revive_the_lost_disk() =>
        simulator.RunAsync(Operator.Run, seed: 63120018);

    [Fact]
    public Task A_founder_of_a_recovered_cluster_is_readmitted_with_its_settings() => simulator.RunAsync(world =>
    {
        var cluster = Application.In(world);
        var admin = new Operator(world, cluster);
        admin.Found(members: 3);
        admin.Recover();
        admin.Grow();
        admin.Grow();
        cluster.Settings.Founders = cluster.Ids;

        admin.Readmit(cluster.Members[0], restartsAll: false);

        cluster.AssertLikeNew();
    });

    [Fact]
    public Task Two_survivors_of_five_stores_continue_together() => simulator.RunAsync(world =>
    {
        var cluster = Application.In(world);
        var admin = new Operator(world, cluster);
        admin.Found(members: 5);

        admin.RecoverTogether([cluster.Members[1], cluster.Members[3]]);

        cluster.AssertLikeNew();
    });

    [Fact]
    public Task A_recovered_cluster_creates_new_groups_but_no_old_one() => simulator.RunAsync(world =>
    {
        var cluster = Application.In(world);
        var admin = new Operator(world, cluster);
        admin.Found(members: 3);
        admin.Recover();
        cluster.AssertLikeNew();
        var added = cluster.Add();
        cluster.Start(added);
        cluster.Change(1, MembershipChange.AddVoter(new StoreId(added.Id)), members => members.Voters.Length == 2);

        var refusal = added.Call(store => store.Groups<Journal>().CreateAsync(Instance.FirstTenant, cluster.Ids));

        Assert.Contains("already has group 100", refusal, StringComparison.Ordinal);
    });
}
