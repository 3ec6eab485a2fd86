using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement;

/// <summary>Finds the regions of the message queue in the placement state.</summary>
internal static class QueueRegions
{
    /// <summary>Lists all queue regions, by number.</summary>
    public static IEnumerable<KnownRegion> Of(PlacementState state) =>
        state.HasQueue ? state.Regions.Values.Where(region => RegionNumber.IsQueue(region.Region)) : [];

    /// <summary>
    /// Lists the queue regions that may get partitions, by number: they have all voters, and a majority of them
    /// answers. A new region has one voter, whose disk alone would acknowledge messages.
    /// </summary>
    public static ulong[] FindReady(PlacementState state, ulong[]? learners = null)
    {
        var wanted = CountWantedVoters(state, learners);
        return
        [
            .. from region in Of(state)
               let voters = region.Report?.Voters ?? []
               where voters.Length >= wanted && 2 * voters.Count(voter => IsWorking(state, voter)) > voters.Length
               select region.Region,
        ];
    }

    /// <summary>Returns a queue region. Adds it if the state is older than the region, as after a recovery.</summary>
    public static KnownRegion Ensure(PlacementState state, ulong region)
    {
        state.UseQueue();
        state.LastQueueRegion = Math.Max(state.LastQueueRegion, region - RegionNumber.OfQueue(0));
        state.Regions.TryAdd(region, new KnownRegion { Region = region });
        return state.Regions[region];
    }

    /// <summary>Whether a queue region lacks voters and is getting them.</summary>
    public static bool AreGrowing(PlacementState state)
    {
        var wanted = CountWantedVoters(state);
        return Of(state).Any(region => region.Goal is not null && !(region.Report?.Voters.Length >= wanted));
    }

    /// <summary>The voters of a queue region: those of its rule, or all voting stores if there are fewer.</summary>
    public static int CountWantedVoters(PlacementState state, ulong[]? learners = null) => Math.Min(
        RuleTable.OfQueue(state.Rules).Voters,
        state.Stores.Count(one => !one.Value.IsRemoved && !(learners?.Contains(one.Key) ?? one.Value.IsLearner)));

    /// <summary>Whether a store runs its queue regions. One that is down for keys may only lack RocksDB.</summary>
    public static bool IsWorking(PlacementState state, ulong store) =>
        state.Stores.GetValueOrDefault(store) is { IsRemoved: false } known
        && (!known.IsDown || known.Report.Problem is not null);
}
