using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Sampan.Base;
using Sampan.Json;
using Sampan.Sessions;

namespace Sampan.Durability;

/// <summary>
/// The IDs of a state on disk. Each is in the record whose negative key is its hash, and only those since the last
/// commit are in memory. Only the thread that applies commands uses it.
/// </summary>
internal sealed class StoredIds(RecordReader stored, long timeTicks, ulong seed) : ICommandIds
{
    // Each commit looks for expired records. It reads two for each one that it adds, so at most half are expired.
    private const int SweptPerAdded = 2;
    private const int SweptMin = 16;

    private readonly Dictionary<long, List<KeptId>> _changed = [];
    private (string? Id, long Key, List<KeptId> Ids) _lastFound = (null, 0, []);
    private long _timeTicks = timeTicks;

    // A store that often restarts must not always sweep the same records.
    private long _sweptKey = (long)Hash64.Join(seed, 0) | long.MinValue;

    /// <summary>The limit of records of format 1; null if they have none.</summary>
    public IdQuota? Quota { get; set; }

    /// <summary>Decodes a record with IDs, or throws an <see cref="InvalidDataException"/>.</summary>
    public static List<KeptId> Decode(long key, byte[] value)
    {
        var reader = new ByteReader(value);
        _ = reader.Int64();
        var ids = KeptId.ReadAll(ref reader);
        return reader.IsComplete ? ids : throw StateRecords.Damaged(key);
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
        foreach (var kept in Find(claim.Id))
        {
            if (kept.EndTicks >= _timeTicks && string.Equals(kept.Id, claim.Id, StringComparison.Ordinal))
            {
                return kept.ResultFor(claim);
            }
        }

        return Quota?.Bytes >= KeptId.BytesMax ? [(byte)ResultKind.IdsFull] : null;
    }

    /// <inheritdoc/>
    public void Add(KeptId kept)
    {
        var ids = Find(kept.Id);
        ids.RemoveAll(other => other.EndTicks < _timeTicks);
        ids.Add(kept);
        _changed[_lastFound.Key] = ids;
        Quota?.Add(kept);
    }

    /// <summary>Adds the records that have changed or expired since the last call.</summary>
    public void TakeChanges(SortedDictionary<long, byte[]?> records, long timeTicks)
    {
        Sweep(records, timeTicks);
        foreach (var (key, ids) in _changed)
        {
            var writer = new ByteWriter();
            writer.Int64(ids.Max(kept => kept.EndTicks));
            KeptId.WriteAll(writer, ids);
            records[key] = writer.Finish();
        }

        _changed.Clear();
        _lastFound = (null, 0, []);
    }

    private void Sweep(SortedDictionary<long, byte[]?> records, long timeTicks)
    {
        var left = SweptMin + (SweptPerAdded * _changed.Count);
        foreach (var (key, value) in stored.From(_sweptKey).TakeWhile(record => record.Key < 0))
        {
            if (left-- == 0)
            {
                _sweptKey = key;
                return;
            }

            if (new ByteReader(value).Int64() < timeTicks)
            {
                records[key] = null;
            }
        }

        _sweptKey = long.MinValue;
    }

    // Callers choose the IDs, so the hash must be one whose collisions they cannot choose.
    private List<KeptId> Find(string id)
    {
        if (!string.Equals(_lastFound.Id, id, StringComparison.Ordinal))
        {
            Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
            SHA256.HashData(Encoding.Latin1.GetBytes(id), hash);
            var key = BinaryPrimitives.ReadInt64LittleEndian(hash) | long.MinValue;
            var ids = _changed.GetValueOrDefault(key) ?? (stored.Find(key) is { } value ? Decode(key, value) : []);
            _lastFound = (id, key, ids);
        }

        return _lastFound.Ids;
    }
}
