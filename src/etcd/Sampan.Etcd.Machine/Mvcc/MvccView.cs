using System.Diagnostics.CodeAnalysis;
using Sampan.Base;
using Sampan.Engine;

namespace Sampan.Mvcc;

/// <summary>
/// The contents of a store at one point in time. Any thread can read it, but only one at a time. Dispose it when it is
/// no longer in use, because until then the store copies what it changes.
/// </summary>
internal sealed class MvccView : IMvccReader, IDisposable
{
    private readonly IKvView _current;
    private readonly IKvView _history;

    internal MvccView(IKvView current, IKvView history, long revision, long compactRevision)
    {
        _current = current;
        _history = history;
        Revision = revision;
        CompactRevision = compactRevision;
    }

    /// <summary>The newest revision in the view.</summary>
    public long Revision { get; }

    /// <summary>The oldest readable revision; 0 if all are readable.</summary>
    public long CompactRevision { get; }

    /// <inheritdoc/>
    public MvccStatus Range(in KeyRange range, long revision, long limit, List<KeyVersion> into, out long count) =>
        Reader.Range(range, revision, limit, into, out count);

    /// <inheritdoc/>
    public MvccStatus Count(in KeyRange range, long revision, out long count) =>
        Reader.Count(range, revision, out count);

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out KeyVersion? found)
    {
        found = _current.TryGet(key, out var record) ? VersionRecord.Decode(default, record) : null;
        return found is not null;
    }

    /// <inheritdoc/>
    public MvccStatus Check(long revision) => Reader.Check(revision);

    /// <summary>
    /// Reads the oldest changes of a range from a revision on, and takes time for all changes since then, not for the
    /// whole history. Adds the new versions and tombstones, ordered by revision and then by key. The changes before
    /// <paramref name="until"/> are complete.
    /// </summary>
    public MvccStatus Changes(
        in KeyRange range, long since, ChangeLimits limits, List<KeyVersion> into, out long until) =>
        Reader.Changes(range, since, limits, into, out until);

    /// <summary>See <see cref="MvccStore.HashKv"/>.</summary>
    public MvccStatus HashKv(long revision, out uint hash) => Reader.HashKv(revision, out hash);

    /// <summary>
    /// Returns all pairs for <see cref="MvccStore.Restore"/>, in the required order: the live versions by key, then the
    /// history without the versions that the compaction has not deleted yet. So equal stores return equal pairs.
    /// </summary>
    public IEnumerable<StoredPair> Pairs()
    {
        var cursor = _current.OpenCursor();
        for (var more = cursor.Seek([]); more; more = cursor.Next())
        {
            yield return new StoredPair(IsHistory: false, cursor.Key, cursor.Value);
        }

        StoredPair? kept = null;
        cursor = _history.OpenCursor();
        for (var more = cursor.Seek([]); more; more = cursor.Next())
        {
            var isSameKey = kept is { } before
                && HistoryKey.IsSameKey(before.Key.Span, cursor.Key.Span);
            var isOld = HistoryKey.Revision(cursor.Key.Span) <= CompactRevision;
            if (kept is { } last && !(isSameKey && isOld) && IsNeeded(last))
            {
                yield return last;
            }

            kept = isOld ? new StoredPair(IsHistory: true, cursor.Key, cursor.Value) : null;
            if (!isOld)
            {
                yield return new StoredPair(IsHistory: true, cursor.Key, cursor.Value);
            }
        }

        if (kept is { } end && IsNeeded(end))
        {
            yield return end;
        }
    }

    /// <summary>
    /// Returns the versions and tombstones of <see cref="Pairs"/> by revision, and those of a revision by key. The
    /// trees are sorted by key, so they are read again for each <paramref name="countMax"/> versions, which limits the
    /// memory that sorting needs.
    /// </summary>
    public IEnumerable<KeyVersion> Versions(int countMax)
    {
        var limits = new ChangeLimits(countMax, long.MaxValue / 4);
        var versions = new List<KeyVersion>();
        for (var since = 0L; since <= Revision;)
        {
            versions.Clear();
            since = new ChangeSearch(KeyRange.All, since, Revision + 1, limits).Run(Pairs(), versions);
            foreach (var version in versions)
            {
                yield return version;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _current.Dispose();
        _history.Dispose();
    }

    private MvccReader Reader => new(_current, _history, Revision, CompactRevision);

    // Whether the newest version of a key up to the compact revision is needed. It is not needed if it is an older
    // tombstone, or if the live version is not newer than the compact revision, either.
    private bool IsNeeded(in StoredPair pair) =>
        (!VersionRecord.IsTombstone(pair.Value.Span) || HistoryKey.Revision(pair.Key.Span) == CompactRevision)
        && !(_current.TryGet(HistoryKey.Decode(pair.Key).Span, out var live)
            && VersionRecord.ModRevision(live.Span) <= CompactRevision);
}
