using System.Buffers.Binary;
using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Model;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Recovery;

/// <summary>
/// The storage of regions, which on a learner also keeps their keys as they were at each <see cref="RegionMark"/>.
/// These records are not replicated, and no result of a command depends on them. Any thread.
/// </summary>
/// <remarks>
/// A mark stays readable whatever happens to its region, for these reasons:
/// <list type="number">
/// <item>Before a key changes for the first time after the region's last mark, its old value is saved with that mark.
/// Moves, snapshots and the deletion of a replica are changes like any other.</item>
/// <item>A crash keeps the batches up to one of them, so a change never survives without its old value. The Raft log
/// then repeats the later changes and marks.</item>
/// <item>The marks of a region are deleted from the oldest one on, and no mark needs an older one.</item>
/// <item>A stored region can have changed without old values. The copy of its state then differs, so
/// <see cref="Load"/> notices these changes.</item>
/// </list>
/// </remarks>
internal sealed class UndoStorage(IRegionStorage storage) : IRegionStorage, IMarkedStorage
{
    private const int BatchBytes = 1 << 20;

    // Guards changes of the marks, and the writes of regions that have one. Readers never wait for it.
    private readonly Lock _gate = new();

    // Invariant: each array is in the order of its numbers, and not empty.
    private readonly ConcurrentDictionary<GroupId, RegionMark[]> _marks = new();
    private volatile bool _isOn;
    private volatile bool _hasRecords;

    /// <summary>Whether new marks are kept.</summary>
    public bool IsOn
    {
        get => _isOn;
        set => _isOn = value;
    }

    /// <summary>Whether <see cref="Clear"/> has anything to delete.</summary>
    public bool HasRecords => _hasRecords;

    /// <summary>Reads the marks before the first write. It accepts them only if <see cref="IsOn"/> is set.</summary>
    public void Load()
    {
        using var view = storage.Freeze();
        using var any = view.Scan(RegionMark.Records);
        _hasRecords = any.Next();
        var marks = new List<RegionMark?>();
        using var cursor = view.Scan(KeyRange.Prefix(RegionMark.KeyOf(RegionMark.Marks)));
        while (IsOn && cursor.Next())
        {
            marks.Add(RegionMark.TryDecode(cursor.Value)?.Mark);
        }

        if (marks.TrueForAll(mark => mark is not null && HasAllChanges(mark.Region)))
        {
            foreach (var region in marks.OfType<RegionMark>().GroupBy(mark => mark.Region))
            {
                _marks[region.Key] = [.. region];
            }
        }
    }

    /// <inheritdoc/>
    public void Mark(
        GroupId region, ulong backup, long timeTicks, RegionReport report, IEnumerable<TransactionRow> rows)
    {
        if (!IsOn)
        {
            return;
        }

        lock (_gate)
        {
            var earlier = _marks.GetValueOrDefault(region, []);
            if (Array.Exists(earlier, mark => mark.Backup == backup))
            {
                return;
            }

            var mark = new RegionMark(region, (earlier.LastOrDefault()?.Number ?? 0) + 1, backup, timeTicks, report);
            var batch = new StorageBatch();
            if (_marks.IsEmpty && _hasRecords)
            {
                // Load has not accepted them.
                batch.DeleteRange(RegionMark.Records);
            }

            batch.Put(mark.KeyOf(RegionMark.Marks), mark.Encode([.. rows.Select(row => row.Encoded)]));
            batch.Put(CopyOf(region), ReadOrEmpty(new RegionKeys(region).State).Span);
            storage.Write(batch);
            (_marks[region], _hasRecords) = ([.. earlier, mark], true);
        }
    }

    /// <summary>Returns the latest point of which all regions have their marks; null if there is none.</summary>
    public RecoveryPoint? FindLatest(Func<KeyRange, bool>? isExcluded = null) => _marks.Values
        .SelectMany(marks => marks).GroupBy(mark => mark.Backup)
        .Select(marks => RecoveryPoint.TryCreate(marks, isExcluded)).OfType<RecoveryPoint>()
        .MaxBy(point => (point.Time, point.Marks[0].Number, point.Backup));

