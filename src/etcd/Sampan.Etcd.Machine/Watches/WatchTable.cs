using Sampan.Base;
using Sampan.Mvcc;

namespace Sampan.Etcd.Machine.Watches;

/// <summary>
/// All watchers of a store. It gets each revision once, finds the watchers of its keys, and adds the events to their
/// streams. Synchronous: one caller at a time. The caller sends the responses of <see cref="TakeReady"/>'s streams, and
/// runs the searches of <see cref="TryTakeSearch"/>.
/// </summary>
internal sealed class WatchTable
{
    // A search may use this part of the free memory for missed changes, but at least a few changes.
    private const int MissedShare = 8;
    private const int MissedChangesMin = 64;

    // The average change needs about this many bytes.
    private const int ChangeBytes = 1024;

    private readonly List<WatchStream> _streams = [];
    private readonly List<WatchStream> _ready = [];
    private readonly List<WatchStream> _awaiting = [];
    private readonly Queue<WatchStream> _searching = new();
    private readonly List<Watcher> _found = [];
    private readonly List<Watcher> _selected = [];
    private long _watcherBytes;

    /// <summary>Creates a table without streams.</summary>
    public WatchTable(WatchOptions options)
    {
        options.Validate();
        Options = options;
        Index = new WatcherIndex(options.Seed);
        Recent = new RecentRevisions(options.RecentRevisionsMax, options.RecentBytesMax);
    }

    /// <summary>The newest revision that the table got.</summary>
    public long Revision { get; private set; }

    /// <summary>The number of streams.</summary>
    public int StreamCount => _streams.Count;

    /// <summary>The number of watchers.</summary>
    public int WatcherCount => _streams.Sum(stream => stream.WatcherCount);

    /// <summary>The number of watchers that have not got all events yet.</summary>
    public int BehindCount => _streams.Sum(stream => stream.BehindCount);

    /// <summary>The number of events that were sent to watchers.</summary>
    public long EventCount { get; internal set; }

    /// <summary>Whether a watcher waits for a search in the history.</summary>
    public bool HasSearches => _searching.Count > 0;

    internal WatchOptions Options { get; }

    internal WatcherIndex Index { get; }

    internal RecentRevisions Recent { get; }

    // The number of changes that searches found and that watchers have not got yet.
    internal long MissedChanges { get; set; }

    /// <summary>Adds a stream without watchers.</summary>
    public WatchStream Open()
    {
        var stream = new WatchStream(this) { Slot = _streams.Count };
        _streams.Add(stream);
        return stream;
    }

    /// <summary>Removes a stream with its watchers. It is no longer in use.</summary>
    public void Close(WatchStream stream)
    {
        Invariant.Holds(ReferenceEquals(_streams[stream.Slot], stream));
        stream.Close();
        var last = _streams[^1];
        _streams[stream.Slot] = last;
        last.Slot = stream.Slot;
        _streams.RemoveAt(_streams.Count - 1);
        _awaiting.Remove(stream);
        if (_streams.Count == 0)
        {
            Recent.Clear();
        }
    }

    /// <summary>
    /// The store is at this revision now, and the changes up to it are unknown. Watchers read them from the history.
    /// </summary>
    public void Reset(long revision)
    {
        var first = Revision + 1;
        Revision = revision;
        Recent.Clear();
        foreach (var stream in _streams)
        {
            stream.Miss(first, revision);
        }

        NotifyAwaiting();
    }

    /// <summary>The store has applied the next revision.</summary>
    public void Apply(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        Invariant.Holds(revision == Revision + 1);
        Revision = revision;
        if (_streams.Count == 0)
        {
            return;
        }

        var events = new RevisionEvents(revision, changes);
        Recent.Add(events);
        for (var i = 0; i < events.Count; i++)
        {
            Index.Find(events.KeyAt(i), _found);
            foreach (var watcher in _found)
            {
                if (watcher.Next <= revision)
                {
                    Select(watcher, events, i);
                }
            }

            _found.Clear();
        }

        foreach (var watcher in _selected)
        {
            watcher.Stream.Deliver(watcher, revision);
        }

        _selected.Clear();
        events.ForgetBytes();
        NotifyAwaiting();
    }

    /// <summary>Adds the streams with new responses to a list.</summary>
    public void TakeReady(List<WatchStream> into)
    {
        foreach (var stream in _ready)
        {
            stream.IsReady = false;
        }

        into.AddRange(_ready);
        _ready.Clear();
    }

    /// <summary>
    /// Returns the next search in the history, for a view of this revision. Null if there is none, or if it needs a
    /// newer view. The caller must complete each search.
    /// </summary>
    public HistorySearch? TryTakeSearch(long viewRevision)
    {
        while (_searching.TryPeek(out var stream))
        {
            var watcher = stream.GetSearching();
            if (watcher?.Next > viewRevision)
            {
                return null;
            }

            _searching.Dequeue();
            if (watcher is not null)
            {
                var free = Options.MissedChangesTotal - MissedChanges;
                var count = (int)Math.Clamp(
                    free / MissedShare, Math.Min(MissedChangesMin, Options.MissedChangesMax), Options.MissedChangesMax);
                return new HistorySearch(watcher, watcher.Next, new ChangeLimits(count, (long)count * ChangeBytes));
            }
        }

        return null;
    }

    internal bool TryReserve(long bytes)
    {
        var hasCapacity = _watcherBytes + bytes <= Options.WatcherBytesMax;
        _watcherBytes += hasCapacity ? bytes : 0;
        return hasCapacity;
    }

    internal void Release(long bytes) => _watcherBytes -= bytes;

    internal void RequestSearch(WatchStream stream) => _searching.Enqueue(stream);

    internal void AwaitRevision(WatchStream stream)
    {
        if (!_awaiting.Contains(stream))
        {
            _awaiting.Add(stream);
        }
    }

    internal void SetReady(WatchStream stream)
    {
        if (!stream.IsReady)
        {
            stream.IsReady = true;
            _ready.Add(stream);
        }
    }

    private void Select(Watcher watcher, RevisionEvents events, int position)
    {
        var isFirst = watcher.Selection.IsEmpty;
        events.Select(position, watcher);
        if (isFirst && !watcher.Selection.IsEmpty)
        {
            _selected.Add(watcher);
        }
    }

    private void NotifyAwaiting()
    {
        if (_awaiting.Count > 0)
        {
            _awaiting.RemoveAll(stream =>
            {
                stream.NotifyProgress();
                return !(stream.AwaitedProgress > Revision);
            });
        }
    }
}
