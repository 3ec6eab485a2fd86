extern alias client;

using System.Runtime.CompilerServices;
using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Persistence;
using EtcdException = client::Sampan.EtcdException;

namespace Sampan.Lives.Tests.Sagas;

/// <summary>
/// The connection of an application to one store at a time. A request can take effect long after its caller has given
/// up.
/// </summary>
internal sealed class ClusterLink(World world, KeyValueCluster cluster, AppProcess process) : ISagaStorage
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    private SampanStore? _store;
    private int _writes;

    /// <summary>Whether some requests are delayed for seconds, and some answers are lost.</summary>
    public bool IsFlaky { get; set; }

    public Task<StoredKey?> ReadAsync(string key, CancellationToken stop) =>
        CallAsync(storage => storage.ReadAsync(key, default), stop);

    public Task<IReadOnlyList<string>> ScanAsync(KeySpan keys, int count, bool isBack, CancellationToken stop) =>
        CallAsync(storage => storage.ScanAsync(keys, count, isBack, default), stop);

    public Task<long> CountAsync(KeySpan keys, CancellationToken stop) =>
        CallAsync(storage => storage.CountAsync(keys, default), stop);

    public async Task<ulong?> WriteAsync(IReadOnlyList<KeyOperation> operations, CancellationToken stop)
    {
        // An instance learns the time of the cluster from its first write, which can wait for an election.
        var isSlow = _writes++ == 0 && world.Random.Chance(1, 3);
        await process.PassAsync(isSlow ? world.UpTo(4) : TimeSpan.Zero);
        return await CallAsync(storage => storage.WriteAsync(operations, default), stop);
    }

    public async IAsyncEnumerable<IReadOnlyList<KeySpan>> WatchAsync(
        string prefix, [EnumeratorCancellation] CancellationToken stop)
    {
        var store = Connect();
        using var closed = new CancellationTokenSource();

        // A killed store never completes its call, so the enumerator cannot be disposed.
        var watch = new ClusterStorage(store.KeyValues()).WatchAsync(prefix, closed.Token).GetAsyncEnumerator(default);
        try
        {
            while (true)
            {
                var next = watch.MoveNextAsync().AsTask();
                while (!next.IsCompleted)
                {
                    await Task.WhenAny(next, process.PassAsync(TimeSpan.FromSeconds(1))).WaitAsync(stop);
                    if (!cluster.Running.Contains(store) || (IsFlaky && world.Random.Chance(1, 20)))
                    {
                        throw new EtcdException("The connection has closed.");
                    }
                }

                await process.PassAsync(world.UpTo(0.002));
                Assert.True(await next);
                yield return watch.Current;
            }
        }
        finally
        {
            await closed.CancelAsync();
        }
    }

    private SampanStore Connect() =>
        _store = _store is not null && cluster.Running.Contains(_store) ? _store : world.Choose(cluster.Running);

    private async Task<T> CallAsync<T>(Func<ClusterStorage, Task<T>> request, CancellationToken stop)
    {
        await process.PassAsync(world.UpTo(0.002));
        stop.ThrowIfCancellationRequested();
        try
        {
            return await ExchangeAsync(request).WaitAsync(_timeout, process, stop);
        }
        catch (TimeoutException late)
        {
            _store = null;
            throw new EtcdException("The cluster did not answer.", late);
        }
    }

    private async Task<T> ExchangeAsync<T>(Func<ClusterStorage, Task<T>> request)
    {
        if (IsFlaky && world.Random.Chance(1, 15))
        {
            await world.PassAsync(world.UpTo(12));
        }

        var answer = request(new ClusterStorage(Connect().KeyValues()));
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await process.PassAsync(world.UpTo(0.002));
        return IsFlaky && world.Random.Chance(1, 8) ? throw new EtcdException("The answer was lost.") : await answer;
    }
}