    /// <summary>Deletes the marks before a point, and their values.</summary>
    public void Trim(RecoveryPoint point)
    {
        lock (_gate)
        {
            foreach (var (region, marks) in _marks.ToArray().OrderBy(pair => pair.Key))
            {
                // A region that had no keys at the point can already have the mark of a later one.
                var own = Array.FindIndex(marks, mark => mark.Backup == point.Backup);
                var count = own >= 0 ? own : marks.TakeWhile(mark => mark.TimeTicks <= point.Time.UtcTicks).Count();
                if (count > 0)
                {
                    Trim(region, marks[count - 1], marks[count..]);
                }
            }
        }
    }

    /// <summary>Deletes all marks and their values.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            var batch = new StorageBatch();
            batch.DeleteRange(RegionMark.Records);
            storage.Write(batch);
            _marks.Clear();
            _hasRecords = false;
        }
    }

    /// <summary>Reads the rows of the writes that were unfinished at a mark.</summary>
    public ReadOnlyMemory<byte>[] ReadRows(RegionMark mark) =>
        RegionMark.TryDecode(ReadOrEmpty(mark.KeyOf(RegionMark.Marks)))?.Rows
        ?? throw new InvalidDataException("a mark of the recovery point is damaged");

    /// <summary>Returns the first key of a range that has changed in the mark's region since; null if none.</summary>
    public byte[]? FindChanged(RegionMark mark, KeyRange keys)
    {
        using var view = storage.Freeze();
        return ListValuePrefixes(mark).Select(prefix =>
        {
            using var cursor = view.ScanOnce(Prefixed(prefix, keys));
            return cursor.Next() ? cursor.Key[prefix.Length..].ToArray() : null;
        }).OfType<byte[]>().Min(new ByteOrder());
    }

    /// <summary>
    /// Reads the first keys of a range in a region, as they were at one of its marks or, without one, as they are now.
    /// The page includes expired keys, and can be empty although keys follow.
    /// </summary>
    public RegionResult ReadPage(GroupId region, RegionMark? mark, KeyRange keys)
    {
        var values = new SortedDictionary<byte[], byte[]>(new ByteOrder());
        ReadOnlyMemory<byte>? next = null;
        using var view = storage.Freeze();

        // The values of an earlier mark replace those of a later one.
        foreach (var prefix in (byte[][])[new RegionKeys(region).Key([]), .. ListValuePrefixes(mark).Reverse()])
        {
            using var cursor = view.ScanOnce(Prefixed(prefix, keys));
            for (var (count, bytes) = (0, 0); cursor.Next(); count++)
            {
                var key = cursor.Key[prefix.Length..].ToArray();
                if (count == RegionLimits.KeysMax || bytes >= RegionLimits.PageBytes)
                {
                    (keys, next) = (KeyRange.Between(keys.Start, key), key);
                    break;
                }

                bytes += key.Length + (values[key] = cursor.Value.ToArray()).Length;
            }
        }

        var found =
            from pair in values
            where pair.Value.Length > 0 && keys.IsBeforeEnd(pair.Key)
            let stored = StoredValue.Decode(pair.Value)
            select new FoundKey(pair.Key, stored.Revision, stored.Value) { ExpiresTicks = stored.ExpiresTicks };
        return new RegionResult { Status = RegionStatus.Done, Found = [.. found], Next = next };
    }

    /// <summary>Writes a batch, which belongs to one region.</summary>
    public void Write(StorageBatch batch)
    {
        // Only the thread of this region can add its first mark.
        var region = new GroupId(batch.Count == 0 ? 0 : BinaryPrimitives.ReadUInt64BigEndian(batch[0].Key.Span));
        if (!_marks.ContainsKey(region))
        {
            storage.Write(batch);
            return;
        }

        lock (_gate)
        {
            if (_marks.TryGetValue(region, out var marks))
            {
                SaveOldValues(marks[^1], batch);
            }

            storage.Write(batch);
        }
    }

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => storage.TryRead(key, out value);

    /// <inheritdoc/>
    public IStorageView Freeze() => storage.Freeze();

    /// <inheritdoc/>
    public long EstimateBytes(in KeyRange range) => storage.EstimateBytes(range);

    /// <inheritdoc/>
    public void Flush() => storage.Flush();

    private static byte[] CopyOf(GroupId region) => RegionMark.KeyOf(RegionMark.States, region.Value);

    private static KeyRange Prefixed(byte[] prefix, in KeyRange keys) => KeyRange.Between(
        (byte[])[.. prefix, .. keys.Start.Span],
        keys.IsUnbounded ? KeyRange.Prefix(prefix).End : (byte[])[.. prefix, .. keys.End.Span]);

    private IEnumerable<byte[]> ListValuePrefixes(RegionMark? first) => first is null ? [] :
        from mark in _marks[first.Region]
        where mark.Number >= first.Number
        select mark.KeyOf(RegionMark.Values);

    private ReadOnlyMemory<byte> ReadOrEmpty(ReadOnlySpan<byte> key) =>
        storage.TryRead(key, out var value) ? value : default;

    private bool HasAllChanges(GroupId region) =>
        ReadOrEmpty(CopyOf(region)).Span.SequenceEqual(ReadOrEmpty(new RegionKeys(region).State).Span);

    private void Trim(GroupId region, RegionMark last, RegionMark[] kept)
    {
        var batch = new StorageBatch();
        foreach (var kind in (ReadOnlySpan<byte>)[RegionMark.Marks, RegionMark.Values])
        {
            // Ranges that do not overlap those of earlier calls cost RocksDB less.
            batch.DeleteRange(
                KeyRange.Between(_marks[region][0].KeyOf(kind), RegionMark.KeyOf(kind, region.Value, last.Number + 1)));
        }

        if (kept is [])
        {
            batch.Delete(CopyOf(region));
            storage.Write(batch);
            _marks.TryRemove(region, out _);
            return;
        }

        storage.Write(batch);
        _marks[region] = kept;
    }

    // Also adds the copy of the state to the batch.
    private void SaveOldValues(RegionMark mark, StorageBatch batch)
    {
        var (region, prefix, saved) = (new RegionKeys(mark.Region), mark.KeyOf(RegionMark.Values), new StorageBatch());
        var all = region.Range(KeyRange.All);
        for (var (i, count) = (0, batch.Count); i < count; i++)
        {
            var change = batch[i];
            var range = change.Kind == StorageChangeKind.DeleteRange
                ? KeyRange.Between(change.Key, change.Value)
                : default(KeyRange?);
            if (range?.Contains(region.State) ?? change.Key.Span.SequenceEqual(region.State))
            {
                batch.Put(CopyOf(mark.Region), range is null ? change.Value.Span : default);
            }

            if (range is null && all.Contains(change.Key.Span))
            {
                Save(change.Key, value: null);
            }
            else if (range is { } deleted && deleted.Overlaps(all))
            {
                using var view = storage.Freeze();
                using var cursor = view.ScanOnce(deleted.Within(all));
                while (cursor.Next())
                {
                    Save(cursor.Key, cursor.Value);
                }
            }
        }

        if (saved.Count > 0)
        {
            storage.Write(saved);
        }

        void Save(ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte>? value)
        {
            byte[] key = [.. prefix, .. RegionKeys.KeyOf(stored).Span];
            if (!storage.TryRead(key, out _))
            {
                saved.Put(key, (value ?? ReadOrEmpty(stored.Span)).Span);
            }

            if (saved.SizeBytes >= BatchBytes)
            {
                storage.Write(saved);
                saved.Clear();
            }
        }
    }
}
