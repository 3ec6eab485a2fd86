using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Json;
using Sampan.Sessions;

namespace Sampan.Durability;

/// <summary>
/// The IDs of a state on disk. They are appended to records with negative keys, and an index in memory finds them. So a
/// new ID reads nothing, and writes no page of its own. Only the thread that applies commands uses it.
/// </summary>
internal sealed class StoredIds(IDurableState state) : ICommandIds
{
    // A retry reads one record, and a commit writes the last one again.
    private const int RecordBytes = 8 * 1024;

    // A commit deletes so many expired records, and one more for each that it writes.
    private const int DeletedMax = 256;

    private readonly IdRecords _stored = new(state);
    private readonly IdIndex _index = new();
    private readonly Dictionary<uint, List<KeptId>> _changed = [];

    // All records except the last one, by the end of their latest retention.
    private readonly PriorityQueue<uint, long> _byEnd = new();
    private List<KeptId> _last = [];
    private uint _lastNumber;
    private int _lastBytes = RecordBytes;
    private long _timeTicks;

    /// <summary>The limit of records of format 1; null if they have none.</summary>
    public IdQuota? Quota { get; set; }

    /// <summary>The memory of the IDs.</summary>
    public long MemoryBytes => _stored.CopyBytes + (_index.Count * sizeof(ulong));

    /// <summary>Decodes a record with IDs, or throws an <see cref="InvalidDataException"/>.</summary>
    public static List<KeptId> Decode(long key, byte[] value)
    {
        var reader = new ByteReader(value);
        _ = reader.Int64();
        var ids = KeptId.ReadAll(ref reader);
        return reader.IsComplete ? ids : throw StateRecords.Damaged(key);
    }

    /// <summary>Takes a stored record with a negative key, before the first new ID.</summary>
    public void Load(long key, byte[] value)
    {
        var number = checked((uint)-key);
        var ids = Decode(key, value);
        foreach (var kept in ids)
        {
            _index.Add(HashOf(kept.Id), number);
            Quota?.Add(kept);
        }

        _stored.Set(key, value);
        _byEnd.Enqueue(number, EndOf(ids));
        _lastNumber = Math.Max(_lastNumber, number);
    }

    /// <inheritdoc/>
    public void EndOld(long timeTicks)
    {
        _timeTicks = Math.Max(_timeTicks, timeTicks);
        Quota?.EndOld(timeTicks);
    }

    /// <inheritdoc/>
    public byte[]? FindResult(IdClaim claim)
    {
        foreach (var number in _index.Find(HashOf(claim.Id)))
        {
            foreach (var kept in Read(number))
            {
                if (kept.EndTicks >= _timeTicks && string.Equals(kept.Id, claim.Id, StringComparison.Ordinal))
                {
                    return kept.ResultFor(claim);
                }
            }
        }

        return Quota?.Bytes >= KeptId.BytesMax ? [(byte)ResultKind.IdsFull] : null;
    }

    /// <inheritdoc/>
    public void Add(KeptId kept)
    {
        if (_lastBytes >= RecordBytes)
        {
            BeginRecord();
        }

        _last.Add(kept);
        _lastBytes += kept.SizeBytes;
        _changed[_lastNumber] = _last;
        _index.Add(HashOf(kept.Id), _lastNumber);
        Quota?.Add(kept);
    }

    /// <summary>Adds the records that have changed or expired since the last call.</summary>
    public void TakeChanges(SortedDictionary<long, byte[]?> records, long timeTicks)
    {
        for (var left = DeletedMax + _changed.Count; left > 0 && IsExpired(timeTicks); left--)
        {
            var number = _byEnd.Dequeue();
            Read(number).ForEach(kept => _index.Remove(HashOf(kept.Id), number));
            _changed.Remove(number);
            _stored.Set(-number, records[-number] = null);
        }

        foreach (var (number, ids) in _changed)
        {
            var writer = new ByteWriter();
            writer.Int64(EndOf(ids));
            KeptId.WriteAll(writer, ids);
            _stored.Set(-number, records[-number] = writer.Finish());
        }

        _changed.Clear();
    }

    private static long EndOf(List<KeptId> ids) => ids.Max(kept => kept.EndTicks);

    // The seed of this hash is random, so callers cannot choose IDs that collide. No result depends on it.
    private static uint HashOf(string id)
    {
        var hash = default(HashCode);
        hash.AddBytes(MemoryMarshal.AsBytes(id.AsSpan()));
        return (uint)hash.ToHashCode();
    }

    private bool IsExpired(long timeTicks) => _byEnd.TryPeek(out _, out var endTicks) && endTicks < timeTicks;

    private List<KeptId> Read(uint number) =>
        _changed.GetValueOrDefault(number) ?? Decode(-number, _stored.Read(-number));

    private void BeginRecord()
    {
        if (_last.Count > 0)
        {
            _byEnd.Enqueue(_lastNumber, EndOf(_last));
        }

        _last = [];
        _lastNumber = checked(_lastNumber + 1);
        _lastBytes = 0;
    }
}
