using System.Globalization;
using System.Text.Json;
using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Earlier;

/// <summary>
/// Reads the etcd keys of version 0.4 as records. The migration copies these, and until then operators see and repair
/// them here. Any thread.
/// </summary>
internal sealed class EarlierRecords(EtcdConnection connection, SagaKeys keys) : ISagaRecords
{
    /// <summary>The last format that version 0.4 reads.</summary>
    public const int Format = 3;

    /// <summary>
    /// How many sagas are read at a time. Each can have 64 KB, and a member has 5 seconds for an answer.
    /// </summary>
    public const int PageKeysMax = 500;

    // The operations of a transaction.
    private const int RevisionKeysMax = 128;

    private readonly EarlierKeys _keys = new(keys);

    /// <inheritdoc/>
    public SagaKeys Keys => keys;

    /// <summary>Whether version 0.4 runs these steps correctly. It can get them from the row of an outbox.</summary>
    public static bool CanRun(IReadOnlyList<SagaStepRecord> steps) =>
        WaitRules.KeepOf(steps, position: -1) == TimeSpan.Zero && steps.Index().All(one => one.Item.Wait is null
            || (one.Item is { Delay: false, Continues: false, Result: false } && one.Index < SagaPlan.PivotOf(steps)));

    /// <summary>Reads a result; null if the value is not one.</summary>
    public static SagaRecord? ParseEnded(EtcdKeyValue key) => RecordReader.Read(
        key,
        SagaJson.Readable.EarlierResult,
        ended => ended.State is SagaState.Succeeded or SagaState.Undone ? null : "its state is not a final one")
        ?.ToRecord();

    /// <inheritdoc/>
    public async Task<FoundSaga> ReadAsync(string id, CancellationToken stop)
    {
        // A saga can finish between the two reads, but a finished one never opens again.
        if (await FindAsync(_keys.Open + id, stop).ConfigureAwait(false) is { } open)
        {
            return (await ReadOpenAsync([open], id, stop).ConfigureAwait(false))[0];
        }

        return await FindAsync(_keys.Ended + id, stop).ConfigureAwait(false) is { } ended
            ? EndedOf(ended)
            : FoundSaga.Absent(id);
    }

    /// <summary>
    /// Returns a function that completes unfinished sagas, whose IDs have a prefix, with their requests and signals.
    /// </summary>
    public async Task<Func<EtcdKeyValue, FoundSaga>> PrepareOpenAsync(string prefix, CancellationToken stop)
    {
        string[] prefixes =
            [_keys.Requests + prefix, _keys.Signals + prefix, _keys.Decisions + prefix, _keys.Instances];
        var read = await Task.WhenAll(prefixes.Select(one => ReadPrefixAsync(one, stop))).ConfigureAwait(false);
        var all = read.SelectMany(found => found).ToDictionary(key => key.Key, StringComparer.Ordinal);
        return key => OpenOf(key, all.GetValueOrDefault);
    }

