using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Steps;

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
    private ulong[] _learners = [];

    /// <summary>Returns the state, which the caller must not change.</summary>
    public async Task<PlacementState> ReadAsync(IRaftGroup group, CancellationToken cancellation)
    {
        if (MemberStores.FindLearners(group.Status.Configuration) is var learners && !learners.SequenceEqual(_learners))
        {
            (_learners, _applied, _copy) = (learners, default, null);
        }

        await group.ReadAsync(this, ReadConsistency.Local, cancellation).ConfigureAwait(false);
        return _copy?.ToState().MarkLearners(_learners) ?? new PlacementState();
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied)
    {
        var placement = Unwrap(machine);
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

    /// <summary>Returns the machine with the state. A group that an application declares has a guard.</summary>
    public static CommandStateMachine<PlacementState> Unwrap(IStateMachine machine) =>
        (machine as Guarding.GuardedMachine<PlacementState>)?.Inner ?? (CommandStateMachine<PlacementState>)machine;
}
