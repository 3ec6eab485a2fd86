using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;

namespace Sampan.Regions.Agents;

/// <summary>
/// Copies the state of the placement group on this store, if it has changed since the previous call. One caller at a
/// time.
/// </summary>
/// <param name="goals">Gets all later changes of the state.</param>
internal sealed class PlacementCopier(GoalSignal? goals = null) : IStateReader
{
    private LogId _applied;
    private PlacementCopy? _copy;

    /// <summary>Returns the state, which the caller must not change.</summary>
    public async Task<PlacementState> ReadAsync(IRaftGroup group, CancellationToken cancellation)
    {
        await group.ReadAsync(this, ReadConsistency.Local, cancellation).ConfigureAwait(false);
        return _copy?.ToState() ?? new PlacementState();
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied)
    {
        var placement = (CommandStateMachine<PlacementState>)machine;
        if (goals is not null)
        {
            placement.Observer = goals.Notice;
        }

        if (applied != _applied)
        {
            goals?.Notice(placement.State);
            _copy = new PlacementCopy(placement.State, _copy);
            _applied = applied;
        }
    }
}
