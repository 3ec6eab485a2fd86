using System.Diagnostics.CodeAnalysis;
using Sampan.Base;
using Sampan.Engine;

namespace Sampan.Mvcc;

/// <summary>
/// Keys with all their versions since the last compaction, as etcd defines them: every transaction that changes
/// something makes one revision; a read at an old revision sees the keys as they were. Deterministic: equal changes in
/// equal order give equal stores. Not thread-safe; views are.
/// </summary>
/// <remarks>
/// Invariant: the current tree holds exactly the live versions; the history tree holds superseded versions and
/// tombstones, none of which is newer than the store's revision.
/// </remarks>
internal sealed class MvccStore : IMvccReader
{
    // About what a tree needs for a pair beside its bytes: its place in a node, and free space.
    private const int PairBytes = 80;

    // To move the values of a leaf takes at most about as long as to check this many versions.
    private const int VersionsOfLeaf = 64;

    /// <summary>The compact revision of a store that was never compacted.</summary>
    public const long NeverCompacted = -1;

    private readonly MvccTransaction _transaction;
    private readonly List<ReadOnlyMemory<byte>> _dropped = [];
    private BTreeEngine _current;
    private BTreeEngine _history;

    // The memory of both trees. A version that becomes history is not copied.
    private ValueBlocks _blocks;
    private ValueMoves _moves;

    // Collects what the transaction changes, a key once; null if its caller does not ask for it.
    private List<KeyChange>? _changes;
    private bool _isInTransaction;
    private bool _hasDeleted;
    private ReadOnlyMemory<byte>? _compactNext;

    /// <summary>Creates an empty store.</summary>
    public MvccStore()
    {
        _transaction = new MvccTransaction(this);
        Clear();
    }

    /// <summary>The newest revision; 1 before the first change.</summary>
    public long Revision { get; private set; } = 1;

    /// <summary>
    /// The oldest revision that can be read; 0: all. <see cref="NeverCompacted"/> before the first compaction, which
    /// may be one to 0, as in etcd.
    /// </summary>
    public long CompactRevision { get; private set; } = NeverCompacted;

    /// <summary>How many keys are live.</summary>
    public long KeyCount => _current.Count;

    /// <summary>About how many bytes of memory the data takes.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>The part of <see cref="SizeBytes"/> that old versions and tombstones take.</summary>
    public long HistoryBytes { get; private set; }

    /// <summary>Whether a compaction has something left to do.</summary>
    public bool IsCompacting => _compactNext is not null;

    /// <inheritdoc/>
    public MvccStatus Range(in KeyRange range, long revision, long limit, List<KeyVersion> into, out long count) =>
        ReaderAt(Revision).Range(range, revision, limit, into, out count);

