using Sampan.Base;
using Sampan.Engine;

namespace Sampan.RocksDb.WriteBack;

/// <summary>
/// Consecutive batches in memory, with all versions of their keys. A <i>position</i> counts the bytes of rows in all
/// tables so far, and a read at a position ignores the rows from there on. One thread appends, while any thread reads
/// at the position after a batch.
/// </summary>
internal sealed class WriteTable
{
    // A key needs up to 18 bytes in the index. So the index has at most a seventh of the size of the rows.
    private const int CapacityPerKey = 128;

    // Each read checks all deleted ranges, and each scan steps over the deleted keys.
    private const int ManyRanges = 32, RangesMax = 1024, ManyDeletedKeys = 8192, ManySkippedKeys = 4096;

    // Keys that are written and soon deleted, as in a queue, must count as deletions. So a new key weighs only half.
    private const int DeletionWeight = 2;

    // So many rows are added to the index or copied from it at a time, so that no thread waits long for another.
    private const int StepRows = 32;

    private readonly TableRows _rows;

    // Guards the index. A row is complete before it enters the index or the list of ranges.
    private readonly Lock _gate = new();
    private readonly KeyIndex _index;

    // The rows that delete ranges, in their order. The array is replaced, and never changed.
    private volatile int[] _ranges = [];
    private int _keys;
    private int _users;

    // How far the weight of deletions exceeds that of new keys. It is never negative, so earlier keys hide none.
    private int _deletionLead;
    private volatile bool _hasDelayedScan;

    /// <summary>An empty table for so many bytes of rows.</summary>
    public WriteTable(int capacityBytes)
    {
        _rows = new TableRows(capacityBytes);
        _index = new KeyIndex(_rows);
    }

    /// <summary>The position of the first row.</summary>
    public long Start { get; private set; }

    /// <summary>The position after the last row. Not for other threads while one appends.</summary>
    public long End => Start + _rows.End;

    /// <summary>
    /// Whether deletions have begun to slow down reads, or dominate the latest changes. Deletions that are scattered
    /// among new keys delay no scan, and a small file for them would only cause compactions.
    /// </summary>
    public bool HasManyDeletions =>
        _ranges.Length >= ManyRanges || _hasDelayedScan || _deletionLead >= DeletionWeight * ManyDeletedKeys;

    /// <summary>Whether any <see cref="Layers"/> contain it.</summary>
    public bool IsUsed => Volatile.Read(ref _users) > 0;

    /// <summary>Returns the memory that a table with this capacity can need.</summary>
    public static long MemoryOf(int capacityBytes) => capacityBytes + (capacityBytes / 7);

    /// <summary>Returns the size of the rows of a batch.</summary>
    public static int SizeOf(StorageBatch batch) => batch.SizeBytes + (batch.Count * TableRows.HeaderBytes);

    /// <summary>Counts a user, which must call <see cref="Release"/>.</summary>
    public void Acquire() => Interlocked.Increment(ref _users);

    /// <summary>Ends a use.</summary>
    public void Release() => Interlocked.Decrement(ref _users);

    /// <summary>Removes all rows, and continues at a position.</summary>
    public void Restart(long position)
    {
        Invariant.Holds(!IsUsed);
        Start = position;
        _rows.Clear();
        _index.Clear();
        _ranges = [];
        _keys = 0;
        _deletionLead = 0;
        _hasDelayedScan = false;
    }

    /// <summary>Notes how many deleted keys a cursor has stepped over to reach its next key. Any thread.</summary>
    public void NoteSkipped(int keys)
    {
        if (keys >= ManySkippedKeys)
        {
            _hasDelayedScan = true;
        }
    }

    /// <summary>Whether a batch keeps it within its limits. An empty table accepts each batch whose rows fit.</summary>
    public bool HasRoom(StorageBatch batch)
    {
        if (SizeOf(batch) > _rows.CapacityBytes - _rows.End)
        {
            return false;
        }

        var isIndexFull = _keys + batch.Count > _rows.CapacityBytes / CapacityPerKey || _ranges.Length >= RangesMax;
        return _rows.End == 0 || !isIndexFull;
    }

    /// <summary>Adds the changes of a batch.</summary>
    public void Append(StorageBatch batch)
    {
        Invariant.Holds(HasRoom(batch));
        for (var next = 0; next < batch.Count;)
        {
            var row = _rows.End;
            for (var end = Math.Min(batch.Count, next + StepRows); next < end; next++)
            {
                _rows.Add(batch[next]);
            }

            lock (_gate)
            {
                for (; row < _rows.End; row = _rows.After(row))
                {
                    AddToIndex(row);
                }
            }
        }
    }

    /// <summary>Finds a copy of the value of a key. Returns null if no row before the position affects it.</summary>
    public bool? TryRead(ReadOnlySpan<byte> key, long position, out ReadOnlyMemory<byte> value)
    {
        value = default;
        int latest;
        lock (_gate)
        {
            latest = _index.Find(key);
        }

        var row = _rows.FindVersion(latest, OffsetOf(position));
        if (row == TableRows.None)
        {
            return FindDeletedRange(key, position) is null ? null : false;
        }

        var change = ChangeOf(row, position);
        value = change.Value.ToArray();
        return change.Kind == StorageChangeKind.Put;
    }

