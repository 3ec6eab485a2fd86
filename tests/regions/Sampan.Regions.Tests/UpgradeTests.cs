using System.Text;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Sessions;
using Sampan.TestSupport;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: stores and clients of version 0.4 get the answers and the state that they rely on.</summary>
[Trait("Level", "Slow")]
public sealed class UpgradeTests
{
    /// <summary>A store of version 0.4 asks each replica, and takes a failed read for an even older store.</summary>
    [Fact]
    public async Task Each_store_answers_that_the_regions_are_upgraded()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups => groups.AddKeyValues());
        await cluster.Store(1).KeyValues().PutAsync("a", "1");
        var query = RequestFormat.EncodeQuery("read-upgrade"u8, "{}"u8);

        foreach (var store in cluster.Stores)
        {
            await Poll.UntilAsync(async () =>
            {
                var (_, read) = await cluster.Store(1).Host.Groups
                    .ReadReplicaAsync(new StoreId(store), RegionNumber.Placement, query, CancellationToken.None);
                return read.Answer.Span.EndsWith("true"u8);
            });
        }
    }

    [Fact]
    public async Task The_requests_of_version_0_4_to_the_placement_group_succeed()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups => groups.AddKeyValues());
        var store = cluster.Store(1);
        await store.KeyValues().PutAsync("a", "1");
        var channel = new LocalChannel(RegionNumber.Placement, store.Host);
        var opened = await channel.ProposeAsync(RequestFormat.EncodeOpen(), term: null, CancellationToken.None);

        var upgrade = RequestFormat.EncodeCommand("upgrade-regions"u8, "{}"u8);
        RequestFormat.Place(upgrade, new SessionPosition(RequestFormat.ReadOpened(opened.Span), 1, 1));
        var upgraded = await channel.ProposeAsync(upgrade, term: null, CancellationToken.None);
        var query = RequestFormat.EncodeQuery("are-kept-together"u8, """{"First":"YQ==","Last":"YQ=="}"""u8);
        var kept = await channel.ReadAsync(query, ReadConsistency.Local, CancellationToken.None);

        Assert.EndsWith("true", Encoding.UTF8.GetString(upgraded.Span), StringComparison.Ordinal);
        Assert.EndsWith("true", Encoding.UTF8.GetString(kept.Answer.Span), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_expiry_and_the_first_step_need_no_store_that_is_down_and_make_numbers_shared()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups => groups.AddKeyValues());
        var (store, region) = (cluster.Store(1).KeyValues(), RegionNumber.ToGroup(RegionNumber.First));
        await cluster.StopAsync(3);

        await store.PutAsync("ann", "30", TimeSpan.FromDays(1));
        Assert.False(SharesNumbers(1) || SharesNumbers(2));
        Assert.True((await store.WriteAsync(KeyWrite.Add("ann", -30).IfPresent().IfAtLeast(30))).Succeeded);

        await Poll.UntilAsync(() => SharesNumbers(1) && SharesNumbers(2));

        bool SharesNumbers(ulong id) => Assert.IsType<RegionStore>(cluster.Store(id).Host.Find(region)?.Shared)
            .Machines.Find(region)?.Deadlines.SharesNumbers == true;
    }
}
