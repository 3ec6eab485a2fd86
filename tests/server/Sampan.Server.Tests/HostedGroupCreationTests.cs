using Sampan.Composition;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Tests.Fixture;
using Sampan.Storage.Recovery;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests;

/// <summary>Purpose: a cluster creates each group once, and does so although members are lost meanwhile.</summary>
[Trait("Level", "Slow")]
public sealed class HostedGroupCreationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-hosted-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_running_cluster_gets_a_new_group_when_all_members_know_it()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using (var older = await TestCluster.StartAsync(options))
        {
            await older.Stores[0].PutAsync("key", "value");
        }

        // Without the group, as the last member before its upgrade.
        await using var last = new TestStore(options[2]);
        var (one, two, three) = (new CounterGroup(), new CounterGroup(), new CounterGroup());
        await using var first = new TestStore(options[0], moreGroups: [one.Hosted]);
        await using var second = new TestStore(options[1], moreGroups: [two.Hosted]);
        await Task.WhenAll(last.StartAsync(), first.StartAsync(), second.StartAsync());
        await Task.WhenAll(new[] { last, first, second }.Select(store => store.Server.Published));
        Assert.Equal("value", await first.GetAsync("key"));
        Assert.Null(one.Replica);
        Assert.Null(two.Replica);

        await last.DisposeAsync();
        await using var upgraded = await HostedStores.StartAsync(options[2], three);
        Assert.Equal(5, await CounterGroup.AddAsync(upgraded, 5));
        Assert.Equal(7, await CounterGroup.AddAsync(first, 2));
        Assert.Equal(3, three.Replica?.Status.Configuration.Voters.Length);
    }

    [Fact]
    public async Task A_group_is_created_once_while_leaders_change()
    {
        CounterGroup[] counters = [new(), new(), new()];
        await using var cluster = await StartAsync(TestStore.OptionsOf(3, _folder), counters);
        var sums = Task.WhenAll(cluster.Stores.Select(store => CounterGroup.AddAsync(store, 1)));
        for (var i = 0; !sums.IsCompleted; i++)
        {
            await cluster.Stores[i % 3].PutAsync("key", "value");
            await counters[i % 3].LeadEtcdAsync();
        }

        Assert.Equal([1, 2, 3], (await sums).Order());
    }

    [Fact]
    public async Task A_group_on_demand_begins_when_a_member_needs_it_although_the_leader_is_killed()
    {
        var options = TestStore.OptionsOf(3, _folder);
        CounterGroup[] counters = [new(isOnDemand: true), new(isOnDemand: true), new(isOnDemand: true)];
        await using var cluster = await StartAsync(options, counters);
        await Task.WhenAll(cluster.Stores.Select(store => store.Server.Published));
        Assert.All(counters, counter => Assert.Null(counter.Replica));

        // During an election, any store will do.
        var leader = Math.Max(0, Array.FindIndex(counters, counter => counter.Etcd.Status.IsLeader));
        var asking = cluster.Stores[(leader + 1) % 3];
        await Task.WhenAll(CounterGroup.EnsureAsync(asking), CounterGroup.EnsureAsync(asking));
        await cluster.Stores[leader].DisposeAsync();
        await using var again = await HostedStores.StartAsync(options[leader], new CounterGroup(isOnDemand: true));
        Assert.Equal(5, await CounterGroup.AddAsync(asking, 5));
        await CounterGroup.EnsureAsync(again);
        Assert.Equal(7, await CounterGroup.AddAsync(again, 2));
    }

    [Fact]
    public async Task A_group_on_demand_is_refused_while_a_member_does_not_know_it()
    {
        var options = TestStore.OptionsOf(2, _folder);
        var counter = new CounterGroup(isOnDemand: true);
        await using var first = new TestStore(options[0], moreGroups: [counter.Hosted]);
        await using var last = new TestStore(options[1]);
        await Task.WhenAll(first.StartAsync(), last.StartAsync());
        await Task.WhenAll(first.Server.Published, last.Server.Published);
        var refused = await Assert.ThrowsAsync<RaftException>(() => CounterGroup.EnsureAsync(first));
        Assert.Equal(RequestOutcome.NotApplied, refused.Outcome);
        Assert.StartsWith("group 3 cannot be created before all members are updated: ", refused.Message);
        Assert.Contains("(store1) does not know the command", refused.Message);
        Assert.Null(counter.Replica);
    }

    [Fact]
    public async Task A_group_begins_although_a_member_lost_its_disk_after_the_decision()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await DecideAsync(options);
        Directory.Delete(options[2].DataPath, recursive: true);
        var counter = new CounterGroup();
        await using var first = await HostedStores.StartAsync(options[0], counter);
        await using var second = await HostedStores.StartAsync(options[1], new CounterGroup());
        Assert.Equal(5, await CounterGroup.AddAsync(first, 5));
        await Task.WhenAll(first.Server.Published, second.Server.Published);
        await HostedStores.RemoveAsync(first, options[2]);
        await using var replacement = await HostedStores.JoinAsync(first, options[2], new CounterGroup());
        Assert.Equal(7, await CounterGroup.AddAsync(replacement, 2));
        await counter.UntilMembersAsync([first, second, replacement]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_recovery_the_group_continues_or_begins_again(bool hasGroup)
    {
        var options = TestStore.OptionsOf(3, _folder);
        if (hasGroup)
        {
            await using var cluster = await StartAsync(options, [new(), new(), new()]);
            await CounterGroup.AddAsync(cluster.Stores[0], 5);
            // A store without the log of etcd's group could not be recovered.
            await cluster.Stores[0].Server.Published;
        }
        else
        {
            await DecideAsync(options);
        }

        new MajorityRecovery(new OsFileSystem(), options[0].DataPath).Run();
        var counter = new CounterGroup();
        await using var first = await HostedStores.StartAsync(options[0], counter);
        Assert.Equal(hasGroup ? 6 : 1, await CounterGroup.AddAsync(first, 1));
        Directory.Delete(options[1].DataPath, recursive: true);
        await using var second = await HostedStores.JoinAsync(first, options[1], new CounterGroup());
        await counter.UntilMembersAsync([first, second]);
        Assert.Equal(hasGroup ? 8 : 3, await CounterGroup.AddAsync(second, 2));
    }

    /// <summary>A second group with the same ID would accept writes that the cluster never gets.</summary>
    [Fact]
    public async Task A_recovered_member_does_not_create_a_group_again_that_it_has_left()
    {
        var options = TestStore.OptionsOf(3, _folder);
        var survivor = await JoinWithHigherIdAsync(options[0], options[1]);
        new MajorityRecovery(new OsFileSystem(), survivor.DataPath).Run();
        var (left, next) = (new CounterGroup(copiesMembers: false), new CounterGroup(copiesMembers: false));
        await using var recovered = await HostedStores.StartAsync(survivor, left);
        await left.UntilDecidedAsync(recoveries: 1);
        await using var joined = await HostedStores.JoinAsync(recovered, options[2], next);
        await joined.Server.Published;
        var replacement = MembershipChange.Replace(new StoreId(survivor.Self.Id), new StoreId(joined.Options.Self.Id));
        var replica = Assert.IsAssignableFrom<IRaftGroup>(left.Replica);
        await replica.ChangeMembershipAsync(replacement, CancellationToken.None);
        await Poll.UntilAsync(() => left.Replica != replica);

        await new GroupFounding(recovered.Server.Host, [left.Hosted], new ChangeSignal(), new BootTimeProvider())
            .CreateMissingAsync(isWoken: false, CancellationToken.None);

        Assert.Null(left.Replica);
        Assert.Equal(6, await CounterGroup.AddAsync(joined, 1));
    }

    // Returns the options of a stopped member that has joined the group. The IDs of its replicas follow the founder's,
    // so they are lower than its own random ID, and their tombstones do not prevent a replica with that ID.
    private static async Task<ServerOptions> JoinWithHigherIdAsync(ServerOptions founder, ServerOptions joining)
    {
        var counter = new CounterGroup();
        var alone = HostedStores.AloneOf(founder with { Self = founder.Self with { Id = 1UL << 33 } });
        await using var first = await HostedStores.StartAsync(alone, counter);
        await CounterGroup.AddAsync(first, 1);
        await using var second = await HostedStores.JoinAsync(first, joining, new CounterGroup());
        await counter.UntilMembersAsync([first, second]);
        await second.Server.Published;
        await CounterGroup.AddAsync(second, 4);
        return second.Options;
    }

    // Runs a cluster until it has decided to create the group. Members look for the decision only at their start, so
    // the first two have no replica. The third one gets a program with the group last, and may have one.
    private static async Task DecideAsync(ServerOptions[] options)
    {
        CounterGroup[] counters = [new(), new(), new()];
        var time = new PausedTimers(GroupFounding.Interval);
        await using var older = new TestStore(options[2]);
        await using var first = new TestStore(options[0], moreGroups: [counters[0].Hosted], time: time);
        await using var second = new TestStore(options[1], moreGroups: [counters[1].Hosted], time: time);
        await Task.WhenAll(older.StartAsync(), first.StartAsync(), second.StartAsync());
        await Task.WhenAll(older.Server.Published, first.Server.Published, second.Server.Published);
        await older.DisposeAsync();
        await using var upgraded = await HostedStores.StartAsync(options[2], counters[2], time);
        await Task.WhenAll(counters.Select(counter => counter.UntilDecidedAsync()));
        Assert.Null(counters[0].Replica);
        Assert.Null(counters[1].Replica);
    }

    private static Task<TestCluster> StartAsync(ServerOptions[] options, CounterGroup[] counters) =>
        TestCluster.StartAsync(
            [.. options.Zip(counters, (one, counter) => new TestStore(one, moreGroups: [counter.Hosted]))]);
}
