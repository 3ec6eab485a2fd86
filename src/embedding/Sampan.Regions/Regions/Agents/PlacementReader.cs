using System.Text.Json;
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
internal sealed class PlacementReader(GoalSignal? goals = null) : IStateReader
{
    private LogId _applied;
    private byte[]? _changed;
    private PlacementState _state = new();

    /// <summary>Returns the state, which the caller must not change.</summary>
    public async Task<PlacementState> ReadAsync(IRaftGroup group, CancellationToken cancellation)
    {
        await group.ReadAsync(this, ReadConsistency.Local, cancellation).ConfigureAwait(false);
        if (_changed is { } json)
        {
            _state = JsonSerializer.Deserialize(json, PlacementJson.Default.PlacementState) ?? new PlacementState();
            _changed = null;
        }

        return _state;
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied)
    {
        if (applied != _applied)
        {
            var placement = (CommandStateMachine<PlacementState>)machine;
            if (goals is not null)
            {
                placement.Observer = goals.Notice;
                goals.Notice(placement.State);
            }

            _changed = JsonSerializer.SerializeToUtf8Bytes(placement.State, PlacementJson.Default.PlacementState);
            _applied = applied;
        }
    }
}
