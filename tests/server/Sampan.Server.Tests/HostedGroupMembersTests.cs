using Grpc.Core;
using Sampan.Model;
using Sampan.Protocol.Etcd;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests;

/// <summary>Purpose: all groups have the members of the cluster, whatever happens while they change.</summary>
[Trait("Level", "Slow")]
public sealed class HostedGroupMembersTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-hosted-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_joins_and_leaves_all_groups(bool leadsWhenRemoved)
    {
        var options = TestStore.OptionsOf(2, _folder);
        var (here, there) = (new CounterGroup(), new CounterGroup());
        await using var first = await HostedStores.StartAsync(HostedStores.AloneOf(options[0]), here);
        Assert.Equal(5, await CounterGroup.AddAsync(first, 5));
        await using var second = await HostedStores.JoinAsync(first, options[1], there);
        await here.UntilMembersAsync([first, second]);
        Assert.Equal(7, await CounterGroup.AddAsync(second, 2));
        if (leadsWhenRemoved)
        {
            await there.LeadAsync();
        }

        // The group needs both members to remove one of them.
        await HostedStores.RemoveAsync(first, second.Options);
        Assert.Contains("delete it", await second.Server.Failure, StringComparison.Ordinal);
        await second.DisposeAsync();
        await here.UntilMembersAsync([first]);
        Assert.Equal(8, await CounterGroup.AddAsync(first, 1));
    }

    [Fact]
    public async Task A_removed_member_that_restarts_still_leaves_all_groups()
    {
        var options = TestStore.OptionsOf(2, _folder);

        // No member copies the removal to the counter's group, and the removed member does not act before its restart.
        var here = new CounterGroup(copiesMembers: false);
        var starting = HostedStores.StartAsync(
            options[1], new CounterGroup(copiesMembers: false), new PausedTimers(MemberWatch.Interval));
        await using var first = await HostedStores.StartAsync(options[0], here);
        await using (var second = await starting)
        {
            await CounterGroup.AddAsync(first, 5);
            await Task.WhenAll(first.Server.Published, second.Server.Published);
            await HostedStores.RemoveAsync(first, options[1]);
            await Poll.UntilAsync(() => second.Server.Status is null);
            await here.UntilMembersAsync([first, second]);
        }

        await using var again = await HostedStores.StartAsync(options[1], new CounterGroup(copiesMembers: false));
        Assert.Contains("delete it", await again.Server.Failure, StringComparison.Ordinal);
        await here.UntilMembersAsync([first]);
        Assert.Equal(6, await CounterGroup.AddAsync(first, 1));
    }

    /// <summary>A region of the key-value store has replicas on some members only.</summary>
    [Fact]
    public async Task A_group_with_other_members_does_not_prevent_a_removal()
    {
        var options = TestStore.OptionsOf(3, _folder);
        CounterGroup[] counters = [.. options.Select(_ => new CounterGroup(copiesMembers: false))];
        var stores = await Task.WhenAll(options.Select((one, i) => HostedStores.StartAsync(one, counters[i])));
        await using var first = stores[0];
        await using var second = stores[1];
        await using var third = stores[2];
        await Task.WhenAll(stores.Select(store => store.Server.Published));
        await CounterGroup.AddAsync(first, 5);
        await counters[0].LeadAsync();
        var replica = counters[0].Replica;
        Assert.NotNull(replica);
        foreach (var other in options[1..])
        {
            await replica.ChangeMembershipAsync(
                MembershipChange.Remove(new StoreId(other.Self.Id)), CancellationToken.None);
        }

        await HostedStores.RemoveAsync(second, options[2]);
    }

    [Fact]
    public async Task A_learner_is_one_in_all_groups_until_it_is_promoted()
    {
        var options = TestStore.OptionsOf(2, _folder);
        var here = new CounterGroup();
        await using var first = await HostedStores.StartAsync(HostedStores.AloneOf(options[0]), here);
        await CounterGroup.AddAsync(first, 5);
        await using var second = await HostedStores.JoinAsync(first, options[1], new CounterGroup(), isLearner: true);
        await here.UntilMembersAsync([first], second);
        await second.Server.Published;
        await first.CallAsync<MemberPromoteRequest, MemberPromoteResponse>(
            new MemberPromoteRequest { ID = second.Options.Self.Id });
        await here.UntilMembersAsync([first, second]);
    }

    [Fact]
    public async Task A_member_whose_program_lacks_the_group_leaves_without_it()
    {
        var options = TestStore.OptionsOf(2, _folder);
        var here = new CounterGroup();
        await using var first = await HostedStores.StartAsync(HostedStores.AloneOf(options[0]), here);
        await CounterGroup.AddAsync(first, 5);
        await using var second = await HostedStores.JoinAsync(first, options[1], counter: null);
        await here.UntilMembersAsync([first], second);
        await second.Server.Published;
        await HostedStores.RemoveAsync(first, second.Options);
        Assert.Contains("delete it", await second.Server.Failure, StringComparison.Ordinal);
        await here.UntilMembersAsync([first]);
        Assert.Equal(6, await CounterGroup.AddAsync(first, 1));
    }

    [Fact]
    public async Task Another_leader_continues_and_a_lost_member_is_replaced()
    {
        var options = TestStore.OptionsOf(3, _folder);
        CounterGroup[] counters = [new(), new(), new()];
        // It neither creates its replica by itself, nor copies members when it leads.
        var time = new PausedTimers(MemberCopy.Interval);
        await using var first = await HostedStores.StartAsync(options[0], counters[0], time);
        await using var second = await HostedStores.StartAsync(options[1], counters[1]);
        await using (var third = await HostedStores.StartAsync(options[2], counters[2]))
        {
            Assert.Equal(3, await CounterGroup.AddAsync(first, 3));
            Assert.Equal(5, await CounterGroup.AddAsync(second, 2));
            await Task.WhenAll(new[] { first, second, third }.Select(store => store.Server.Published));
            await counters[0].LeadAsync();
        }

        Directory.Delete(options[2].DataPath, recursive: true);
        await HostedStores.RemoveAsync(second, options[2]);
        await using var replacement = await HostedStores.JoinAsync(second, options[2], new CounterGroup());
        await counters[1].LeadAsync();
        await counters[1].UntilMembersAsync([first, second, replacement]);
        await first.DisposeAsync();
        Assert.Equal(7, await CounterGroup.AddAsync(replacement, 2));
    }

    [Fact]
    public async Task A_member_is_not_removed_before_the_others_have_all_groups()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using (var before = await HostedStores.StartAsync(HostedStores.AloneOf(options[0]), new CounterGroup()))
        {
            await CounterGroup.AddAsync(before, 5);
        }

        var time = new PausedTimers(MemberCopy.Interval);
        var here = new CounterGroup();
        await using var first = await HostedStores.StartAsync(HostedStores.AloneOf(options[0]), here, time);
        await using var second = await HostedStores.JoinAsync(first, options[1], new CounterGroup());
        var status = here.Etcd.Status;
        while (status.Configuration.Voters.Length < 2 || status.Configuration.IsJoint)
        {
            status = await here.Etcd.WaitForChangeAsync(status, CancellationToken.None);
        }

        await Task.WhenAll(first.Server.Published, second.Server.Published);
        foreach (var store in new[] { first, second })
        {
            var refused = await Assert.ThrowsAsync<RpcException>(() => HostedStores.RemoveAsync(store, options[0]));
            Assert.Equal("etcdserver: unhealthy cluster", refused.Status.Detail);
        }

        time.IsPaused = false;
        await here.UntilMembersAsync([first, second]);
        await HostedStores.RemoveAsync(first, options[0]);
        await first.Server.Failure;
        await first.DisposeAsync();
        Assert.Equal(6, await CounterGroup.AddAsync(second, 1));
    }
}
