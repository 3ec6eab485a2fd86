using Sampan.Base;
using Sampan.Mvcc;

namespace Sampan.Etcd.Machine.Watches;

/// <summary>
/// Finds the events that a watcher missed, in a frozen view. <see cref="Run"/> can take long, so it uses no data of the
/// table, and the table can be in use meanwhile. <see cref="Complete"/> passes the events to the watcher, as a call of
/// the table.
/// </summary>
internal sealed class HistorySearch
{
    private readonly long _since;
    private readonly ChangeLimits _limits;

    internal HistorySearch(Watcher watcher, long since, ChangeLimits limits)
    {
        Watcher = watcher;
        _since = since;
        _limits = limits;
    }

    internal Watcher Watcher { get; }

    // Null if the revisions are compacted, or before the search.
    internal FoundEvents? Found { get; private set; }

    internal long CompactRevision { get; private set; }

    /// <summary>Searches the view. The caller keeps it.</summary>
    public void Run(MvccView view)
    {
        var versions = new List<KeyVersion>();
        var status = view.Changes(Watcher.Range, _since, _limits, versions, out var until);
        CompactRevision = view.CompactRevision;
        if (status != MvccStatus.Ok)
        {
            return;
        }

        versions.RemoveAll(version => Watcher.Excludes(version.IsTombstone));
        var changes = new KeyChange[versions.Count];
        for (var i = 0; i < changes.Length; i++)
        {
            changes[i] = new KeyChange(versions[i], Watcher.WantsPrevious ? PreviousOf(versions[i], view) : null);
        }

        var events = new List<RevisionEvents>();
        for (var first = 0; first < changes.Length;)
        {
            var revision = changes[first].Version.ModRevision;
            var end = first + 1;
            while (end < changes.Length && changes[end].Version.ModRevision == revision)
            {
                end++;
            }

            events.Add(new RevisionEvents(revision, changes.AsMemory(first..end)));
            first = end;
        }

        Found = new FoundEvents(events, changes.Length, until);
    }

    /// <summary>Uses the result. The watcher may have ended since.</summary>
    public void Complete() => Watcher.Stream.Complete(this);

    // A compaction may have deleted the version before the compact revision, so it is never shown.
    private static KeyVersion? PreviousOf(in KeyVersion version, MvccView view)
    {
        var found = new List<KeyVersion>(1);
        return version.CreateRevision != version.ModRevision
            && view.Range(KeyRange.Of(version.Key.Span), version.ModRevision - 1, limit: 1, found, out _)
                == MvccStatus.Ok
            && found.Count > 0
            ? found[0]
            : null;
    }
}
