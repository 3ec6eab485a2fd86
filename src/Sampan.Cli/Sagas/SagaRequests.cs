using System.Text.Json;
using Sampan.Records;

namespace Sampan.Cli.Sagas;

/// <summary>Hands what an operator requests to the instance that executes the saga.</summary>
internal sealed class SagaRequests(ClusterAccess cluster)
{
    /// <summary>
    /// Writes a request. Returns its revision; null if the saga has changed since it was read, and nothing was written.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<long?> WriteAsync(StoredSaga saga, SagaRequest request, CancellationToken cancellation)
    {
        var keys = new SagaKeys(cluster.Connection.Root, saga.Name);
        var key = $"{keys.Requests}{saga.Id}";
        var value = JsonSerializer.Serialize(request, SagaJson.Readable.SagaRequest);
        var written = await cluster.Connection.WriteAsync(
            new EtcdTransaction()
                .Put(key, value, saga.RequestRevision)
                .Require($"{keys.Open}{saga.Id}", saga.Revision),
            cancellation);
        return written.IsApplied ? written.Found.Find(key)?.ModRevision ?? written.Revision : null;
    }

    /// <summary>
    /// Waits until the owner has done what was requested. Returns false if the time is over or the user ends the wait.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<bool> UntilDoneAsync(
        StoredSaga saga, long revision, TimeSpan limit, CancellationToken cancellation)
    {
        var key = $"{new SagaKeys(cluster.Connection.Root, saga.Name).Requests}{saga.Id}";
        using var late = new CancellationTokenSource(limit, cluster.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        await using var cache = new KeyRangeCache(cluster.Connection, EtcdRange.Key(key));
        try
        {
            while ((await cache.ReadNextAsync(either.Token)).Keys.Find(key)?.ModRevision
                == revision)
            {
                // The owner has not followed the request yet.
            }

            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
