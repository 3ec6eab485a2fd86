using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Steps;

namespace Sampan.Regions.Agents;

/// <summary>Reads <see cref="PlacementCopy.OfPart"/> from this store's replica.</summary>
internal sealed class PlacementPart(IEnumerable<ulong> regions) : IStateReader
{
    private PlacementState _state = new();

    /// <summary>Returns the state with the busy regions and the given ones.</summary>
    public async Task<PlacementState> ReadAsync(IRaftGroup group, CancellationToken cancellation)
    {
        await group.ReadAsync(this, ReadConsistency.Local, cancellation).ConfigureAwait(false);
        return _state.MarkLearners(MemberStores.FindLearners(group.Status.Configuration));
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied) =>
        _state = PlacementCopy.OfPart(PlacementCopier.Unwrap(machine).State, regions);
}