    /// <summary>
    /// Lists the last put or deletion of each key in a range. A put that a deleted range contains counts as a deletion.
    /// The bytes are valid while the table is used.
    /// </summary>
    public IEnumerable<StorageChange> Scan(KeyRange range, bool isDescending, long position) =>
        ListRows(range, isDescending, position).Select(row => ChangeOf(row, position));

    /// <summary>Returns a range that was deleted before a position, and contains a key; null if none does.</summary>
    public KeyRange? FindDeletedRange(ReadOnlySpan<byte> key, long position) =>
        FindDeletedRange(key, TableRows.None, OffsetOf(position));

    /// <summary>Lists what the rows between two positions change, in their order, without replaced rows.</summary>
    public IEnumerable<StorageChange> ListInOrder(long from, long to)
    {
        var end = OffsetOf(to);
        for (var row = OffsetOf(from); row < end; row = _rows.After(row))
        {
            if (!_rows.IsReplaced(row, end))
            {
                yield return _rows[row];
            }
        }
    }

    /// <summary>The same, as <see cref="IIngestingStorage.Ingest"/> needs it. It visits the whole index.</summary>
    public IEnumerable<StorageChange> ListSorted(long from, long to)
    {
        var (first, end) = (OffsetOf(from), OffsetOf(to));
        foreach (var row in _ranges.Where(row => row >= first && row < end))
        {
            yield return _rows[row];
        }

        foreach (var row in ListRows(KeyRange.All, isDescending: false, to))
        {
            if (row >= first && FindDeletedRange(_rows.KeyOf(row), row, end) is null)
            {
                yield return _rows[row];
            }
        }
    }

    /// <summary>Returns the size of the latest rows of the keys in a range, which must have an end.</summary>
    public long EstimateBytes(in KeyRange range)
    {
        lock (_gate)
        {
            return range.IsEmpty ? 0 : _index.SumSizes(range);
        }
    }

    private int OffsetOf(long position) => (int)Math.Clamp(position - Start, 0, _rows.CapacityBytes);

    private void AddToIndex(int row)
    {
        var kind = _rows.KindOf(row);
        if (kind == StorageChangeKind.DeleteRange)
        {
            _ranges = [.. _ranges, row];
            return;
        }

        var weight = kind == StorageChangeKind.Delete ? DeletionWeight : 0;
        var previous = _index.Set(row);
        if (previous == TableRows.None)
        {
            _keys++;
            weight -= kind == StorageChangeKind.Put ? 1 : 0;
        }
        else
        {
            _rows.Link(previous, row);
            weight -= _rows.KindOf(previous) == StorageChangeKind.Delete ? DeletionWeight : 0;
        }

        _deletionLead = Math.Max(0, _deletionLead + weight);
    }

    private StorageChange ChangeOf(int row, long position)
    {
        var change = _rows[row];
        return FindDeletedRange(change.Key.Span, row, OffsetOf(position)) is null
            ? change
            : new StorageChange(StorageChangeKind.Delete, change.Key, default);
    }

    private KeyRange? FindDeletedRange(ReadOnlySpan<byte> key, int after, int end)
    {
        foreach (var row in _ranges)
        {
            if (row > after && row < end)
            {
                var deletion = _rows[row];
                var range = KeyRange.Between(deletion.Key, deletion.Value);
                if (range.Contains(key))
                {
                    return range;
                }
            }
        }

        return null;
    }

    // Each step searches the index again, because a writer may have split its nodes. The keys that the writer has added
    // meanwhile have no version at the position.
    private IEnumerable<int> ListRows(KeyRange range, bool isDescending, long position)
    {
        var (step, end, last) = (new int[StepRows], OffsetOf(position), TableRows.None);
        while (CopyStep(range, isDescending, last, step) is var count and > 0)
        {
            last = step[count - 1];
            var inside = CountInside(range, isDescending, step.AsSpan(0, count));
            for (var i = 0; i < inside; i++)
            {
                if (_rows.FindVersion(step[i], end) is var row and not TableRows.None)
                {
                    yield return row;
                }
            }

            if (inside < count)
            {
                yield break;
            }
        }
    }

    private int CopyStep(in KeyRange range, bool isDescending, int last, Span<int> step)
    {
        var isFirst = last == TableRows.None;
        var bound = isDescending ? range.End : range.Start;
        var key = isFirst ? bound.Span : _rows.KeyOf(last);
        lock (_gate)
        {
            return isDescending ? _index.CopyBelow(key, step) : _index.CopyFrom(key, includesKey: isFirst, step);
        }
    }

    // In this short loop, the processor loads several rows from memory at the same time.
    private int CountInside(in KeyRange range, bool isDescending, ReadOnlySpan<int> step)
    {
        for (var i = 0; i < step.Length; i++)
        {
            var key = _rows.KeyOf(step[i]);
            var isInside = isDescending ? key.SequenceCompareTo(range.Start.Span) >= 0 : range.IsBeforeEnd(key);
            if (!isInside)
            {
                return i;
            }
        }

        return step.Length;
    }
}