    /// <summary>Writes the request or the signals that a record has gained, for an instance of version 0.4.</summary>
    public async Task<ulong?> TryWriteAsync(FoundSaga before, SagaRecord next, CancellationToken stop)
    {
        if (await FindAsync(_keys.Moved, stop).ConfigureAwait(false) is not null)
        {
            throw new EtcdException(
                $"The sagas {keys.Name} are moving to the key-value store. Retry when an instance has finished that.",
                Grpc.Core.StatusCode.Unavailable);
        }

        var id = before.Id;
        var added = (next.Signals ?? [with(StringComparer.Ordinal)])
            .Where(signal => before.Record?.Signals?.ContainsKey(signal.Key) != true)
            .Select(signal => (
                Key: $"{_keys.Signals}{id}/{signal.Key}",
                Value: JsonSerializer.Serialize(signal.Value, SagaJson.Readable.SagaSignal)))
            .ToList();
        if (next.Request is { } request && request != before.Record?.Request)
        {
            added.Add((_keys.Requests + id, JsonSerializer.Serialize(request, SagaJson.Readable.SagaRequest)));
        }

        var transaction = new EtcdTransaction();
        foreach (var (key, value) in added)
        {
            transaction.Put(key, value, await RevisionOfAsync(key).ConfigureAwait(false));
        }

        transaction.Require(_keys.Open + id, await RevisionOfAsync(_keys.Open + id).ConfigureAwait(false))
            .Require(_keys.Moved, revision: 0);
        if ((await ReadAsync(id, stop).ConfigureAwait(false)).Revision != before.Revision)
        {
            return null;
        }

        var result = await connection.CommitAsync(transaction, stop).ConfigureAwait(false);
        return result.IsApplied ? (ulong)result.Revision : null;

        async Task<long> RevisionOfAsync(string key) =>
            (await FindAsync(key, stop).ConfigureAwait(false))?.ModRevision ?? 0;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<FoundSaga>> ReadOfTenantsAsync(string prefix, CancellationToken stop)
    {
        var open = await ReadAllOpenAsync(prefix, stop).ConfigureAwait(false);
        var ended = await ReadPrefixAsync(_keys.Ended + prefix, stop).ConfigureAwait(false);
        return [.. ended.Select(EndedOf).Concat(open).DistinctBy(saga => saga.Id, StringComparer.Ordinal)];
    }

    /// <inheritdoc/>
    public async Task<FoundPage> ListAsync(
        SagaSelection selection, string? position, int count, CancellationToken stop)
    {
        if (selection != SagaSelection.Finished)
        {
            var limit = selection == SagaSelection.Open ? count : PageKeysMax;
            var page = await connection.ReadPageAsync(_keys.Open, KeyOf(_keys.Open, position), limit, stop)
                .ConfigureAwait(false);
            var open = await ReadOpenAsync(page, string.Empty, stop).ConfigureAwait(false);
            var selected = open.FindAll(saga => selection == SagaSelection.Open || saga.Record?.Error is not null);
            return selected.Count >= count
                ? new FoundPage(selected[..count], selected[count - 1].Id)
                : new FoundPage(selected, open.Count == limit ? open[^1].Id : null);
        }

        // The position is a revision, so the results of one revision stay together.
        _ = long.TryParse(position, CultureInfo.InvariantCulture, out var newest);
        var read = await connection
            .ReadNewestAsync(EtcdRange.Prefix(_keys.Ended), newest, count + RevisionKeysMax, stop)
            .ConfigureAwait(false);
        var ended = read.All.Values.OrderByDescending(key => key.CreateRevision).ToList();
        var oldest = ended.Count > count ? ended[count - 1].CreateRevision : 0;
        return new FoundPage(
            [.. ended.Where(key => key.CreateRevision >= oldest).Select(EndedOf)],
            oldest > 1 ? $"{oldest - 1}" : null);
    }

    /// <inheritdoc/>
    public async Task<FoundPage> SearchAsync(string prefix, string? position, int count, CancellationToken stop)
    {
        var open = await connection.ReadPageAsync(_keys.Open + prefix, KeyOf(_keys.Open, position), count, stop)
            .ConfigureAwait(false);
        var ended = await connection.ReadPageAsync(_keys.Ended + prefix, KeyOf(_keys.Ended, position), count, stop)
            .ConfigureAwait(false);
        var sagas = ended.Select(EndedOf).Concat(await ReadOpenAsync(open, prefix, stop).ConfigureAwait(false))
            .DistinctBy(saga => saga.Id, StringComparer.Ordinal).OrderBy(saga => saga.Id, StringComparer.Ordinal)
            .Take(count).ToList();
        return new FoundPage(sagas, sagas.Count == count ? sagas[^1].Id : null);
    }

    /// <inheritdoc/>
    public Task<long> CountOpenAsync(CancellationToken stop) =>
        connection.CountAsync(EtcdRange.Prefix(_keys.Open), stop);

    /// <summary>Counts all results, which version 0.4 keeps for a day at most by default.</summary>
    public Task<long> CountFinishedAsync(DateTimeOffset since, CancellationToken stop) =>
        connection.CountAsync(EtcdRange.Prefix(_keys.Ended), stop);

    /// <inheritdoc/>
    public async Task<bool> HasInstanceAsync(CancellationToken stop) =>
        await connection.CountAsync(EtcdRange.Prefix(_keys.Instances), stop).ConfigureAwait(false) > 0;

    private static string? KeyOf(string prefix, string? id) => id is null ? null : prefix + id;

    private static SagaSignal? ParseSignal(EtcdKeyValue? key, SagaRecord saga) => RecordReader.Read(
        key,
        SagaJson.Readable.SagaSignal,
        signal => string.Equals(signal.Uuid, saga.Uuid, StringComparison.Ordinal) ? null : "it is for another saga");

    private FoundSaga EndedOf(EtcdKeyValue key) =>
        new(key.Key[_keys.Ended.Length..], ParseEnded(key), (ulong)key.ModRevision);

    // The revision is that of the last change of any of its keys.
    private FoundSaga OpenOf(EtcdKeyValue key, Func<string, EtcdKeyValue?> find)
    {
        var id = key.Key[_keys.Open.Length..];
        var revision = key.ModRevision;
        var record = RecordReader.Read(
            key,
            SagaJson.Readable.SagaRecord,
            one => one.HasEnded ? "its state is not an open one" : SagaJson.FindDamage(one));
        if (record is null)
        {
            return new FoundSaga(id, Record: null, (ulong)revision);
        }

        foreach (var step in record.Steps.Where(step => step.TakesSignal))
        {
            if (ParseSignal(Use($"{_keys.Signals}{id}/{step.Name}"), record) is { } signal)
            {
                record = record.With(step.Name, signal);
            }
        }

        // The decision about a message of DTM is the signal for its first step.
        if (Use(_keys.Decisions + id) is { } decision
            && RecordReader.ReadDocument(
                decision, () => new SagaSignal { Value = JsonElement.Parse(decision.Value.Span) })
                is { } decided)
        {
            record = record.With(record.Steps[0].Name, decided with { Uuid = record.Uuid });
        }

        record = record with
        {
            Owner =
                find(_keys.Instances + record.Owner) is { } instance ? $"{instance.Text}/{record.Owner}" : string.Empty,
            Request = RecordReader.Read(Use(_keys.Requests + id), SagaJson.Readable.SagaRequest),
            Due = ChangeRules.AtOnce,
            MayHaveRun = true,
            LastError = record.Disputed is null && record.WaitingFor is null ? record.Error : null,
        };
        return new FoundSaga(id, record, (ulong)revision);

        EtcdKeyValue? Use(string name)
        {
            var found = find(name);
            revision = Math.Max(revision, found?.ModRevision ?? 0);
            return found;
        }
    }

    private async Task<List<FoundSaga>> ReadOpenAsync(
        IEnumerable<EtcdKeyValue> open, string prefix, CancellationToken stop) =>
        [.. open.Select(await PrepareOpenAsync(prefix, stop).ConfigureAwait(false))];

    private async Task<List<FoundSaga>> ReadAllOpenAsync(string prefix, CancellationToken stop) => await ReadOpenAsync(
        await ReadPrefixAsync(_keys.Open + prefix, stop).ConfigureAwait(false), prefix, stop).ConfigureAwait(false);

    private async Task<IEnumerable<EtcdKeyValue>> ReadPrefixAsync(string prefix, CancellationToken stop) =>
        (await connection.ReadAsync(EtcdRange.Prefix(prefix), PageKeysMax, connection.Limits, stop)
            .ConfigureAwait(false)).All.Values;

    private async Task<EtcdKeyValue?> FindAsync(string key, CancellationToken stop) =>
        (await connection.ReadAsync(EtcdRange.Key(key), stop).ConfigureAwait(false)).Find(key);
}
