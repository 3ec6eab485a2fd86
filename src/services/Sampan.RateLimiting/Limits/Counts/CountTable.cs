using System.Globalization;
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

    // Without the key-value store, the etcd keys take more partitions, but a flood of names must not fill them.
    private const int FullFactor = 10, FullMax = 200_000;

    private readonly Dictionary<string, (long Revision, PermitRecord Record)> _records = new(StringComparer.Ordinal);
    private readonly Dictionary<int, long> _places = [];
    private readonly HashSet<int> _slots = [];
    private readonly HashSet<string> _partitions = new(StringComparer.Ordinal);

    // The setting Partitions in the rule of each application.
    private readonly Dictionary<string, int> _capacities = new(StringComparer.Ordinal);

    // The revision of each result that the watch has not reached yet. Older events of such a key are ignored.
    private readonly Dictionary<string, long> _ahead = new(StringComparer.Ordinal);
    private long _watched;

    /// <summary>The names of the keys.</summary>
    public QuotaKeys Keys => keys;

    /// <summary>The number of partitions that have an etcd key.</summary>
    public int Partitions => _partitions.Count;

    /// <summary>The records of the other partitions that this instance has used lately.</summary>
    public RecentRecords Recent { get; } = new();

    /// <summary>Why this instance cannot use the key-value store although it needs it; otherwise null.</summary>
    public KeyValuesFailure? KeyValuesFailure { get; set; }

    /// <summary>The revision of the marker, even if it has ended; 0 if there is none.</summary>
    public long MarkerRevision => Find(keys.Overflow).Revision;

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
            _partitions.Clear();
            _capacities.Clear();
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

    /// <summary>Takes over the record that a transaction has written or found.</summary>
    public void Apply(EtcdKeys result, string name)
    {
        if (result.Revision > Math.Max(_watched, _ahead.GetValueOrDefault(name)))
        {
            _ahead[name] = result.Revision;
            Set(name, result.Find(name));
        }
    }

    /// <summary>
    /// Returns the marker, unless it has ended. Only the watch sets it, so all partitions that have got an etcd key
    /// before it are known too.
    /// </summary>
    public OverflowMarker? FindMarker(long now) => OverflowMarker.Of(Find(keys.Overflow).Record, now);

    /// <summary>Returns the largest setting <c>Partitions</c> of the applications that share the quota.</summary>
    public int FindCapacity(CountRule rule) => _capacities.Values.Append(rule.Partitions).Max();

    /// <summary>Whether neither the etcd keys nor the key-value store take another partition.</summary>
    public bool IsFull(CountRule rule) =>
        KeyValuesFailure is not null && Partitions >= Math.Min(FullFactor * FindCapacity(rule), FullMax);

    /// <summary>Returns the number of partitions whose etcd key has permits that still count.</summary>
    public int CountActive(long now) => _partitions.Count(key => _records[key].Record.CountAt(now) > 0);

    /// <summary>Whether a place is taken.</summary>
    public bool HasPlace(int place) => _places.ContainsKey(place);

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

    private static int CapacityOf(EtcdKeyValue rule)
    {
        var text = RuleRecord.Read(rule)?.Settings.GetValueOrDefault(nameof(QuotaOptions.Partitions));
        return int.TryParse(text, CultureInfo.InvariantCulture, out var number)
            ? Math.Min(number, QuotaOptions.PartitionsMax)
            : QuotaOptions.PartitionsDefault;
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
            _partitions.Remove(name);
            if (key is not null && keys.IsPartition(name))
            {
                _partitions.Add(name);
            }
        }
        else if (name.StartsWith(keys.Rules, StringComparison.Ordinal))
        {
            Set(_capacities, name, key, CapacityOf);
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
