using Sampan.Composition;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Earlier;

namespace Sampan.Regions.Earlier;

/// <summary>
/// The job that sets <see cref="PlacementState.AreRegionsUpgraded"/>. Without it, clients of version 0.4 would send no
/// batches, and stores of that version would need an answer of every member before a key could expire.
/// </summary>
internal sealed class UpgradeRecord(StoreHost host, RegionReplicas replicas, TimeSpan requestTimeout)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    /// <summary>Declares the job.</summary>
    public StoreJob DeclareJob() =>
        StoreJob.Every(_interval, "upgrade the regions", CheckAsync) with { Needs = RegionNumber.Placement };

    private async Task CheckAsync(CancellationToken stopping)
    {
        var state = replicas.State;
        if (state.AreRegionsUpgraded || host.StatusOf(RegionNumber.Placement)?.IsLeader != true
            || !RegionReplicas.HasKeys(state, host))
        {
            return;
        }

        var client = LocalPlacement.Connect(host, requestTimeout);
        try
        {
            await client.ProposeAsync(new UpgradeRegions(), term: null, stopping).ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // The leader repeats this at its next check.
        }
    }
}
