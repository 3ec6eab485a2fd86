using System.Text.Json;
using Grpc.Core;
using Sampan.Connections;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>
/// Writes the records of sagas for one session of an instance. Each write requires that the record is unchanged and
/// that the key of the instance exists, so a former owner changes nothing. Any thread.
/// </summary>
internal sealed class SagaStore(SagaContext context, AlarmKeys alarms, string instance, long instanceRevision)
{
    // The results of sagas that an operator has changed answer questions weeks later.
    private static readonly TimeSpan _keepChanged = TimeSpan.FromDays(30);

    private readonly ResultLeases _results = LeasesOf(context, context.KeepResults);
    private readonly ResultLeases? _chosenResults = context.KeepChosenIds is { } time ? LeasesOf(context, time) : null;
    private readonly ResultLeases _changedResults = LeasesOf(
        context, context.KeepResults > _keepChanged ? context.KeepResults : _keepChanged);

    /// <summary>
    /// Writes a record. Returns the new state, or null if another instance owns the saga. Repeats the request until the
    /// cluster accepts it.
    /// </summary>
    /// <param name="before">The record that the cluster has.</param>
    /// <param name="next">The record to write.</param>
    /// <param name="changes">Changes of alarms.</param>
    /// <param name="used">The request or signal that this fulfills; null if there is none.</param>
    /// <param name="stop">The end of the session.</param>
    public async Task<OpenSaga?> WriteAsync(
        OpenSaga before,
        SagaRecord next,
        IReadOnlyList<SagaAlarm> changes,
        UsedKey? used,
        CancellationToken stop)
    {
        var key = $"{context.Keys.Open}{before.Id}";
        var value = JsonSerializer.Serialize(next, SagaJson.Readable.SagaRecord);
        var transaction = new EtcdTransaction().Put(key, value, before.Revision);
        if (!string.Equals(before.Record.Owner, next.Owner, StringComparison.Ordinal))
        {
            // The list of instances can be older than the record, so its owner can have started later.
            transaction.Require($"{context.Keys.Instances}{before.Record.Owner}", 0);
        }

        Add(transaction, before.Id, changes, used);
        var result = await CommitAsync(transaction, stop).ConfigureAwait(false);

        // After a lost answer, the cluster can be at a later revision than that of this write.
        return result.IsApplied
            ? new OpenSaga(before.Id, next, result.Found.Find(key)?.ModRevision ?? result.Revision)
            : null;
    }

    /// <summary>Raises an alarm for a saga that another instance has left. Does nothing if the record has
    /// changed.</summary>
    public Task RaiseAsync(OpenSaga saga, SagaAlarm alarm, CancellationToken stop)
    {
        var transaction = new EtcdTransaction().Require($"{context.Keys.Open}{saga.Id}", saga.Revision);
        Add(transaction, saga.Id, [alarm], used: null);
        return context.Cluster.WriteAsync(transaction, stop);
    }

    /// <summary>Replaces a record by its result. Returns false if another instance owns the saga.</summary>
    public async Task<bool> EndAsync(
        OpenSaga before,
        EndedSaga result,
        IReadOnlyList<SagaAlarm> changes,
        UsedKey? used,
        CancellationToken stop)
    {
        var value = JsonSerializer.Serialize(result, SagaJson.Readable.EndedSaga);
        var leases = result.Operator is not null ? _changedResults
            : string.Equals(before.Id, result.Uuid, StringComparison.Ordinal) ? _results
            : _chosenResults ?? _results;
        for (long missing = 0; ;)
        {
            var lease = await RepeatAsync(() => leases.GetAsync(missing, stop), stop).ConfigureAwait(false);
            var transaction = new EtcdTransaction()
                .Put($"{context.Keys.Ended}{before.Id}", value, revision: 0, lease)
                .Delete($"{context.Keys.Open}{before.Id}", before.Revision);
            Add(transaction, before.Id, changes, used);
            if (used?.Key.StartsWith(context.Keys.Requests, StringComparison.Ordinal) != true)
            {
                // A request that came too late would otherwise apply to the next saga with this ID.
                transaction.Delete(EtcdRange.Key($"{context.Keys.Requests}{before.Id}"));
            }

            if (before.Record.Steps.Any(step => step.Wait is not null))
            {
                transaction.Delete(EtcdRange.Prefix(context.Keys.SignalOf(before.Id, string.Empty)));
            }

            try
            {
                return (await CommitAsync(transaction, stop).ConfigureAwait(false)).IsApplied;
            }
            catch (EtcdException exception) when (exception.Code == StatusCode.NotFound)
            {
                // The lease is missing, for example because the cluster was restored from a backup.
                missing = lease;
            }
        }
    }

    private static ResultLeases LeasesOf(SagaContext context, TimeSpan keepResults) =>
        new(context.Cluster, keepResults, context.Time, context.Continuations);

    private void Add(EtcdTransaction transaction, string id, IReadOnlyList<SagaAlarm> changes, UsedKey? used)
    {
        transaction.Require(instance, instanceRevision);
        foreach (var change in changes)
        {
            var item = $"{alarms.ItemsOf(change.Name)}{id}";
            _ = change.Text is { } text
                ? transaction.Put(item, text)
                : transaction.Delete(EtcdRange.Key(item));
        }

        // Another instance can have fulfilled the request before it lost the saga.
        if (used is var (key, revision))
        {
            transaction.Delete(key, revision);
        }
    }

    private async Task<EtcdTransactionResult> CommitAsync(EtcdTransaction transaction, CancellationToken stop)
    {
        var attempts = 0;
        var result = await RepeatAsync(
            () =>
            {
                attempts++;
                return context.Cluster.WriteAsync(transaction, stop);
            },
            stop).ConfigureAwait(false);
        return !result.IsApplied && attempts > 1 && transaction.HasTakenEffect(result.Found)
            ? new EtcdTransactionResult(isApplied: true, result.Found, attempts)
            : result;
    }

    // A full quota or a missing right can be repaired, and the saga then continues.
    private async Task<T> RepeatAsync<T>(Func<Task<T>> request, CancellationToken stop)
    {
        var delay = new RetryDelay(context.Time);
        while (true)
        {
            try
            {
                return await request().ConfigureAwait(false);
            }
            catch (EtcdException exception) when (exception.Code != StatusCode.NotFound)
            {
                Log.WriteFailed(context.Logger, context.Keys.Name, exception.Message);
            }

            await delay.WaitAsync(stop).ConfigureAwait(false);
        }
    }
}
