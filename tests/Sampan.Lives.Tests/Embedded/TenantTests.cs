using Sampan.Lives.Tests.Machines;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>The health of a store and the answers to its callers tell the truth about the groups of tenants.</summary>
[Collection(Simulator.Shared)]
public sealed class TenantTests(Simulator simulator)
{
    private const ulong Tenant = Instance.FirstTenant;

    [Fact]
    public Task A_store_is_degraded_until_it_is_readmitted_to_all_its_groups() => simulator.RunAsync(world =>
    {
        var cluster = Found(world);
        var (other, wiped) = (cluster.Members[0], cluster.Members[2]);
        wiped.Kill();
        wiped.Computer.Wipe();
        cluster.Start(wiped);
        world.Repeat("readmit", () => other.Call(store => store.Group<Journal>(1).ReplaceMemberAsync(3, 3)));
        world.Pass(TimeSpan.FromSeconds(10));
        Assert.Contains("1 groups that do not run on it, such as group 100", wiped.FindProblem());

        Assert.Null(other.Call(async store => Assert.Equal(1, await store.ReadmitAsync(3))));

        world.Repeat("become healthy", wiped.FindProblem);
        Assert.Null(other.Call(async store => Assert.Equal(0, await store.ReadmitAsync(3))));
        Assert.Contains("not a member of any group", other.Call(store => store.ReadmitAsync(9)));
    });

    [Fact]
    public Task A_readmitted_learner_stays_a_learner() => simulator.RunAsync(world =>
    {
        var cluster = Found(world);
        var (other, wiped) = (cluster.Members[0], cluster.Members[2]);
        var change = Model.MembershipChange.AddLearner(new Model.StoreId(3));
        world.Repeat("demote", () => other.Call(
            store => store.Group<Journal>(1).Raft.ChangeMembershipAsync(change, default).AsTask()));
        wiped.Kill();
        wiped.Computer.Wipe();
        world.Pass(TimeSpan.FromSeconds(10));
        Assert.Contains("store 3 is not running", other.Call(store => store.ReadmitAsync(3)));
        cluster.Start(wiped);

        world.Repeat("readmit", () => other.Call(store => store.ReadmitAsync(3)));

        world.Repeat("become healthy", wiped.FindProblem);
        Assert.Contains("learners: store 3, applied", wiped.Running!.Describe());
    });

    [Fact]
    public Task The_error_of_one_tenant_leaves_all_stores_ready() => simulator.RunAsync(world =>
    {
        var cluster = Found(world);
        Assert.NotNull(cluster.Members[0].Call(store => AppendAsync(store, -1)));
        world.Pass(TimeSpan.FromSeconds(10));

        Assert.All(cluster.Members, member => Assert.Null(member.FindProblem()));
    });

    [Fact]
    public Task A_watch_outlasts_a_readmission_of_its_store() => simulator.RunAsync(world =>
    {
        var cluster = Found(world);
        var follower = cluster.Members.Last(member => !member.Running!.Group<Journal>(Tenant).Raft.Status.IsLeader);
        var other = cluster.Members.First(member => member != follower);
        var seen = follower.Running!.Group<Journal>(Tenant).WatchAsync(state => state.Entries.Contains(7777))
            .AnyAsync(has => has).AsTask();

        world.Repeat("readmit", () => other.Call(
            store => store.Group<Journal>(Tenant).ReplaceMemberAsync(follower.Id, follower.Id)));
        world.Repeat("write", () => other.Call(store => AppendAsync(store, 7777)));

        world.Await(() => seen.IsCompleted);
        Assert.True(seen is { IsCompletedSuccessfully: true, Result: true });
    });

    [Fact]
    public Task A_new_group_takes_a_change_and_a_deleted_one_refuses_at_once() => simulator.RunAsync(world =>
    {
        var cluster = Found(world);
        var creations = cluster.Members.Take(2).Select(one => one.Running!.Groups<Journal>().CreateAsync(500, [1, 2]));
        Assert.Null(cluster.Members[0].Call(async store =>
        {
            await Task.WhenAll(creations);
            var group = store.Group<Journal>(500);
            await group.AddMemberAsync(3);
            await store.Groups<Journal>().DeleteAsync(500);
            var refusal = await Assert.ThrowsAsync<RaftException>(() => group.ReadAsync(_ => 0).AsTask());
            Assert.Equal(RaftErrorCode.UnknownGroup, refusal.Code);
        }));
    });

    [Fact]
    public Task A_store_that_is_catching_up_is_not_ready() => simulator.RunAsync(world =>
    {
        var cluster = Found(world);
        var late = cluster.Members[2];
        late.Kill();
        world.Pass(TimeSpan.FromSeconds(10));
        cluster.Start(late);
        world.Await(() => late.Running is not null);
        late.Computer.Hang(TimeSpan.FromSeconds(3));

        while (late.FindProblem() is not null)
        {
            world.Pass(TimeSpan.FromMilliseconds(10));
        }

        Assert.True(world.Timeline.Now > late.Computer.HangsUntil);
    });

    private static Application Found(World world)
    {
        var cluster = Application.In(world);
        new Operator(world, cluster).Found(members: 3);
        return cluster;
    }

    private static Task<int> AppendAsync(SampanStore store, int number) =>
        store.Group<Journal>(Tenant).ProposeAsync(new Journal.Append(number)).AsTask();
}
