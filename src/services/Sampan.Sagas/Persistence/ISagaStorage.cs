namespace Sampan.Persistence;

/// <summary>
/// The requests that sagas make to the key-value store. They throw an <see cref="EtcdException"/> if the cluster does
/// not answer or refuses them. All reads are linearizable. Any thread.
/// </summary>
internal interface ISagaStorage
{
    /// <summary>Reads a key; null if it is absent.</summary>
    Task<StoredKey?> ReadAsync(string key, CancellationToken stop);

    /// <summary>Returns the names of the first keys of a range, or of its last keys in reverse order.</summary>
    Task<IReadOnlyList<string>> ScanAsync(KeySpan keys, int count, bool isBack, CancellationToken stop);

    /// <summary>Counts the keys of a range.</summary>
    Task<long> CountAsync(KeySpan keys, CancellationToken stop);

    /// <summary>Executes all operations, and returns their revision; null if a condition is not met.</summary>
    Task<ulong?> WriteAsync(IReadOnlyList<KeyOperation> operations, CancellationToken stop);

    /// <summary>Returns the keys of a prefix that may have changed, without values. The first result has all.</summary>
    IAsyncEnumerable<IReadOnlyList<KeySpan>> WatchAsync(string prefix, CancellationToken stop);
}
