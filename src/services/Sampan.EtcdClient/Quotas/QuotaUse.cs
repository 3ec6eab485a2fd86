using Sampan.Earlier;

namespace Sampan.Quotas;

/// <summary>A quota as an administrator sees it.</summary>
internal sealed class QuotaUse
{
    private readonly QuotaKeys _keys;
    private readonly ILookup<string, EtcdKeyValue> _found;

    private QuotaUse(string name, QuotaKeys keys, IEnumerable<EtcdKeyValue> found, long now)
    {
        _keys = keys;
        _found = found.ToLookup(key => key.Key[..(key.Key.LastIndexOf('/') + 1)], StringComparer.Ordinal);
        Name = name;
        var counts = _found[keys.Prefix].FirstOrDefault(key => keys.Counts.Equals(key.Key, StringComparison.Ordinal));
        Used = PermitRecord.Read(counts).CountAt(now) + _found[keys.Slots].Count(SlotRecord.IsOnlyRecord);
        Rules =
        [
            .. _found[keys.Rules].Select(key => RuleRecord.Read(key)?.Text).OfType<string>()
                .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
        ];
        Demands =
        [
            .. _found[keys.Prefix + ShareKeys.Instances].Select(ShareReport.Read).OfType<ShareReport>()
                .Select(report => (long)report.Demand),
        ];
        Partitions =
        [
            .. _found[keys.Partitions].Where(key => keys.IsPartition(key.Key)).Select(PermitRecord.Read)
                .Select(record => (Name: record.Partition ?? string.Empty, Used: record.CountAt(now)))
                .Where(one => one.Used > 0).OrderByDescending(one => one.Used),
        ];
        var marker = _found[keys.Partitions]
            .FirstOrDefault(key => keys.Overflow.Equals(key.Key, StringComparison.Ordinal));
        Overflow = OverflowMarker.Of(PermitRecord.Read(marker), now);
    }

    /// <summary>The name.</summary>
    public string Name { get; }

    /// <summary>The rules of the applications that have used it.</summary>
    public IReadOnlyList<string> Rules { get; }

    /// <summary>The permits of the present window, without those of partitions.</summary>
    public long Used { get; }

    /// <summary>The permits that are requested in a second, for each instance that has a share.</summary>
    public IReadOnlyList<long> Demands { get; }

    /// <summary>The partitions with permits in the etcd keys, the busiest one first.</summary>
    public IReadOnlyList<(string Name, long Used)> Partitions { get; }

    /// <summary>The marker, if the key-value store has further partitions; otherwise null.</summary>
    public OverflowMarker? Overflow { get; }

    /// <summary>The use in words. The rule applies to each partition, so partitions are never added up.</summary>
    public string Use
    {
        get
        {
            var own = Demands.Count > 0
                ? $"{Demands.Sum()} requested per second, instances: {Demands.Count}"
                : $"{Used}";
            if (Overflow is null && !_found[_keys.Partitions].Any(key => _keys.IsPartition(key.Key)))
            {
                return own;
            }

            var bound = Overflow is null ? string.Empty : "at least ";
            var busiest = $"{bound}{(Partitions is [var first, ..] ? first.Used : 0)} by the busiest partition";
            return Used + Demands.Sum() == 0 ? busiest : $"{busiest}; without a partition: {own}";
        }
    }

    /// <summary>Returns all quotas, or the one with a name.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<List<QuotaUse>> ReadAsync(
        ClusterAccess cluster, string? name, CancellationToken cancellation)
    {
        var (root, now) = (cluster.Connection.Root, cluster.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var all = QuotaKeys.PrefixOfAll(root);
        var range = EtcdRange.Prefix(name is null ? all : new QuotaKeys(root, name.ToLowerInvariant()).Prefix);
        var keys = await cluster.Connection.ReadAsync(range, cancellation).ConfigureAwait(false);
        return
        [
            .. keys.All.Values.GroupBy(key => key.Key[all.Length..].Split('/')[0], StringComparer.Ordinal)
                .Where(quota => name is null || name.Equals(quota.Key, StringComparison.OrdinalIgnoreCase))
                .OrderBy(quota => quota.Key, StringComparer.Ordinal)
                .Select(quota => new QuotaUse(quota.Key, new QuotaKeys(root, quota.Key), quota, now)),
        ];
    }

    /// <summary>
    /// Deletes the permits of a partition, or all permits. Returns false for a partition that has no etcd key.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<bool> ResetAsync(EtcdConnection connection, string? partition, CancellationToken cancellation)
    {
        var deletion = new EtcdTransaction();
        if (partition is null)
        {
            deletion.Delete(EtcdRange.Key(_keys.Counts)).Delete(EtcdRange.Prefix(_keys.Slots))
                .Delete(EtcdRange.Prefix(_keys.Partitions)).Delete(EtcdRange.Prefix(_keys.Places));
        }
        else if (_keys.Of(partition) is var wanted
            && _found[_keys.Partitions].Any(key => wanted.Equals(key.Key, StringComparison.Ordinal)))
        {
            // The instances delete its place.
            deletion.Delete(EtcdRange.Key(wanted));
        }
        else
        {
            return false;
        }

        await connection.CommitAsync(deletion, cancellation).ConfigureAwait(false);
        return true;
    }
}
