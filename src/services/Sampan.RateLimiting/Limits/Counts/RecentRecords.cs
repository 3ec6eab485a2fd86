using Sampan.Quotas;

namespace Sampan.Limits.Counts;

/// <summary>The most recently used records that have no etcd key. Its size is limited. Not thread-safe.</summary>
internal sealed class RecentRecords
{
    /// <summary>It keeps at least so many records, and at most twice as many.</summary>
    public const int KeptMin = 10_000;

    private Dictionary<string, Entry> _newer = new(StringComparer.Ordinal);
    private Dictionary<string, Entry> _older = new(StringComparer.Ordinal);

    /// <summary>Returns a record, or an empty one that was never confirmed.</summary>
    public Entry Find(string key)
    {
        if (_newer.TryGetValue(key, out var entry))
        {
            return entry;
        }

        if (!_older.Remove(key, out entry))
        {
            return new Entry(Revision: 0, PermitRecord.Empty, ConfirmedAt: 0);
        }

        Set(key, entry);
        return entry;
    }

    /// <summary>Keeps a record.</summary>
    public void Set(string key, Entry entry)
    {
        _newer[key] = entry;
        if (_newer.Count >= KeptMin)
        {
            _older = _newer;
            _newer = new(StringComparer.Ordinal);
        }
    }

    /// <summary>A record as it was at a time, in Unix milliseconds. The revision of an absent key is 0.</summary>
    internal readonly record struct Entry(long Revision, PermitRecord Record, long ConfirmedAt);
}
