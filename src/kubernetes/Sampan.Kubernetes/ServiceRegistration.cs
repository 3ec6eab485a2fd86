using Sampan.Connections;
using Sampan.Registry;

namespace Sampan.Kubernetes;

/// <summary>
/// Registers a running command as an instance of a service. If the last instance crashes, the cluster raises the alarm
/// <c>services.NAME</c>.
/// </summary>
internal sealed class ServiceRegistration : IAsyncDisposable
{
    private static readonly TimeSpan _stopTimeout = TimeSpan.FromSeconds(5);

    private readonly EtcdConnection _connection;
    private readonly EtcdSharedSession _sessions;
    private readonly RecordWriter _writer;
    private readonly BackgroundLoops _loops;
    private readonly string _service;
    private readonly InstanceRecord _record;
    private readonly CancellationToken _stop;
    private EtcdSession? _registered;

    private ServiceRegistration(EtcdConnection connection, string service, CancellationToken stop)
    {
        (_connection, _service, _stop) = (connection, service, stop);
        _sessions = new EtcdSharedSession(connection);
        _writer = new RecordWriter(connection, _sessions, service);
        _loops = new BackgroundLoops(connection.Time, connection.Logger, stop);

        // A record needs an address, but clients do not call these commands. Port 0 says so.
        var host = Uri.CheckHostName(Environment.MachineName) == UriHostNameType.Dns ? Environment.MachineName : "host";
        var address = new Uri($"process://pid-{Environment.ProcessId}.{host}:0");
        _record = new InstanceRecord { Uris = { [address.Scheme] = address } };
    }

    /// <summary>Registers in the background, and again after each outage of the cluster.</summary>
    /// <param name="connection">The cluster.</param>
    /// <param name="service">A name that <see cref="RegistryKeys.IsName"/> accepts.</param>
    /// <param name="stop">
    /// The request for a graceful shutdown. Disposing the registration without this request counts as a crash.
    /// </param>
    public static ServiceRegistration Start(EtcdConnection connection, string service, CancellationToken stop)
    {
        var registration = new ServiceRegistration(connection, service, stop);
        _ = registration._loops.Start("registration", registration.KeepRegisteredAsync);
        return registration;
    }

    /// <summary>Removes the instance from the registry.</summary>
    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync().ConfigureAwait(false);
        if (_stop.IsCancellationRequested && _registered is { IsLost: false })
        {
            // If this write fails, the only consequence is an unnecessary alarm.
            using var limit = new CancellationTokenSource(_stopTimeout, _connection.Time);
            Task written = _writer.WriteAsync(_record with { State = InstanceState.Draining }, limit.Token);
            await written.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await _sessions.DisposeAsync().ConfigureAwait(false);
    }

    private async Task KeepRegisteredAsync(CancellationToken stop)
    {
        var delay = new RetryDelay(_connection.Time);
        var hasWarned = false;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                // Set before the write too, because a canceled write can take effect.
                _registered = await _sessions.GetAsync(stop).ConfigureAwait(false);
                _registered = await _writer.WriteAsync(_record, stop).ConfigureAwait(false);
                Log.Registered(_connection.Logger, _service);
                hasWarned = false;
                using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, _registered.Lost);
                await Task.Delay(Timeout.InfiniteTimeSpan, _connection.Time, either.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (EtcdException exception)
            {
                if (!hasWarned)
                {
                    Log.NotRegistered(_connection.Logger, _service, exception.Message);
                }

                hasWarned = true;
                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }
}
