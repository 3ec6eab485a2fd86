using Sampan.Base;
using Sampan.Regions.Protocol;
using Sampan.Watches;

namespace Sampan.Regions.Watches;

/// <summary>The latest changed keys of a region, in memory, and the polls that wait for more. Any thread.</summary>
/// <param name="id">A random number, so that no cursor of another journal fits.</param>
internal sealed class ChangeJournal(ulong id)
{
    /// <summary>The most memory of a journal.</summary>
    public const int BytesMax = 1 << 20;

    private const int StoreBytesMax = 32 << 20, AnswerBytesMax = 32 * 1024, EntryBytes = 64, IdleChecksMax = 60;

    // Guards the fields below, and the waiters.
    private readonly Lock _gate = new();
    private readonly List<KeyRange> _changes = [];
    private readonly PollWaiters _waiters = new();
    private ulong _first;
    private int _sizeBytes;
    private int _limitBytes = BytesMax;
    private int _idleChecks;

    private ulong End => _first + (ulong)_changes.Count;

    /// <summary>Adds the changes of commands that were applied.</summary>
    public void Add(List<KeyRange> changes)
    {
        lock (_gate)
        {
            foreach (var changed in changes)
            {
                _waiters.Wake(changed, End);
                _changes.Add(changed);
                _sizeBytes += SizeOf(changed);
            }

            Trim();
        }
    }

    /// <summary>
    /// Fits the journal into its share of the store's memory. Called once a second. Returns false if no poll has used
    /// it for a minute.
    /// </summary>
    public bool Check(int journals)
    {
        lock (_gate)
        {
            _limitBytes = Math.Min(BytesMax, StoreBytesMax / journals);
            Trim();
            return ++_idleChecks <= IdleChecksMax;
        }
    }

    /// <summary>Begins a wait, which the caller must end. Returns null if keys are already stale.</summary>
    public PollWaiter? TryBeginWait(in KeyRange keys, WatchCursor cursor)
    {
        lock (_gate)
        {
            if (!Covers(cursor))
            {
                return null;
            }

            for (var i = (int)(cursor.Position - _first); i < _changes.Count; i++)
            {
                if (_changes[i].Overlaps(keys))
                {
                    return null;
                }
            }

            var waiter = new PollWaiter(keys);
            _waiters.Add(waiter);
            return waiter;
        }
    }

    /// <summary>Ends a wait, and returns a cursor after the changes of other keys, which may be dropped.</summary>
    public WatchCursor EndWait(PollWaiter waiter)
    {
        lock (_gate)
        {
            _waiters.Remove(waiter);
            return new WatchCursor(id, waiter.Position ?? End);
        }
    }

    /// <summary>Returns the first stale parts of a range after a cursor.</summary>
    public PollAnswer Read(in KeyRange keys, WatchCursor cursor)
    {
        lock (_gate)
        {
            _idleChecks = 0;
            if (!Covers(cursor))
            {
                return new PollAnswer(new WatchCursor(id, End)) { Stale = [keys] };
            }

            var stale = new List<KeyRange>();
            var listed = new HashSet<Bytes>();
            var next = (int)(cursor.Position - _first);
            for (var sizeBytes = 0; next < _changes.Count && sizeBytes < AnswerBytesMax; next++)
            {
                var changed = _changes[next];
                if (changed.Overlaps(keys) && (!changed.IsOneKey() || listed.Add(changed.Start)))
                {
                    stale.Add(changed.Within(keys));
                    sizeBytes += 1 + (2 * sizeof(int)) + changed.Start.Length + changed.End.Length;
                }
            }

            return new PollAnswer(new WatchCursor(id, _first + (ulong)next)) { Stale = stale };
        }
    }

    // The start and the end of a key share their bytes.
    private static int SizeOf(in KeyRange changed) =>
        EntryBytes + changed.End.Length + (changed.IsOneKey() ? 0 : changed.Start.Length);

    private bool Covers(WatchCursor cursor) =>
        cursor.Journal == id && cursor.Position >= _first && cursor.Position <= End;

    // Dropping a quarter at a time avoids moving all entries for each write.
    private void Trim()
    {
        if (_sizeBytes <= _limitBytes)
        {
            return;
        }

        var dropped = 0;
        for (; _sizeBytes > _limitBytes / 4 * 3; dropped++)
        {
            _sizeBytes -= SizeOf(_changes[dropped]);
        }

        _changes.RemoveRange(0, dropped);
        _first += (ulong)dropped;
        if (_changes.Capacity > 4 * _changes.Count)
        {
            _changes.TrimExcess();
        }
    }
}
