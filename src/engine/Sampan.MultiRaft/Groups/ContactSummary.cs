using Sampan.Base;
using Sampan.Model;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// What all group workers of a store know of the other stores, so that one heartbeat can speak for them. Stores with
/// different numbers of workers then stay in contact. Any thread.
/// </summary>
/// <remarks>
/// A heartbeat echoes only a stamp that every worker has processed. So an echo means for each group what it would mean
/// with one worker, and a worker that hangs ends the contact in both directions.
/// </remarks>
internal sealed class ContactSummary(int workers)
{
    // Guards the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private readonly Dictionary<StoreId, (BootId Boot, Instant Stamp)[]> _stamps = [];
    private ulong _stoppedLeaders;

    /// <summary>The number of group workers.</summary>
    public int Workers => workers;

    /// <summary>A worker has processed a heartbeat of a store's process run.</summary>
    public void Note(int worker, StoreId store, BootId boot, Instant stamp)
    {
        lock (_gate)
        {
            if (!_stamps.TryGetValue(store, out var stamps))
            {
                _stamps[store] = stamps = new (BootId, Instant)[workers];
            }

            stamps[worker] = (boot, stamp);
        }
    }

    /// <summary>A replica that may lead a hibernating group has stopped, and its store continues.</summary>
    public void LeaderStopped()
    {
        lock (_gate)
        {
            _stoppedLeaders++;
        }
    }

    /// <summary>Returns what the next heartbeat tells a store.</summary>
    public (Instant Echo, ulong StoppedLeaders) For(StoreId store)
    {
        lock (_gate)
        {
            // The stamps of different process runs cannot be compared.
            return _stamps.TryGetValue(store, out var all) && Array.TrueForAll(all, one => one.Boot == all[0].Boot)
                ? (all.Select(one => one.Stamp).Aggregate(Instant.Min), _stoppedLeaders)
                : (Instant.Zero, _stoppedLeaders);
        }
    }
}
