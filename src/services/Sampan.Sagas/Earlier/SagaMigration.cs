using Sampan.Persistence;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Earlier;

/// <summary>Moves the sagas with one name from the etcd keys to the key-value store.</summary>
/// <remarks>
/// No ID runs in both places, also if several instances do this at once, or if it is interrupted:
/// <list type="number">
/// <item>The key <c>moved</c> is written only while no instance of version 0.4 has a key.</item>
/// <item>From then on, the members refuse such keys, without which that version writes no saga.</item>
/// <item>A copy never replaces a record, and no instance runs a saga before all are copied.</item>
/// <item>The write that says so also deletes the etcd keys.</item>
/// </list>
/// </remarks>
internal sealed class SagaMigration(EtcdConnection connection, SagaStore store)
{
    private readonly EarlierKeys _keys = new(store.Keys);

    // The last key of each prefix that was copied, from which a retry continues.
    private readonly Dictionary<string, string> _copied = new(StringComparer.Ordinal);

    /// <summary>Moves the sagas, unless that is done. Returns why it must wait; null when it is done.</summary>
    public async Task<string?> TryRunAsync(CancellationToken stop)
    {
        var moved = await FindAsync(_keys.Moved, stop).ConfigureAwait(false);
        if (moved?.Text is EarlierKeys.Done)
        {
            return null;
        }

        if (moved is null)
        {
            var begin = new EtcdTransaction().Put(_keys.Moved, EarlierKeys.Copying, revision: 0)
                .RequireNone(EtcdRange.Prefix(_keys.Instances));
            await connection.CommitAsync(begin, stop).ConfigureAwait(false);
            if (await FindAsync(_keys.Moved, stop).ConfigureAwait(false) is null)
            {
                return "an instance with Sampan 0.4 still runs these sagas. They move when the last one has stopped.";
            }
        }

        var complete = await new EarlierRecords(connection, store.Keys).PrepareOpenAsync(string.Empty, stop)
            .ConfigureAwait(false);
        var restored = await FindAsync(ConnectedCluster.RestoredKeyOf(connection.Root), stop).ConfigureAwait(false);

        // Another instance deletes the signals only together with the sagas, so no saga is read without them.
        await CopyAsync(_keys.Open, key => Convert(key, complete(key).Record, restored), stop).ConfigureAwait(false);
        await CopyAsync(_keys.Ended, EarlierRecords.ParseEnded, stop).ConfigureAwait(false);
        var end = new EtcdTransaction().Put(_keys.Moved, EarlierKeys.Done);
        foreach (var prefix in (string[])[_keys.Open, _keys.Ended, _keys.Requests, _keys.Signals, _keys.Decisions])
        {
            end.Delete(EtcdRange.Prefix(prefix));
        }

        await connection.CommitAsync(end, stop).ConfigureAwait(false);
        return null;
    }

    // Version 0.4 can start a saga after a restore that it has not noticed yet.
    private static SagaRecord? Convert(EtcdKeyValue key, SagaRecord? open, EtcdKeyValue? restored) => open is null
        ? null
        : open with
        {
            Format = Math.Max(open.Format, SagaJson.Format),
            Owner = string.Empty,
            Restored = key.CreateRevision > restored?.ModRevision ? restored.Text : open.Restored,
        };

    private async Task CopyAsync(string prefix, Func<EtcdKeyValue, SagaRecord?> parse, CancellationToken stop)
    {
        while (await connection
            .ReadPageAsync(prefix, _copied.GetValueOrDefault(prefix), EarlierRecords.PageKeysMax, stop)
            .ConfigureAwait(false) is [.., var last] page)
        {
            await Task.WhenAll(page.Select(key => CopyAsync(key, key.Key[prefix.Length..], parse(key), stop)))
                .ConfigureAwait(false);
            _copied[prefix] = last.Key;
        }
    }

    private Task CopyAsync(EtcdKeyValue key, string id, SagaRecord? record, CancellationToken stop)
    {
        if (!SagaKeys.IsId(id))
        {
            RecordReader.Skip(key, SagaKeys.IdRule);
            return Task.CompletedTask;
        }

        if (record is null)
        {
            // A wrong value keeps its ID in use, and an operator can still read it.
            var put = KeyOperation.Put(store.Keys.RecordOf(id), key.Value.ToArray()) with { Revision = 0 };
            return store.Storage.WriteAsync([put], stop);
        }

        // A process that was frozen here must not bring back a saga that has finished and expired since.
        KeyOperation? isMoving = record.HasEnded ? null : KeyOperation.Check(store.Keys.Swept, revision: 0);
        return store.TryWriteAsync(FoundSaga.Absent(id), record, isMoving, stop);
    }

    private async Task<EtcdKeyValue?> FindAsync(string key, CancellationToken stop) =>
        (await connection.ReadAsync(EtcdRange.Key(key), stop).ConfigureAwait(false)).Find(key);
}
