using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;

namespace Sampan.Regions;

/// <summary>Which stores have replicas of a region, as this store knows it. Any thread.</summary>
internal sealed class RegionReplicas
{
    // Guards the state, which never changes.
    private readonly Lock _gate = new();
    private PlacementState _state = new();

    /// <summary>The state of the placement group, which must not change after it is set.</summary>
    public PlacementState State
    {
        get
        {
            lock (_gate)
            {
                return _state;
            }
        }

        set
        {
            lock (_gate)
            {
                _state = value;
            }
        }
    }

    /// <summary>Returns the stores with a voter, the likely leader first; none if the region is not known.</summary>
    public IReadOnlyList<StoreId> Of(GroupId region) =>
        State.Regions.GetValueOrDefault(RegionNumber.Of(region))?.Report is { } report
            ? [.. report.Voters.OrderBy(store => store != report.Leader).Select(store => new StoreId(store))]
            : [];

    /// <summary>Returns why a region must not serve clients, after a majority was lost; null if it may.</summary>
    public RaftException? ObjectionTo(GroupId region, ulong recoveryGeneration) =>
        State is var state && state.RecoveryGeneration != recoveryGeneration
            ? new(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, "the regions are being repaired after a recovery")
        : state.LostRegions.Contains(RegionNumber.Of(region))
            ? new(
                RaftErrorCode.UnknownGroup,
                RequestOutcome.NotApplied,
                $"region {RegionNumber.Of(region)} had lost its majority, and others have its keys now")
            { IsFinal = true }
        : null;
}
