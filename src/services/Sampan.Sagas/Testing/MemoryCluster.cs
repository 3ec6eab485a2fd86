using System.Collections.Concurrent;
using Sampan.Persistence;
using Sampan.Running;

namespace Sampan.Testing;

/// <summary>The etcd keys of a test without a cluster.</summary>
internal sealed class MemoryCluster : ISagaCluster
{
    /// <summary>The mark of the last restore.</summary>
    public string? Restored { get; set; }

    /// <summary>The texts of the alarms that belong to no record.</summary>
    public ConcurrentDictionary<(string Alarm, string Item), string> Alarms { get; } = new();

    /// <inheritdoc/>
    public Task<string?> TryMigrateAsync(SagaStore store, CancellationToken stop) => Task.FromResult<string?>(null);

    /// <inheritdoc/>
    public Task<string?> ReadRestoredAsync(CancellationToken stop) => Task.FromResult(Restored);

    /// <inheritdoc/>
    public Task RaiseAsync(string alarm, string item, string text, CancellationToken stop)
    {
        Alarms[(alarm, item)] = text;
        return Task.CompletedTask;
    }
}
