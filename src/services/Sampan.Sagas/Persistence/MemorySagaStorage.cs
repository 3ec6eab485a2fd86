using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Sampan.Persistence;

/// <summary>Keys in memory, for tests without a cluster.</summary>
internal sealed class MemorySagaStorage(TimeProvider time) : ISagaStorage
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredKey> _values = new(StringComparer.Ordinal);
    private readonly List<Channel<string>> _watches = [];
    private ulong _revision;

    /// <inheritdoc/>
    public Task<StoredKey?> ReadAsync(string key, CancellationToken stop)
    {
        lock (_gate)
        {
            return Task.FromResult(Find(key));
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<string>> ScanAsync(KeySpan keys, int count, bool isBack, CancellationToken stop)
    {
        lock (_gate)
        {
            return Task.FromResult<IReadOnlyList<string>>([.. List(keys, isBack).Take(count)]);
        }
    }

    /// <inheritdoc/>
    public Task<long> CountAsync(KeySpan keys, CancellationToken stop)
    {
        lock (_gate)
        {
            return Task.FromResult(List(keys, isBack: false).LongCount());
        }
    }

    /// <inheritdoc/>
    public Task<ulong?> WriteAsync(IReadOnlyList<KeyOperation> operations, CancellationToken stop)
    {
        lock (_gate)
        {
            if (operations.Any(one => one.Revision is { } wanted && wanted != (Find(one.Key)?.Revision ?? 0)))
            {
                return Task.FromResult<ulong?>(null);
            }

            _revision++;
            foreach (var operation in operations.Where(one => !one.IsCheck))
            {
                Apply(operation);
            }

            return Task.FromResult<ulong?>(_revision);
        }
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<IReadOnlyList<KeySpan>> WatchAsync(
        string prefix, [EnumeratorCancellation] CancellationToken stop)
    {
        var changed = Channel.CreateUnbounded<string>();
        lock (_gate)
        {
            _watches.Add(changed);
        }

        try
        {
            yield return [KeySpan.Prefix(prefix)];
            while (await changed.Reader.WaitToReadAsync(stop).ConfigureAwait(false))
            {
                List<KeySpan> keys = [];
                while (changed.Reader.TryRead(out var key))
                {
                    keys.Add(KeySpan.Of(key));
                }

                yield return keys.FindAll(key => key.From.StartsWith(prefix, StringComparison.Ordinal));
            }
        }
        finally
        {
            lock (_gate)
            {
                _watches.Remove(changed);
            }
        }
    }

    private StoredKey? Find(string key) =>
        _values.TryGetValue(key, out var found) && !(found.ExpiresAt <= time.GetUtcNow()) ? found : null;

    private IEnumerable<string> List(KeySpan keys, bool isBack)
    {
        if (string.CompareOrdinal(keys.From, keys.To) >= 0)
        {
            return [];
        }

        var view = _names.GetViewBetween(keys.From, keys.To);
        return (isBack ? view.Reverse() : view)
            .Where(key => !string.Equals(key, keys.To, StringComparison.Ordinal) && Find(key) is not null);
    }

    private void Apply(KeyOperation operation)
    {
        if (operation.Value is { } value)
        {
            _names.Add(operation.Key);
            _values[operation.Key] = new StoredKey(value, _revision, time.GetUtcNow() + operation.Life);
        }
        else
        {
            _names.Remove(operation.Key);
            _values.Remove(operation.Key);
        }

        _watches.ForEach(watch => watch.Writer.TryWrite(operation.Key));
    }
}
