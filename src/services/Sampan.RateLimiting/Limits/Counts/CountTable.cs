using System.Security.Cryptography;
using Sampan.Earlier;
using Sampan.Quotas;

namespace Sampan.Limits.Counts;

/// <summary>
/// The keys of a quota as this instance knows them: from its watch, and from the results of its own transactions, which
/// can arrive earlier. Not thread-safe.
/// </summary>
internal sealed class CountTable(QuotaKeys keys)
{
    // Two keys for each partition, within etcd's limit of 128.
    private const int DeletionsMax = 50;

    private readonly Dictionary<string, (long Revision, PermitRecord Record)> _records = new(StringComparer.Ordinal);
    private readonly Dictionary<int, long> _places = [];
    private readonly HashSet<int> _slots = [];

    // The revision of each result that the watch has not reached yet. Older events of such a key are ignored.
    private readonly Dictionary<string, long> _ahead = new(StringComparer.Ordinal);
    private long _watched;

    /// <summary>The number of partitions.</summary>
    public int Places => _places.Count;

    /// <summary>The number of permits that only a <see cref="SlotRecord"/> counts.</summary>
    public int Slots => _slots.Count;

    /// <summary>Returns a record, and the revision that a change of it requires.</summary>
    public (long Revision, PermitRecord Record) Find(string key) =>
        _records.GetValueOrDefault(key, (0, PermitRecord.Empty));

    /// <summary>Applies an update of the watch. After a restore, earlier revisions replace later ones.</summary>
    public void Apply(EtcdUpdate update, bool isFirst)
    {
        _watched = update.Keys.Revision;
        if (isFirst || update.IsReadAgain)
        {
            _records.Clear();
            _places.Clear();
            _slots.Clear();
            _ahead.Clear();
            update.Keys.All.Values.ToList().ForEach(key => Set(key.Key, key));
            return;
        }

        foreach (var change in update.Changes.Where(change => _ahead.GetValueOrDefault(change.Key) <= _watched))
        {
            Set(change.Key, change.Now);
        }

        foreach (var key in _ahead.Where(one => one.Value <= _watched).Select(one => one.Key).ToList())
        {
            _ahead.Remove(key);
            Set(key, update.Keys.Find(key));
        }
    }

    /// <summary>Takes over what a transaction has written or found.</summary>
    public void Apply(EtcdKeys result, IEnumerable<string> names)
    {
        foreach (var name in names.Where(name => result.Revision > Math.Max(_watched, _ahead.GetValueOrDefault(name))))
        {
            _ahead[name] = result.Revision;
            Set(name, result.Find(name));
        }
    }

    /// <summary>Returns a free place, or null. A random choice keeps instances from taking the same one.</summary>
    public int? FindPlace(int partitions) =>
        Places < partitions ? Shuffle(partitions).First(place => !_places.ContainsKey(place)) : null;

    /// <summary>Returns transactions that delete the idle partitions, and the places that no partition has.</summary>
    public List<EtcdTransaction> PlanDeletions(long now)
    {
        var unowned = new Dictionary<int, long>(_places);
        var deletions = new List<Action<EtcdTransaction>>();
        foreach (var (key, (revision, record)) in _records.Where(one => !IsCounts(one.Key)))
        {
            var place = record.Place ?? -1;
            var hasPlace = unowned.Remove(place, out var placeRevision);
            if (record.CountAt(now) == 0)
            {
                deletions.Add(transaction => transaction.Delete(key, revision));
                deletions[^1] += hasPlace ? DeletionOf(place, placeRevision) : null;
            }
        }

        deletions.AddRange(unowned.Select(place => DeletionOf(place.Key, place.Value)));
        return
        [
            .. deletions.Chunk(DeletionsMax).Select(chunk =>
            {
                var transaction = new EtcdTransaction();
                Array.ForEach(chunk, add => add(transaction));
                return transaction;
            }),
        ];
    }

    private static IEnumerable<int> Shuffle(int count)
    {
        var first = RandomNumberGenerator.GetInt32(count);
        return Enumerable.Range(first, count).Select(number => number % count);
    }

    private static void Set<TKey, TValue>(
        Dictionary<TKey, TValue> table, TKey name, EtcdKeyValue? key, Func<EtcdKeyValue, TValue> read)
        where TKey : notnull
    {
        if (key is null)
        {
            table.Remove(name);
        }
        else
        {
            table[name] = read(key);
        }
    }

    private bool IsCounts(string name) => string.Equals(name, keys.Counts, StringComparison.Ordinal);

    private Action<EtcdTransaction> DeletionOf(int place, long revision) =>
        transaction => transaction.Delete(QuotaKeys.Numbered(keys.Places, place), revision);

    private void Set(string name, EtcdKeyValue? key)
    {
        if (IsCounts(name) || name.StartsWith(keys.Partitions, StringComparison.Ordinal))
        {
            Set(_records, name, key, found => (found.ModRevision, PermitRecord.Read(found)));
        }
        else if (QuotaKeys.NumberOf(keys.Places, name) is { } place)
        {
            Set(_places, place, key, found => found.ModRevision);
        }
        else if (QuotaKeys.NumberOf(keys.Slots, name) is { } slot)
        {
            _slots.Remove(slot);
            if (key is not null && SlotRecord.IsOnlyRecord(key))
            {
                _slots.Add(slot);
            }
        }
    }
}