    /// <inheritdoc/>
    public MvccStatus Count(in KeyRange range, long revision, out long count) =>
        ReaderAt(Revision).Count(range, revision, out count);

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out KeyVersion? found)
    {
        found = _current.TryGet(key, out var record) ? VersionRecord.Decode(default, record) : null;
        return found is not null;
    }

    /// <inheritdoc/>
    public MvccStatus Check(long revision) => ReaderAt(Revision).Check(revision);

    /// <summary>
    /// A checksum of the history up to a revision (0 or less: now); equal on all members whose compact revision is the
    /// same.
    /// </summary>
    public MvccStatus HashKv(long revision, out uint hash) => ReaderAt(Revision).HashKv(revision, out hash);

    /// <summary>
    /// Begins a transaction; the one before has ended. The changes are added to <paramref name="changes"/>: each key
    /// once, in the order in which the transaction first changed them. Null if the caller does not need them.
    /// </summary>
    public MvccTransaction Begin(List<KeyChange>? changes = null)
    {
        Invariant.Holds(!_isInTransaction);
        _isInTransaction = true;
        _changes = changes;
        return _transaction;
    }

    /// <summary>
    /// Makes the revisions before this one unreadable at once; <see cref="RunCompactionStep"/> frees their memory. Only
    /// revisions above the last compaction and up to the present are taken.
    /// </summary>
    public MvccStatus Compact(long revision)
    {
        Invariant.Holds(!_isInTransaction);
        if (revision <= CompactRevision)
        {
            return MvccStatus.Compacted;
        }

        if (revision > Revision)
        {
            return MvccStatus.FutureRevision;
        }

        CompactRevision = revision;
        _compactNext = ReadOnlyMemory<byte>.Empty;
        return MvccStatus.Ok;
    }

    /// <summary>
    /// Checks up to this many old versions (at least 2) and deletes those that no request can read, then frees their
    /// memory. Returns false when the compaction is complete. The results of reads and checksums do not depend on it.
    /// </summary>
    public bool RunCompactionStep(int versionsMax)
    {
        Invariant.Holds(versionsMax >= 2);
        if (_compactNext is null)
        {
            _moves.Run(1 + (versionsMax / VersionsOfLeaf));
            return _moves.IsNeeded;
        }

        var cursor = _history.OpenCursor();
        var more = cursor.Seek(_compactNext.Value.Span);
        ReadOnlyMemory<byte>? kept = null;
        var keptIsTombstone = false;
        for (var i = 0; more && i < versionsMax; i++)
        {
            var key = cursor.Key;
            if (kept is { } before && !HistoryKey.IsSameKey(before.Span, key.Span))
            {
                DropIfCovered(before, keptIsTombstone);
                kept = null;
            }

            if (HistoryKey.Revision(key.Span) > CompactRevision)
            {
                // All that follow of this key are newer still.
                more = cursor.Seek(HistoryKey.Last(key.Span));
                continue;
            }

            if (kept is { } superseded)
            {
                _dropped.Add(superseded);
            }

            kept = key;
            keptIsTombstone = VersionRecord.IsTombstone(cursor.Value.Span);
            more = cursor.Next();
        }

        if (kept is { } last && !(more && HistoryKey.IsSameKey(last.Span, cursor.Key.Span)))
        {
            DropIfCovered(last, keptIsTombstone);
            kept = null;
        }

        // A key that was cut is taken up again at the version that is kept so far.
        _compactNext = kept ?? (more ? cursor.Key : default(ReadOnlyMemory<byte>?));
        foreach (var key in _dropped)
        {
            Remove(_history, key.Span);
        }

        _dropped.Clear();
        return _compactNext is not null || _moves.IsNeeded;
    }

    /// <summary>The present contents as an immutable view.</summary>
    public MvccView Freeze()
    {
        Invariant.Holds(!_isInTransaction);
        return new MvccView(_current.Freeze(), _history.Freeze(), Revision, CompactRevision);
    }

    /// <summary>Forgets everything and takes what <see cref="Restore"/> gives, up to these revisions.</summary>
    public void BeginRestore(long revision, long compactRevision)
    {
        Invariant.Holds(!_isInTransaction && revision >= 1);
        Invariant.Holds(compactRevision >= NeverCompacted && compactRevision <= revision);
        Clear();
        SizeBytes = 0;
        HistoryBytes = 0;
        Revision = revision;
        CompactRevision = compactRevision;
        _compactNext = null;
    }

    /// <summary>Takes one pair of <see cref="MvccView.Pairs"/>; false, and nothing, if it cannot be one.</summary>
    public bool Restore(in StoredPair pair)
    {
        var isSound = VersionRecord.IsSound(pair.Value, Revision)
            && (pair.IsHistory
                ? HistoryKey.TryDecode(pair.Key, out _)
                    && HistoryKey.Revision(pair.Key.Span) == VersionRecord.ModRevision(pair.Value.Span)
                : pair.Key.Length > 0 && !VersionRecord.IsTombstone(pair.Value.Span));
        if (isSound)
        {
            Add(pair.IsHistory ? _history : _current, pair.Key.Span, pair.Value);
        }

        return isSound;
    }

    /// <summary>Forgets everything and takes what <see cref="Replay"/> gives.</summary>
    public void BeginReplay() => BeginRestore(revision: 1, NeverCompacted);

    /// <summary>Raises the revision without a change. The revisions between have none.</summary>
    public void RaiseTo(long revision)
    {
        Invariant.Holds(!_isInTransaction && revision >= Revision);
        Revision = revision;
    }

    /// <summary>
    /// Adds a version or a tombstone, by ascending revision. False, and nothing changed, if no transaction could have
    /// made it. The version before a tombstone can be missing, because it was compacted.
    /// </summary>
    public bool Replay(in KeyVersion version)
    {
        var key = version.Key.Span;
        var record = version.IsTombstone
            ? VersionRecord.Tombstone(version.ModRevision)
            : VersionRecord.Encode(version.ModRevision, version, version.Value.Span);
        if (key.IsEmpty || version.ModRevision < Revision || !VersionRecord.IsSound(record, long.MaxValue))
        {
            return false;
        }

        Revision = version.ModRevision;
        if (_current.TryGet(key, out var old))
        {
            Remove(_current, key);
            var revision = VersionRecord.ModRevision(old.Span);
            if (revision < version.ModRevision)
            {
                Add(_history, HistoryKey.Encode(key, revision), old);
            }
        }

        // A key has one record a revision (I-56).
        var own = HistoryKey.Encode(key, version.ModRevision);
        if (_history.TryGet(own, out _))
        {
            Remove(_history, own);
        }

        Add(version.IsTombstone ? _history : _current, version.IsTombstone ? own : key, record);
        return true;
    }

    /// <summary>Removes the lease of a live version that was replayed, because the lease does not exist.</summary>
    public void Detach(ReadOnlyMemory<byte> key)
    {
        var isThere = _current.TryGet(key.Span, out var record);
        Invariant.Holds(isThere);
        var version = VersionRecord.Decode(key, record) with { Lease = 0 };
        _current.Put(key.Span, VersionRecord.Encode(version.ModRevision, version, version.Value.Span));
    }

    internal MvccReader ReaderAt(long revision) => new(_current, _history, revision, CompactRevision);

    internal KeyVersion? Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease)
    {
        Invariant.Holds(_isInTransaction && key.Length > 0);
        var revision = Revision + 1;
        if (!_current.TryGet(key, out var old))
        {
            var wasDeleted = ForgetOwnTombstone(key);
            var first = new KeyVersion(default, default, CreateRevision: revision, revision, Version: 1, lease);
            var newRecord = Encode(revision, first, value);
            Add(_current, key, newRecord);
            if (_changes is not null)
            {
                Collect(
                    _changes, VersionRecord.Decode(key.ToArray(), newRecord), previous: null, isFirst: !wasDeleted);
            }

            return null;
        }

        var previous = VersionRecord.Decode(default, old);
        Supersede(key, old, previous);
        var next = previous with { Version = previous.Version + 1, Lease = lease };
        var record = Encode(revision, next, value);
        SizeBytes += record.Length - old.Length;
        _current.Put(key, record);
        previous = previous with { Key = key.ToArray() };
        if (_changes is not null)
        {
            Collect(
                _changes,
                VersionRecord.Decode(previous.Key, record),
                previous,
                isFirst: previous.ModRevision <= Revision);
        }

        return previous;
    }

    internal long Delete(in KeyRange range, List<KeyVersion>? deleted)
    {
        Invariant.Holds(_isInTransaction);
        var found = new List<KeyVersion>();
        ReaderAt(Revision).Range(range, revision: 0, limit: 0, found, out var count);
        foreach (var version in found)
        {
            var isThere = _current.TryGet(version.Key.Span, out var old);
            Invariant.Holds(isThere);
            Supersede(version.Key.Span, old, version);
            Add(_history, HistoryKey.Encode(version.Key.Span, Revision + 1), VersionRecord.Tombstone(Revision + 1));
            Remove(_current, version.Key.Span);
            if (_changes is not null)
            {
                var tombstone = new KeyVersion(version.Key, default, 0, Revision + 1, 0, 0);
                Collect(_changes, tombstone, version, isFirst: version.ModRevision <= Revision);
            }
        }

        _hasDeleted |= found.Count > 0;
        deleted?.AddRange(found);
        return count;
    }

    internal void End(bool hasChanged)
    {
        Invariant.Holds(_isInTransaction);
        _isInTransaction = false;
        _hasDeleted = false;
        _changes = null;
        Revision += hasChanged ? 1 : 0;
    }

    // The history keeps one record of a key a revision (I-56), and so do the changes: the last version counts, against
    // the one that was live before the transaction.
    private static void Collect(
        List<KeyChange> changes, in KeyVersion version, in KeyVersion? previous, bool isFirst)
    {
        if (isFirst)
        {
            changes.Add(new KeyChange(version, previous));
            return;
        }

        var index = changes.Count - 1;
        while (!changes[index].Version.Key.Span.SequenceEqual(version.Key.Span))
        {
            index--;
        }

        changes[index] = changes[index] with { Version = version };
    }

    // A version that this transaction itself created was never visible, so it is not kept.
    private void Supersede(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> record, in KeyVersion version)
    {
        if (version.ModRevision > Revision)
        {
            return;
        }

        Add(_history, HistoryKey.Encode(key, version.ModRevision), record);
    }

    // A key has one record a revision. One that was deleted and is put in the same transaction has its new version
    // only, from the beginning: what the history holds of a revision never changes (I-56). Returns whether it was.
    private bool ForgetOwnTombstone(ReadOnlySpan<byte> key)
    {
        if (_hasDeleted && HistoryKey.Encode(key, Revision + 1) is var own && _history.TryGet(own, out _))
        {
            Remove(_history, own);
            return true;
        }

        return false;
    }

    private void DropIfCovered(ReadOnlyMemory<byte> kept, bool isTombstone)
    {
        // A tombstone of the compact revision itself stays, because a watch may still begin with this revision.
        if ((isTombstone && HistoryKey.Revision(kept.Span) < CompactRevision) || IsSuperseded(kept))
        {
            _dropped.Add(kept);
        }
    }

    // Whether the live version is itself old enough to answer every read that is still allowed.
    private bool IsSuperseded(ReadOnlyMemory<byte> historyKey) =>
        _current.TryGet(HistoryKey.Decode(historyKey).Span, out var live)
        && VersionRecord.ModRevision(live.Span) <= CompactRevision;

    [MemberNotNull(nameof(_current), nameof(_history), nameof(_blocks), nameof(_moves))]
    private void Clear()
    {
        _blocks = new ValueBlocks();
        _current = new BTreeEngine(_blocks);
        _history = new BTreeEngine(_blocks);
        _moves = new ValueMoves(_blocks, _current, _history);
    }

    private ReadOnlyMemory<byte> Encode(long revision, in KeyVersion version, ReadOnlySpan<byte> value)
    {
        var record = _blocks.Allocate(VersionRecord.HeaderBytes + value.Length);
        VersionRecord.Write(record.Span, revision, version, value);
        return record;
    }

    private void Add(BTreeEngine engine, ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        engine.Put(key, value);
        Account(engine, key.Length + value.Length + PairBytes);
    }

    private void Remove(BTreeEngine engine, ReadOnlySpan<byte> key)
    {
        var isThere = engine.TryGet(key, out var value);
        Invariant.Holds(isThere);
        Account(engine, -(key.Length + value.Length + PairBytes));
        engine.Remove(key);
    }

    private void Account(BTreeEngine engine, long bytes)
    {
        SizeBytes += bytes;
        HistoryBytes += engine == _history ? bytes : 0;
    }
}
