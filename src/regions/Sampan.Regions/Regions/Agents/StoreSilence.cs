using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.Placement;

namespace Sampan.Regions.Agents;

/// <summary>
/// Measures how long other stores have been of no use. Every store does this, so that an election does not delay the
/// replacement of a dead store. Any thread.
/// </summary>
internal sealed class StoreSilence(StoreHost host)
{
    // Guards when each store last worked, for keys and for the queue.
    private readonly Lock _gate = new();
    private readonly Dictionary<(ulong Store, bool IsForKeys), long> _heard = [];

    /// <summary>Returns the silence of each store: for regions of keys, and for those of the queue.</summary>
    public (Dictionary<ulong, TimeSpan> Keys, Dictionary<ulong, TimeSpan> Queue) Measure(PlacementState state) =>
        (Measure(state, isForKeys: RegionReplicas.HasKeys(state, host)), Measure(state, isForKeys: false));

    private Dictionary<ulong, TimeSpan> Measure(PlacementState state, bool isForKeys)
    {
        var silence = new Dictionary<ulong, TimeSpan>();
        foreach (var (store, known) in state.Stores)
        {
            // A store whose replicas are stopped is of no more use than one that does not answer.
            var lacksLibrary = isForKeys && known.Report.Problem is not null;
            var isWorking = host.CanReach(new StoreId(store)) && host.Disk.StateOf(store) < DiskState.Stopped
                && !lacksLibrary;
            lock (_gate)
            {
                if (isWorking || !_heard.ContainsKey((store, isForKeys)))
                {
                    _heard[(store, isForKeys)] = host.Time.GetTimestamp();
                }

                silence[store] = host.Time.GetElapsedTime(_heard[(store, isForKeys)]);
            }
        }

        return silence;
    }
}
