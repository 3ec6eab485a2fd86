using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.Registry;

namespace Sampan.Server.Gateways.Registry;

/// <summary>
/// Notes the services whose last instance has disappeared without an orderly stop, before which its state is
/// <c>draining</c>. Any thread.
/// </summary>
internal sealed class LostServices : IAsyncDisposable
{
    private readonly IRegistrySource _source;
    private readonly RegistryKeys _keys;
    private readonly TimeProvider _time;
    private readonly BackgroundLoops _loops;

    // Guards the fields below.
    private readonly Lock _gate = new();

    // The instances of each service, and whether they are draining. Invariant: no service has none.
    private readonly Dictionary<string, Dictionary<string, bool>> _running = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LostService> _lost = new(StringComparer.Ordinal);

    /// <summary>Creates it for a registry, whose source it disposes at its end.</summary>
    public LostServices(IRegistrySource source, string root, TimeProvider time, ILogger logger)
    {
        (_source, _keys, _time) = (source, new RegistryKeys(root), time);
        _loops = new BackgroundLoops(time, logger);
    }

    /// <summary>Begins to follow the registry. Called once.</summary>
    public void Start() => _ = _loops.Start("services that are lost", FollowAsync);

    /// <summary>Returns the services that were lost at least so long ago, and have no instance again.</summary>
    public IReadOnlyList<LostService> FindOlderThan(TimeSpan age)
    {
        lock (_gate)
        {
            return [.. _lost.Values.Where(service => _time.GetElapsedTime(service.Timestamp) >= age)];
        }
    }

    /// <summary>Whether a service has an instance.</summary>
    public bool IsRunning(string service)
    {
        lock (_gate)
        {
            return _running.ContainsKey(service);
        }
    }

    /// <summary>Forgets that a service was lost, because people know it.</summary>
    public void Forget(string service)
    {
        lock (_gate)
        {
            _lost.Remove(service);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync().ConfigureAwait(false);
        await _source.DisposeAsync().ConfigureAwait(false);
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        // After a failure, the source returns all keys again.
        await _source.DisposeAsync().ConfigureAwait(false);
        lock (_gate)
        {
            _running.Clear();
        }

        while (true)
        {
            var changes = await _source.ReadNextAsync(stop).ConfigureAwait(false);
            lock (_gate)
            {
                foreach (var change in changes)
                {
                    Apply(change);
                }
            }
        }
    }

    private void Apply(RegistryChange change)
    {
        var path = change.Key.StartsWith(_keys.Services, StringComparison.Ordinal)
            ? change.Key[_keys.Services.Length..]
            : string.Empty;
        var slash = path.IndexOf('/', StringComparison.Ordinal);
        if (slash <= 0 || !RegistryKeys.IsName(path[..slash]) || !KeyNames.IsText(path))
        {
            return;
        }

        var (service, instance) = (path[..slash], path[(slash + 1)..]);
        if (change.Value is { } value && InstanceRecord.Parse(value.Span).Record is { } record)
        {
            _lost.Remove(service);
            _running.TryAdd(service, new Dictionary<string, bool>(StringComparer.Ordinal));
            _running[service][instance] = record.State == InstanceState.Draining;
        }
        else if (_running.TryGetValue(service, out var instances)
            && instances.Remove(instance, out var isDraining)
            && instances.Count == 0)
        {
            _running.Remove(service);
            if (!isDraining)
            {
                _lost[service] = new LostService(service, instance, _time.GetTimestamp());
            }
        }
    }
}
