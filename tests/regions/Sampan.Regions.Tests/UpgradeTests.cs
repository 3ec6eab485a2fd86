using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.TestSupport;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: no store of an earlier release gets a region command that it does not know.</summary>
[Trait("Level", "Slow")]
public sealed class UpgradeTests
{
    [Fact]
    public async Task A_time_to_live_is_refused_until_the_last_store_is_upgraded()
    {
        Action<SampanGroups> release = AddEarlierRelease;
        await using var cluster = await TestCluster.StartAsync(3, groups => release(groups));
        release = groups => groups.AddKeyValues();
        await UpgradeAsync(1);
        await UpgradeAsync(2);
        var store = cluster.Store(1).KeyValues();

        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => store.AddAsync("sum", 1).AsTask()));
        var refusal = await Assert.ThrowsAsync<RaftException>(
            () => store.PutAsync("sum", "0", TimeSpan.FromDays(1)).AsTask());
        Assert.EndsWith("runs an earlier release: upgrade it", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("50", (await store.GetAsync("sum"))?.Value.ToString());

        await UpgradeAsync(3);
        await store.PutAsync("sum", "0", TimeSpan.FromDays(1));
        Assert.NotNull((await store.GetAsync("sum"))?.ExpiresAt);

        async Task UpgradeAsync(ulong id)
        {
            await cluster.StopAsync(id);
            await cluster.StartAsync(id);
        }
    }

    [Fact]
    public async Task The_first_transaction_does_not_need_a_store_that_is_down()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups => groups.AddKeyValues());
        var store = cluster.Store(1).KeyValues();
        await store.PutAsync("ann", "30", TimeSpan.FromDays(1));
        await Poll.UntilAsync(
            () => cluster.Store(1).Host.Features.AnswerForAnother(new(Sampan.Health.StoreQuestions.Encode(3)))
                .AsSpan().IndexOf("transactions,if-present"u8) >= 0);

        await cluster.StopAsync(3);

        Assert.True((await store.WriteAsync(KeyWrite.Add("ann", -30).IfPresent().IfAtLeast(30))).Succeeded);
    }

    [Fact]
    public async Task IfPresent_is_refused_during_a_hold_unless_it_is_in_use()
    {
        string? hold = null;
        await using var cluster = await TestCluster.StartAsync(
            1, groups => groups.AddKeyValues().ReadHoldAsync = _ => Task.FromResult(hold));
        var credit = KeyWrite.Add("ann", 1).IfPresent();
        await WriteAsync(KeyWrite.Add("ann", 1).IfAtLeast(0), isHeld: true);

        var refusal = await Assert.ThrowsAsync<RaftException>(() => WriteAsync(credit, isHeld: true));
        Assert.Contains("IfPresent cannot be used", refusal.Message, StringComparison.Ordinal);

        await WriteAsync(credit, isHeld: false);
        await cluster.StopAsync(1);
        await cluster.StartAsync(1);
        Assert.Equal(2, await cluster.Store(1).KeyValues().AddAsync("ann", 0));
        await WriteAsync(credit, isHeld: true);

        async Task WriteAsync(KeyWrite write, bool isHeld)
        {
            var store = cluster.Store(1);
            hold = isHeld ? "key-expiry,transactions" : null;
            Assert.True((await store.KeyValues().WriteAsync(write)).Succeeded);
        }
    }

    private static void AddEarlierRelease(SampanGroups groups)
    {
        groups.AddGroup(RegionNumber.Placement.Value, PlacementCommands.CreateFirstSet());
        groups.Add(new RegionRange(new RegionStore(new KeyValueOptions())));
    }
}
