using Sampan.Persistence;

namespace Sampan.Running;

/// <summary>What sagas need of the etcd keys. The methods throw an <see cref="EtcdException"/>. Any thread.</summary>
internal interface ISagaCluster
{
    /// <summary>
    /// Moves the sagas of version 0.4 into a store. Returns why that must wait; null when it is done.
    /// </summary>
    Task<string?> TryMigrateAsync(SagaStore store, CancellationToken stop);

    /// <summary>Returns the mark of the last restore; null if there was none.</summary>
    Task<string?> ReadRestoredAsync(CancellationToken stop);

    /// <summary>Adds an item to an alarm that belongs to no record.</summary>
    Task RaiseAsync(string alarm, string item, string text, CancellationToken stop);
}
