using Sampan.Grpc.Protos.Health;

namespace Sampan.Grpc;

/// <summary>
/// The status that the health service reports. A service has the status of the whole server, unless its own status was
/// set. Thread-safe. Watchers always get the last status, but not every change.
/// </summary>
internal sealed class GrpcHealth
{
    // Guards all fields; nothing else is locked inside it.
    private readonly Lock _lock = new();
    private readonly Dictionary<string, bool> _set = new(StringComparer.Ordinal) { [string.Empty] = true };
    private readonly HashSet<string> _served = new(StringComparer.Ordinal);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Sets the health of a service.</summary>
    /// <param name="service">The full name of a service; empty for the whole server, which is serving at first.</param>
    /// <param name="isServing">Whether clients should send it calls.</param>
    public void Set(string service, bool isServing)
    {
        TaskCompletionSource changed;

        lock (_lock)
        {
            _set[service] = isServing;
            changed = _changed;
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        changed.SetResult();
    }

    internal void Serve(IEnumerable<string> services)
    {
        lock (_lock)
        {
            _served.UnionWith(services);
        }
    }

    internal (HealthCheckResponse.Types.ServingStatus Status, Task Changed) Observe(string service)
    {
        lock (_lock)
        {
            return (StatusOf(service), _changed.Task);
        }
    }

    private HealthCheckResponse.Types.ServingStatus StatusOf(string service)
    {
        if (!_set.TryGetValue(service, out var isServing))
        {
            if (!_served.Contains(service))
            {
                return HealthCheckResponse.Types.ServingStatus.ServiceUnknown;
            }

            isServing = _set[string.Empty];
        }

        return isServing
            ? HealthCheckResponse.Types.ServingStatus.Serving
            : HealthCheckResponse.Types.ServingStatus.NotServing;
    }
}
