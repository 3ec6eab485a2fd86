using Sampan.Placement.State;

namespace Sampan.Placement;

/// <summary>
/// The placement state at one time, for other threads. It is taken on the thread that applies commands, which can also
/// run Raft. So it copies only the regions and decisions that have changed, and shares the rest with the previous copy.
/// </summary>
internal sealed class PlacementCopy
{
    // Has everything but the regions.
    private readonly PlacementState _state;
    private readonly List<KnownRegion> _regions;

    /// <summary>Copies a state. The previous copy does not change.</summary>
    public PlacementCopy(PlacementState state, PlacementCopy? previous)
        : this(state, CopyRegions(state, previous?._regions ?? [])) =>
        CopyDecisions(state.Decisions, previous?._state.Decisions ?? []);

    private PlacementCopy(PlacementState state, List<KnownRegion> regions)
    {
        _regions = regions;
        _state = new PlacementState
        {
            Format = state.Format,
            AreRegionsUpgraded = state.AreRegionsUpgraded,
            LastDecision = state.LastDecision,
            LastRegion = state.LastRegion,
            LastQueueRegion = state.LastQueueRegion,
            RoutingVersion = state.RoutingVersion,
            PausedUntil = state.PausedUntil,
            Rescue = state.Rescue,
            RecoveryGeneration = state.RecoveryGeneration,
            SequenceFloor = state.SequenceFloor,
            Warnings = state.Warnings,
        };
        _state.Rules.AddRange(state.Rules);
        _state.LostRegions.UnionWith(state.LostRegions);
        foreach (var (id, store) in state.Stores)
        {
            _state.Stores.Add(id, store.Copy());
        }
    }

    /// <summary>Copies a state without its history, and only with the busy regions, their targets, and these.</summary>
    public static PlacementState OfPart(PlacementState state, IEnumerable<ulong> regions)
    {
        var numbers = state.Index.ListBusy().SelectMany(busy => new[] { busy.Region, busy.Goal?.Target ?? 0 });
        var found = numbers.Union(regions).Select(state.Regions.GetValueOrDefault).OfType<KnownRegion>();
        return new PlacementCopy(state, found.Select(region => region.Copy()).ToList()).ToState();
    }

    /// <summary>
    /// Returns the state, which the caller must not change. The first call sorts the regions into it, so it belongs on
    /// another thread. One caller at a time.
    /// </summary>
    public PlacementState ToState()
    {
        for (var i = _state.Regions.Count; i < _regions.Count; i++)
        {
            _state.Regions.Add(_regions[i].Region, _regions[i]);
        }

        return _state;
    }

    // Both are in the order of their numbers.
    private static List<KnownRegion> CopyRegions(PlacementState state, List<KnownRegion> before)
    {
        var copies = new List<KnownRegion>(state.Regions.Count);
        var next = 0;
        foreach (var region in state.Regions.Values)
        {
            while (next < before.Count && before[next].Region < region.Region)
            {
                next++;
            }

            copies.Add(next < before.Count && region.IsUnchangedSince(before[next]) ? before[next] : region.Copy());
        }

        return copies;
    }

    private void CopyDecisions(List<Decision> decisions, List<Decision> before)
    {
        _state.Decisions.Capacity = decisions.Count;
        var next = 0;
        foreach (var decision in decisions)
        {
            while (next < before.Count && before[next].Number < decision.Number)
            {
                next++;
            }

            _state.Decisions.Add(next < before.Count && before[next] == decision ? before[next] : decision with { });
        }
    }
}
