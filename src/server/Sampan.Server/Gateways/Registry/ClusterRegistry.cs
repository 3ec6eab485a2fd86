using Sampan.Registry;

namespace Sampan.Server.Gateways.Registry;

/// <summary>The registry of a cluster with the etcd v3 API.</summary>
internal sealed class ClusterRegistry : IRegistrySource
{
    private readonly KeyRangeCache[] _ranges;
    private CancellationTokenSource _stop = new();
    private Task<EtcdUpdate>[] _reading = [];

    /// <summary>Creates it. The first call of <see cref="ReadNextAsync"/> reads the keys.</summary>
    public ClusterRegistry(EtcdConnection connection)
    {
        var keys = new RegistryKeys(connection.Root);
        _ranges =
        [
            new KeyRangeCache(connection, EtcdRange.Prefix(keys.Services)),
            new KeyRangeCache(connection, EtcdRange.Prefix(keys.Disabled)),
        ];
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<RegistryChange>> ReadNextAsync(CancellationToken cancellation)
    {
        if (_reading.Length == 0)
        {
            _reading = [.. _ranges.Select(range => range.ReadNextAsync(_stop.Token))];
            await Task.WhenAll(_reading).WaitAsync(cancellation).ConfigureAwait(false);
        }
        else
        {
            await Task.WhenAny(_reading).WaitAsync(cancellation).ConfigureAwait(false);
        }

        var changes = new List<RegistryChange>();
        for (var i = 0; i < _ranges.Length; i++)
        {
            if (_reading[i].IsCompleted)
            {
                var update = await _reading[i].ConfigureAwait(false);
                changes.AddRange(update.Changes.Select(change => new RegistryChange(change.Key, change.Now?.Value)));
                _reading[i] = _ranges[i].ReadNextAsync(_stop.Token);
            }
        }

        return changes;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        Task ended = Task.WhenAll(_reading);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var range in _ranges)
        {
            await range.DisposeAsync().ConfigureAwait(false);
        }

        _stop.Dispose();
        (_stop, _reading) = (new CancellationTokenSource(), []);
    }
}
