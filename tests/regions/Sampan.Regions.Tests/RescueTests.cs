using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.State;
using static Sampan.Regions.Tests.Fixture.Decisions;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: the keys of a region that has lost its majority become available again.</summary>
[Trait("Level", "Slow")]
public sealed class RescueTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Keys_are_copied_from_the_last_replica(bool hasNeighbor)
    {
        await using var cluster = await TestCluster.StartAsync(5, groups => groups.AddKeyValues());
        var placement = cluster.Group<PlacementState>(1);
        await placement.ProposeAsync(new PauseDecisions(DateTimeOffset.MaxValue));
        await WaitAsync(placement, state => state.Stores.Count == 5 && state.Regions.GetValueOrDefault(1UL) is
        {
            Goal: null, Report.Voters.Length: 3,
        });
        var store = cluster.Store(1).KeyValues();
        string[] keys = ["a", "b", "c", "x"];
        foreach (var key in keys)
        {
            await store.PutAsync(key, new byte[600_000]);
        }

        string[] ranges = hasNeighbor ? ["(first) .. m", "m .. (last)"] : ["(first) .. (last)"];
        if (hasNeighbor)
        {
            await DecideAsync(placement, 1, Goal.OfSplit(target: 0, "m"u8.ToArray()));
            await WaitForAsync(placement, ranges);
            await DecideAsync(placement, 2, Goal.OfMembers([1, 2, 3], []));
        }

        await DecideAsync(placement, 1, Goal.OfMembers([3, 4, 5], []));
        await WaitForAsync(placement, ranges);
        var revision = (await store.GetAsync("c"))?.Revision;
        await cluster.Store(3).KeyValues().GetAsync("c");
        cluster.Kill(4);
        cluster.Kill(5);

        // The members could return, so their regions are not lost.
        Assert.Contains("Start each member, or remove it", await RescueAsync(), StringComparison.Ordinal);

        await RemoveAsync(placement, 4);
        await RemoveAsync(placement, 5);
        await WaitAsync(
            placement, state => state.Warnings.Any(warning => warning.Contains("rescue", StringComparison.Ordinal)));
        Assert.Null(await RescueAsync());

        // The client from before finds the new owner, and the old replica is deleted.
        foreach (var key in keys)
        {
            Assert.Equal(600_000, (await store.GetAsync(key))?.Value.Length);
        }

        Assert.Equal(revision, (await store.GetAsync("c"))?.Revision);
        await store.PutAsync("c", "new");
        Assert.True((await cluster.Store(2).KeyValues().GetAsync("c"))?.Revision > uint.MaxValue);
        await WaitAsync(placement, state => state.Warnings.Length == 0 && !state.Regions.ContainsKey(1)
            && state.Regions.Values.All(region => region.Report is { Keys: null } or { Voters: [1, 2, 3] }));
        await WaitAsync(placement, state => !cluster.Store(3).Raft.TryGet(RegionNumber.ToGroup(1), out _));

        async Task<string?> RescueAsync()
        {
            var number = await placement.ProposeAsync(new BeginRescue("test"));
            await WaitAsync(placement, state => state.Rescue == 0);
            return await placement.ReadAsync(state => state.Decisions.Single(one => one.Number == number).Failure);
        }
    }
}
