using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;

namespace Sampan.Etcd.Runtime.Watches;

/// <summary>
/// The revisions that the store has applied and that the watchers have not got yet. The thread that applies commands
/// only adds them here. If the watchers are too slow, the changes are dropped: they read them from the history.
/// </summary>
internal sealed class RevisionInbox
{
    private const long BytesMax = 64 << 20;

    // About what a change needs besides its bytes.
    private const int ChangeBytes = 256;

    // Guards the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private List<Arrival> _arrivals = [];
    private List<Arrival> _spare = [];
    private long _bytes;
    private bool _isNeeded;

    /// <summary>Sets whether there are streams. Without them, the inbox keeps only the newest revision.</summary>
    public void SetNeeded(bool isNeeded)
    {
        lock (_gate)
        {
            _isNeeded = isNeeded;
        }
    }

    /// <summary>Adds a revision. Returns whether there are streams that need it.</summary>
    public bool Add(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        var bytes = 0L;
        foreach (var change in changes.Span)
        {
            bytes += ChangeBytes + change.Version.Key.Length + change.Version.Value.Length;
        }

        lock (_gate)
        {
            _bytes += bytes;
            if (!_isNeeded || (_bytes > BytesMax && _arrivals.Count > 0))
            {
                Clear(revision);
            }
            else
            {
                _arrivals.Add(new Arrival(revision, changes));
            }

            return _isNeeded;
        }
    }

    /// <summary>The store is at this revision now, and the changes up to it are unknown.</summary>
    public void Reset(long revision)
    {
        lock (_gate)
        {
            Clear(revision);
        }
    }

    /// <summary>Passes everything to the table. One caller at a time. Returns the number of revisions.</summary>
    public int MoveTo(WatchTable table)
    {
        List<Arrival> arrivals;
        lock (_gate)
        {
            arrivals = _arrivals;
            (_arrivals, _spare, _bytes) = (_spare, arrivals, 0);
        }

        foreach (var (revision, changes) in arrivals)
        {
            if (changes.IsEmpty)
            {
                table.Reset(revision);
            }
            else
            {
                table.Apply(revision, changes);
            }
        }

        var revisions = arrivals.Count;
        arrivals.Clear();
        return revisions;
    }

    private void Clear(long revision)
    {
        _arrivals.Clear();
        _arrivals.Add(new Arrival(revision, default));
        _bytes = 0;
    }

    // Without changes, it is a reset.
    private readonly record struct Arrival(long Revision, ReadOnlyMemory<KeyChange> Changes);
}
