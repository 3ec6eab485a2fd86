using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Watches;

/// <summary>
/// The waiting polls of a region. A write looks them up by the prefixes of its key, so watches of other keys do not
/// slow it down. Not thread-safe.
/// </summary>
internal sealed class PollWaiters
{
    private readonly Dictionary<Bytes, HashSet<PollWaiter>> _byPrefix = [];

    // The number of prefixes of each length.
    private readonly Dictionary<int, int> _lengths = [];

    /// <summary>Adds a poll.</summary>
    public void Add(PollWaiter waiter)
    {
        if (!_byPrefix.TryGetValue(waiter.Prefix, out var same))
        {
            _byPrefix[waiter.Prefix] = same = [];
            _lengths[waiter.Prefix.Length] = _lengths.GetValueOrDefault(waiter.Prefix.Length) + 1;
        }

        same.Add(waiter);
    }

    /// <summary>Removes a poll that was added.</summary>
    public void Remove(PollWaiter waiter)
    {
        var same = _byPrefix[waiter.Prefix];
        same.Remove(waiter);
        if (same.Count > 0)
        {
            return;
        }

        _byPrefix.Remove(waiter.Prefix);
        if (--_lengths[waiter.Prefix.Length] == 0)
        {
            _lengths.Remove(waiter.Prefix.Length);
        }
    }

    /// <summary>Wakes the polls that a change concerns.</summary>
    public void Wake(in KeyRange changed, ulong position)
    {
        if (!changed.IsOneKey())
        {
            foreach (var same in _byPrefix.Values)
            {
                Wake(same, changed, position);
            }

            return;
        }

        foreach (var length in _lengths.Keys)
        {
            if (length <= changed.Start.Length && _byPrefix.TryGetValue(changed.Start[..length], out var same))
            {
                Wake(same, changed, position);
            }
        }
    }

    private static void Wake(HashSet<PollWaiter> waiters, in KeyRange changed, ulong position)
    {
        foreach (var waiter in waiters)
        {
            if (waiter.Position is null && waiter.Keys.Overlaps(changed))
            {
                waiter.Wake(position);
            }
        }
    }
}
