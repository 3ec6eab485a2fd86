using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Persistence;

// The lists of sagas. A saga that belongs to a list during the whole listing appears in it once.
internal sealed partial class SagaStore
{
    private const int BucketsTogether = 64;
    private const int TenantsMax = 1000;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<FoundSaga>> ReadOfTenantsAsync(string prefix, CancellationToken stop)
    {
        var ids = await ScanRecordsAsync(SagaKeys.BucketOf(prefix), prefix, after: null, TenantsMax, stop)
            .ConfigureAwait(false);
        return await ReadAllAsync(ids, stop).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<FoundPage> ListAsync(SagaSelection selection, string? position, int count, CancellationToken stop) =>
        selection switch
        {
            SagaSelection.Failing => ListFailingAsync(position, count, stop),
            SagaSelection.Finished => ListFinishedAsync(position, count, stop),
            _ => ListOpenAsync(position, count, stop),
        };

    /// <inheritdoc/>
    public Task<FoundPage> SearchAsync(string prefix, string? position, int count, CancellationToken stop) =>
        WalkAsync(position, count, (bucket, after) => ScanRecordsAsync(bucket, prefix, after, count + 1, stop), stop);

    /// <inheritdoc/>
    public Task<long> CountOpenAsync(CancellationToken stop) =>
        CountAsync(bucket => KeySpan.Prefix(keys.IndexIn(bucket)), stop);

    /// <inheritdoc/>
    public Task<long> CountFinishedAsync(DateTimeOffset since, CancellationToken stop) => CountAsync(
        bucket => KeySpan.Prefix(keys.EndedIn(bucket))
            .After(keys.EndedIn(bucket) + SagaKeys.TextOf(SagaKeys.TimeOf(since))),
        stop);

    /// <inheritdoc/>
    public async Task<bool> HasInstanceAsync(CancellationToken stop) =>
        (await storage.ScanAsync(KeySpan.Prefix(keys.Runners), 1, isBack: false, stop).ConfigureAwait(false)).Count > 0;

    /// <summary>Returns the position in a list that follows one of its sagas.</summary>
    public string PositionOf(SagaSelection selection, SagaEntry saga) => selection switch
    {
        SagaSelection.Failing => $"{SagaAlarms.Find(keys, saga.Id, saga.Record)?.Name}/{saga.Id}",
        SagaSelection.Finished => $"{SagaKeys.TextOf(SagaKeys.TimeOf(saga.Record.EndedAt))}/{saga.Id}",
        _ => saga.Id,
    };

    /// <summary>Returns the IDs of the unfinished sagas in a bucket, from one point in time.</summary>
    public async Task<IEnumerable<string>> ReadOpenIdsAsync(int bucket, CancellationToken stop)
    {
        var index = keys.IndexIn(bucket);
        var entries = await storage.ScanAsync(KeySpan.Prefix(index), int.MaxValue, isBack: false, stop)
            .ConfigureAwait(false);
        return entries.Select(entry => SagaKeys.ParseEntry(entry.AsSpan(index.Length))?.Id).OfType<string>()
            .Where(id => SagaKeys.BucketOf(id) == bucket).Distinct(StringComparer.Ordinal);
    }

    // An entry moves in the index whenever its saga continues, so a page reads whole buckets, and sorts them by ID.
    private async Task<FoundPage> ListOpenAsync(string? position, int count, CancellationToken stop)
    {
        var page = await WalkAsync(position, count, ReadBucketAsync, stop).ConfigureAwait(false);
        return page with { Sagas = [.. page.Sagas.Where(saga => saga.Record is not { HasEnded: true })] };

        async Task<IEnumerable<string>> ReadBucketAsync(int bucket, string? after) =>
            (await ReadOpenIdsAsync(bucket, stop).ConfigureAwait(false))
                .Where(id => string.CompareOrdinal(id, after) > 0).Order(StringComparer.Ordinal);
    }

    private async Task<FoundPage> ListFailingAsync(string? position, int count, CancellationToken stop)
    {
        var range = KeySpan.Prefix(keys.Alarms).After(position is null ? null : keys.Alarms + position);
        var found = await storage.ScanAsync(range, count, isBack: false, stop).ConfigureAwait(false);
        var sagas = await ReadAllAsync(found.Select(key => key[(key.LastIndexOf('/') + 1)..]), stop)
            .ConfigureAwait(false);
        var listed = found.ToHashSet(StringComparer.Ordinal);
        return new FoundPage(
            [.. sagas.Where(saga => listed.Contains(AlarmOf(saga.Id, saga.Record)?.Key ?? string.Empty))],
            found.Count == count ? found[^1][keys.Alarms.Length..] : null);
    }

    // Reads the last entries of each bucket. Where one has more, the page ends with the oldest entry that was read.
    private async Task<FoundPage> ListFinishedAsync(string? position, int count, CancellationToken stop)
    {
        var limit = 4 + (count / 32);
        var buckets = await ReadBucketsAsync(ReadBucketAsync).ConfigureAwait(false);
        var oldest = buckets.Where(entries => entries.Count == limit).Select(entries => entries[^1]).Max(_keyOrder);
        var all = buckets.SelectMany(entries => entries).OrderDescending(_keyOrder)
            .TakeWhile(entry => oldest is null || _keyOrder.Compare(entry, oldest) >= 0).ToList();
        var page = all.Take(count).ToList();
        var listed = page.ToHashSet(StringComparer.Ordinal);
        var sagas = await ReadAllAsync(page.Select(entry => SagaKeys.ParseEntry(entry)?.Id).OfType<string>(), stop)
            .ConfigureAwait(false);
        return new FoundPage(
            [.. sagas.Where(saga => saga.Entry is { Record.HasEnded: true } entry
                && listed.Contains(PositionOf(SagaSelection.Finished, entry)))],
            oldest is not null || all.Count > count ? page[^1] : null);

        async Task<List<string>> ReadBucketAsync(int bucket)
        {
            var prefix = keys.EndedIn(bucket);
            var range = position is null ? KeySpan.Prefix(prefix) : new KeySpan(prefix, prefix + position);
            var found = await storage.ScanAsync(range, limit, isBack: true, stop).ConfigureAwait(false);
            return [.. found.Select(key => key[prefix.Length..])];
        }
    }

    private async Task<long> CountAsync(Func<int, KeySpan> rangeOf, CancellationToken stop) =>
        (await ReadBucketsAsync(bucket => storage.CountAsync(rangeOf(bucket), stop)).ConfigureAwait(false)).Sum();

    private static async Task<List<T>> ReadBucketsAsync<T>(Func<int, Task<T>> read)
    {
        List<T> all = [];
        foreach (var buckets in Enumerable.Range(0, SagaKeys.BucketCount).Chunk(BucketsTogether))
        {
            all.AddRange(await Task.WhenAll(buckets.Select(read)).ConfigureAwait(false));
        }

        return all;
    }

    // The position is the last ID, which also tells its bucket. A full bucket fills the page, so it is read alone.
    private async Task<FoundPage> WalkAsync(
        string? position, int count, Func<int, string?, Task<IEnumerable<string>>> readBucket, CancellationToken stop)
    {
        var first = position is null ? 0 : SagaKeys.BucketOf(position);
        var ids = new List<string>();
        var width = 1;
        for (var next = first; next < SagaKeys.BucketCount && ids.Count <= count;)
        {
            var buckets = Enumerable.Range(next, Math.Min(width, SagaKeys.BucketCount - next));
            var read = await Task.WhenAll(buckets.Select(one => readBucket(one, one == first ? position : null)))
                .ConfigureAwait(false);
            ids.AddRange(read.SelectMany(bucket => bucket));
            next += width;
            width = Math.Min(4 * width, BucketsTogether);
        }

        var sagas = await ReadAllAsync(ids.Take(count), stop).ConfigureAwait(false);
        return new FoundPage(sagas, ids.Count > count ? ids[count - 1] : null);
    }

    private async Task<IEnumerable<string>> ScanRecordsAsync(
        int bucket, string prefix, string? after, int count, CancellationToken stop)
    {
        var records = keys.RecordsIn(bucket);
        var range = KeySpan.Prefix(records + prefix).After(after is null ? null : records + after);
        var found = await storage.ScanAsync(range, count, isBack: false, stop).ConfigureAwait(false);
        return found.Select(key => key[records.Length..])
            .Where(id => id.StartsWith(prefix, StringComparison.Ordinal) && SagaKeys.BucketOf(id) == bucket);
    }

    private async Task<IReadOnlyList<FoundSaga>> ReadAllAsync(IEnumerable<string> ids, CancellationToken stop)
    {
        var reads = ids.Where(SagaKeys.IsId).Distinct(StringComparer.Ordinal).Select(id => ReadAsync(id, stop));
        return Array.FindAll(await Task.WhenAll(reads).ConfigureAwait(false), saga => saga.Revision > 0);
    }
}
