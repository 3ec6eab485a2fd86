using System.Collections.Concurrent;
using Sampan.Earlier;
using Sampan.Persistence;

namespace Sampan.Running;

/// <summary>The etcd keys of the application's cluster.</summary>
internal sealed class ConnectedCluster(EtcdConnection connection) : ISagaCluster
{
    // An application whose signals often come too late must not fill the cluster with the items of its alarm.
    private static readonly TimeSpan _alarmTime = TimeSpan.FromDays(30);

    private readonly ConcurrentDictionary<SagaStore, SagaMigration> _migrations = new();

    /// <summary>Returns the key that changes when the cluster is restored from a backup.</summary>
    public static string RestoredKeyOf(string root) => $"{root}/restored";

    /// <inheritdoc/>
    public Task<string?> TryMigrateAsync(SagaStore store, CancellationToken stop) =>
        _migrations.GetOrAdd(store, key => new SagaMigration(connection, key)).TryRunAsync(stop);

    /// <inheritdoc/>
    public async Task<string?> ReadRestoredAsync(CancellationToken stop)
    {
        var key = RestoredKeyOf(connection.Root);
        return (await connection.ReadAsync(EtcdRange.Key(key), stop).ConfigureAwait(false)).Find(key)?.Text;
    }

    /// <inheritdoc/>
    public async Task RaiseAsync(string alarm, string item, string text, CancellationToken stop)
    {
        var key = new AlarmKeys(connection.Root).ItemsOf(alarm) + item;
        var lease = await connection.GrantLeaseAsync(_alarmTime, stop).ConfigureAwait(false);
        await new ClusterAlarms(connection).ChangeAsync(key, text, stop, lease).ConfigureAwait(false);
    }
}
