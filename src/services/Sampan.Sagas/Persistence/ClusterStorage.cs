using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Base;
using Sampan.Connections;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Persistence;

/// <summary>The key-value store of a cluster.</summary>
internal sealed class ClusterStorage(KeyValueStore store) : ISagaStorage
{
    /// <summary>Throws unless the caller may read or write keys; null if the members check that.</summary>
    public Action<KeyRange, bool>? CheckRights { get; init; }

    /// <inheritdoc/>
    public async Task<StoredKey?> ReadAsync(string key, CancellationToken stop)
    {
        var name = Encode(key);
        CheckRights?.Invoke(KeyRange.Of(name.Span), false);
        var found = await CallAsync(() => store.ReadKeyAsync(name, ReadConsistency.Linearizable, stop))
            .ConfigureAwait(false);
        return found is null ? null : new StoredKey(found.Value.Memory, found.Revision, found.ExpiresAt);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> ScanAsync(KeySpan keys, int count, bool isBack, CancellationToken stop)
    {
        var (from, to) = RequireReadable(keys);
        var scan = isBack
            ? store.ScanBackAsync(from, to, cancellation: stop).Take(count).Select(found => found.Key)
            : store.ScanKeysAsync(from, to, cancellation: stop).Take(count);
        return await CallAsync(() => scan.Select(key => Decode(key.Memory)).ToListAsync(stop)).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<long> CountAsync(KeySpan keys, CancellationToken stop)
    {
        var (from, to) = RequireReadable(keys);
        return await CallAsync(() => store.CountAsync(from, to, ReadConsistency.PageByPage, stop))
            .ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<ulong?> WriteAsync(IReadOnlyList<KeyOperation> operations, CancellationToken stop)
    {
        var writes = new KeyWrite[operations.Count];
        for (var i = 0; i < writes.Length; i++)
        {
            writes[i] = Convert(operations[i]);
        }

        var result = await CallAsync(() => store.WriteAsync(writes, stop)).ConfigureAwait(false);
        return result.Succeeded ? result.Revision : null;
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<IReadOnlyList<KeySpan>> WatchAsync(
        string prefix, [EnumeratorCancellation] CancellationToken stop)
    {
        using var watch = store.OpenWatch(KeyRange.Prefix(Encode(prefix).Memory), stop);
        while (true)
        {
            var stale = await CallAsync(watch.NextRangesAsync).ConfigureAwait(false);
            yield return stale.ConvertAll(range => new KeySpan(Decode(range.Start), Decode(range.End)));
        }
    }

    private static Bytes Encode(string key) => KeyNames.Encode(key).Memory;

    private static string Decode(ReadOnlyMemory<byte> key) => KeyNames.Decode(UnsafeByteOperations.UnsafeWrap(key));

    // Applications catch one kind of exception for all calls of sagas.
    private static async ValueTask<T> CallAsync<T>(Func<ValueTask<T>> request)
    {
        // The records of sagas belong to no transaction of the caller.
        CurrentTransaction.Enter(transaction: null);
        try
        {
            return await request().ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            var code = failure.Code switch
            {
                RaftErrorCode.AccessDenied => StatusCode.PermissionDenied,
                RaftErrorCode.NoSpace => StatusCode.ResourceExhausted,
                _ => StatusCode.Unavailable,
            };
            throw new EtcdException(failure.Message, code, failure);
        }
    }

    private (Bytes From, Bytes To) RequireReadable(KeySpan keys)
    {
        var from = Encode(keys.From);
        var to = Encode(keys.To);
        CheckRights?.Invoke(KeyRange.Between(from.Memory, to.Memory), false);
        return (from, to);
    }

    private KeyWrite Convert(KeyOperation operation)
    {
        var key = Encode(operation.Key);
        CheckRights?.Invoke(KeyRange.Of(key.Span), !operation.IsCheck);
        var write = operation switch
        {
            { IsCheck: true } => KeyWrite.Check(key),
            { Value: null } => KeyWrite.Delete(key),
            { Life: { } life } => KeyWrite.Put(key, operation.Value).ExpireAfter(life),
            _ => KeyWrite.Put(key, operation.Value),
        };
        return operation.Revision switch
        {
            null => write,
            0 => write.IfAbsent(),
            { } revision => write.IfRevision(revision),
        };
    }
}
