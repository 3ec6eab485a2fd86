using Sampan.Composition;
using Sampan.Placement;

namespace Sampan.Regions.Agents;

/// <summary>
/// Tells the jobs of a store when a goal was set or has ended, so that they need not wait for their next check. Reports
/// do not count: each move of keys causes one. Those that the message queue
/// waits for do count: of the place of a queue region, and of Kafka's address. Any thread.
/// </summary>
internal sealed class GoalSignal
{
    private readonly ChangeSignal _changes = new();

    // Guards the field below.
    private readonly Lock _gate = new();
    private (ulong LastDecision, int Goals, ulong QueueVersion, int QueueStores) _seen;

    /// <summary>Completes with the next change. The caller takes it before it reads the state.</summary>
    public Task Next => _changes.Next;

    /// <summary>Compares the state with the previous one, on the thread that applies commands.</summary>
    public void Notice(PlacementState state)
    {
        var present = (
            state.LastDecision,
            state.Index.ListBusy().Count(region => region.Goal is not null),
            state.Index.QueueVersion,
            state.HasQueue ? 1 + state.Stores.Values.Count(store => store.Report.HasKafkaAddress is not null) : 0);
        lock (_gate)
        {
            if (present != _seen)
            {
                _seen = present;
                Wake();
            }
        }
    }

    /// <summary>Makes the jobs check now: this store has begun to lead a queue region.</summary>
    public void Wake() => _changes.Raise();
}
