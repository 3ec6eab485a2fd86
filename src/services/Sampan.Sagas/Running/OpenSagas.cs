using Sampan.Records;

namespace Sampan.Running;

/// <summary>Reads the open sagas, and reports those that no running version of the program knows. Any thread.</summary>
internal sealed class OpenSagas(SagaContext context, SagaStore store)
{
    /// <summary>Returns the open sagas. Skips other values, because any client can write the keys.</summary>
    /// <param name="restored">The key that announces a restore; null if there was none.</param>
    /// <param name="stop">The end of the session.</param>
    public async Task<IReadOnlyList<OpenSaga>> ReadAsync(EtcdKeyValue? restored, CancellationToken stop)
    {
        var prefix = context.Keys.Open;
        var found = await context.Cluster.ReadAsync(EtcdRange.Prefix(prefix), stop).ConfigureAwait(false);
        var sagas = new List<OpenSaga>(found.All.Count);
        foreach (var key in found.All.Values.OrderBy(key => key.Key, StringComparer.Ordinal))
        {
            var id = key.Key[prefix.Length..];
            if (!SagaKeys.IsId(id))
            {
                RecordReader.Skip(key, SagaKeys.IdRule);
            }
            else if (SagaJson.ParseOpen(key) is { } record)
            {
                // An instance can start a saga after a restore that it has not noticed yet.
                record = key.CreateRevision > restored?.ModRevision ? record with { Restored = restored.Text } : record;
                sagas.Add(new OpenSaga(id, record, key.ModRevision));
            }
        }

        return sagas;
    }

    /// <summary>Returns why this version of the program cannot execute a saga; null if it can.</summary>
    public string? FindObstacle(SagaRecord record) => record.Format > SagaJson.Format
        ? $"its record has the format {record.Format}, which a later release of Sampan writes"
        : context.Calls.FindObstacle(record);

    /// <summary>Raises an alarm for a saga that no instance has taken over, unless one has just done so.</summary>
    public Task ReportUnknownAsync(OpenSaga saga, string obstacle, CancellationToken stop)
    {
        var keys = context.Keys;
        Log.Unknown(context.Logger, keys.Name, PlainText.Name(saga.Id), PlainText.Line(obstacle));
        return store.RaiseAsync(
            saga, new SagaAlarm(SagaAlarms.UnknownOf(keys), SagaAlarms.UnknownText(keys, saga, obstacle)), stop);
    }
}
