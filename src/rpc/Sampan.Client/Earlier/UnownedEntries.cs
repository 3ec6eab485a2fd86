using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Earlier;

/// <summary>
/// The cache entries that version 0.4 stores for all services directly below <c>cache/</c>. Such an entry stays under
/// its key until it expires or is removed, so instances of both versions see its changes. Any thread.
/// </summary>
internal sealed class UnownedEntries(KeyValueStore store)
{
    // A role can be limited to the service's own prefix.
    private volatile bool _isDenied;

    /// <summary>
    /// Returns the entries that a default cache must also find; null if there are none. They do not name their
    /// environment, so only the default one uses them.
    /// </summary>
    public static UnownedEntries? Of(NameScope scope, KeyValueStore store) =>
        scope.IsDefaultEnvironment ? new(store) : null;

    /// <summary>Returns the entry of a key; null if there is none.</summary>
    public async Task<KeyValue?> FindAsync(string key, CancellationToken token)
    {
        // These keys belong to the default caches.
        if (_isDenied || key.StartsWith('@'))
        {
            return null;
        }

        try
        {
            var found = await store.GetAsync(KeyValueCache.KeyOf(NameScope.Caches, key), cancellation: token)
                .ConfigureAwait(false);
            return found is { } entry && KeyValueCache.IsEntry(entry.Value) ? found : null;
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.AccessDenied)
        {
            _isDenied = true;
            return null;
        }
    }
}
