using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Connections;

namespace Sampan.Selection;

/// <summary>The services that this program calls. Each is followed from its first call on.</summary>
internal sealed class ServiceRegistry : IHealthCheck, IHostedService, IAsyncDisposable
{
    /// <summary>The largest number of services, because each one needs two watches of the cluster.</summary>
    public const int ServicesMax = 1_000;

    private readonly EtcdConnection _connection;
    private readonly SampanDiscoveryOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly BackgroundLoops _loops;
    private readonly SavedRegistry? _saved;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ServiceFollower> _services = new(StringComparer.Ordinal);
    private bool _isDisposed;

    public ServiceRegistry(
        EtcdConnection connection, SampanDiscoveryOptions options, TimeProvider time, ILogger logger)
    {
        (_connection, _options, _time, _logger) = (connection, options, time, logger);
        _loops = new BackgroundLoops(time, logger);
        _saved = options.LastGoodFile is { } path ? new SavedRegistry(connection, path, logger) : null;
        RegistryMetrics.Add(connection.Meter, ReadServices);
    }

    /// <summary>Begins to save the registry, if the options ask for that.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (_saved is not null)
        {
            _ = _loops.Start("save the registry", stop => _saved.RunAsync(
                () => ReadServices().Select(pair => pair.Value.Service).Distinct(StringComparer.Ordinal), stop));
        }

        return Task.CompletedTask;
    }

    /// <summary>Does nothing, because other services still make calls while they stop.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns the newest instances of a service that get requests.</summary>
    /// <exception cref="EtcdException">The cluster has not answered yet.</exception>
    /// <exception cref="InvalidOperationException">The program already calls too many services.</exception>
    public Task<InstanceList> GetAsync(string service, CancellationToken cancellation) =>
        GetAsync(service, endpoint: null, cancellation);

    /// <summary>The same for requests that name a zone or a port. Each counts as a service of its own.</summary>
    public Task<InstanceList> GetAsync(string service, string? endpoint, CancellationToken cancellation)
    {
        var name = endpoint is null ? service : $"_{endpoint}.{service}";
        lock (_gate)
        {
            if (!_services.TryGetValue(name, out var follower))
            {
                ObjectDisposedException.ThrowIf(_isDisposed, this);
                if (_services.Count == ServicesMax)
                {
                    throw new InvalidOperationException(
                        $"{name} cannot be called: the application already calls {ServicesMax} services.");
                }

                follower = new ServiceFollower(_connection, service, _options, _time, _logger)
                {
                    EndpointName = endpoint,
                    Saved = _saved,
                };
                _services.Add(name, follower);
                _ = _loops.Start($"instances of {name}", follower.FollowAsync);
            }

            return follower.GetAsync(cancellation);
        }
    }

    /// <summary>Returns an owner for the loops of a caller, which end with the token.</summary>
    public BackgroundLoops CreateLoops(CancellationToken ending) => new(_time, _logger, ending);

    /// <summary>Reports <see cref="HealthStatus.Degraded"/> if the instances of a service are not followed.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
            _loops.Failure is { } failure ? HealthCheckResult.Degraded(failure) : HealthCheckResult.Healthy());

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        return _loops.DisposeAsync();
    }

    private IReadOnlyList<KeyValuePair<string, ServiceFollower>> ReadServices()
    {
        lock (_gate)
        {
            return [.. _services];
        }
    }
}
