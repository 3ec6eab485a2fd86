using System.Text;
using System.Text.Json;
using Sampan.Connections;
using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Persistence;

/// <summary>
/// The sagas with one name in the key-value store. Each write changes a record together with its entry in the index and
/// its alarm, and requires that the record is as the writer has read it. Any thread.
/// </summary>
internal sealed partial class SagaStore(SagaKeys keys, ISagaStorage storage, RecordWarnings? warnings) : ISagaRecords
{
    // A request that starts a saga can be delayed in the network. It must still find the result of its retry.
    private static readonly TimeSpan _keepMargin = TimeSpan.FromMinutes(10);

    // The store orders keys by their bytes, which differs from the order of UTF-16.
    private static readonly Comparer<string> _keyOrder = Comparer<string>.Create(
        (one, other) => Encoding.UTF8.GetBytes(one).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other)));

    /// <summary>How long finished sagas stay by default, and at least if an operator has changed them.</summary>
    public static TimeSpan DefaultKeep { get; } = TimeSpan.FromDays(30);

    /// <inheritdoc/>
    public SagaKeys Keys => keys;

    /// <summary>The keys.</summary>
    public ISagaStorage Storage => storage;

    /// <summary>How long finished sagas stay.</summary>
    public TimeSpan Keep { get; init; } = DefaultKeep;

    /// <summary>Gets each record that was written through this object.</summary>
    public Action<string, SagaRecord>? OnWritten { get; init; }

    /// <inheritdoc/>
    public async Task<FoundSaga> ReadAsync(string id, CancellationToken stop)
    {
        var key = keys.RecordOf(id);
        if (await storage.ReadAsync(key, stop).ConfigureAwait(false) is not { } stored)
        {
            return FoundSaga.Absent(id);
        }

        var (record, problem) = RecordReader.Parse(
            stored.Value.Span, SagaJson.Readable.SagaRecord, SagaJson.FindDamage);
        if (problem is not null)
        {
            Skip(key, problem);
        }

        return new FoundSaga(id, record, stored.Revision);
    }

    /// <inheritdoc/>
    public Task<ulong?> TryWriteAsync(FoundSaga before, SagaRecord next, CancellationToken stop) =>
        TryWriteAsync(before, next, condition: null, stop);

    /// <summary>The same with a condition on a further key.</summary>
    public async Task<ulong?> TryWriteAsync(
        FoundSaga before, SagaRecord next, KeyOperation? condition, CancellationToken stop)
    {
        var id = before.Id;
        var value = JsonSerializer.SerializeToUtf8Bytes(next, SagaJson.Readable.SagaRecord);
        List<KeyOperation> all =
            [KeyOperation.Put(keys.RecordOf(id), value) with { Revision = before.Revision, Life = LifeOf(next) }];

        // After a rescue, the other keys can be missing.
        var isRestored = before.Record is { } last
            && !string.Equals(last.Restored, next.Restored, StringComparison.Ordinal);
        Replace(all, EntryOf(id, before.Record), EntryOf(id, next), isRestored);
        Replace(all, AlarmOf(id, before.Record), AlarmOf(id, next), isRestored);
        if (condition is { } check)
        {
            all.Add(check);
        }

        var revision = await storage.WriteAsync(all, stop).ConfigureAwait(false);
        if (revision is not null)
        {
            OnWritten?.Invoke(id, next);
        }

        return revision;
    }

    /// <summary>Replaces an entry of the index that does not belong to its record, unless that has changed.</summary>
    public Task RepairEntryAsync(string entry, FoundSaga saga, CancellationToken stop)
    {
        List<KeyOperation> all = [KeyOperation.Check(keys.RecordOf(saga.Id), saga.Revision)];
        Replace(all, KeyOperation.Put(entry, []), EntryOf(saga.Id, saga.Record), isForced: true);
        return storage.WriteAsync(all, stop);
    }

    /// <summary>Warns once about a wrong key.</summary>
    public void Skip(string key, string problem) => warnings?.Add(key, problem);

    private static void Replace(List<KeyOperation> all, KeyOperation? before, KeyOperation? next, bool isForced)
    {
        var isMoved = !string.Equals(before?.Key, next?.Key, StringComparison.Ordinal);
        if (before is { } old && isMoved)
        {
            all.Add(KeyOperation.Delete(old.Key));
        }

        if (next is { } put && (isForced || isMoved || !put.Value.AsSpan().SequenceEqual(before?.Value)))
        {
            all.Add(put);
        }
    }

    private KeyOperation? EntryOf(string id, SagaRecord? record) =>
        record is not null && keys.EntryOf(id, record) is { } key
            ? KeyOperation.Put(key, []) with { Life = LifeOf(record) }
            : null;

    private KeyOperation? AlarmOf(string id, SagaRecord? record) => SagaAlarms.Find(keys, id, record) is { } alarm
        ? KeyOperation.Put($"{keys.Alarms}{alarm.Name}/{id}", alarm.Text)
        : null;

    // The results of sagas that an operator has changed answer questions weeks later.
    private TimeSpan? LifeOf(SagaRecord record)
    {
        if (!record.HasEnded)
        {
            return null;
        }

        return (record.Operator is not null && Keep < DefaultKeep ? DefaultKeep : Keep) + _keepMargin;
    }
}
