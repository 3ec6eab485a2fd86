using Sampan.Server.Gateways.Consul.Services;

namespace Sampan.Server.Gateways.Consul.Probes;

/// <summary>
/// Removes the services that have failed for the time that their checks name. Only the time counts in which this server
/// has seen the failure: while no server runs, services cannot report that they work. Not thread-safe.
/// </summary>
internal sealed class FailedServices(Catalog catalog, ServiceStore store, TimeProvider time)
{
    /// <summary>The time between two calls of <see cref="RemoveAsync"/>, as in Consul.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    // Since when checks have been critical, by their services and IDs.
    private Dictionary<(string Service, string Check), TimeSpan> _since = [];

    /// <summary>Removes the services whose time is over.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task RemoveAsync(CancellationToken cancellation)
    {
        var view = await catalog.ReadAsync(name: null, hasFailed: true, cancellation).ConfigureAwait(false);
        var (now, before) = (time.GetElapsedTime(0), _since);
        _since = [];
        foreach (var entry in view.Entries)
        {
            foreach (var check in entry.Checks.Where(check => check.Status is CheckStatus.Critical))
            {
                var key = (entry.Service.Id, check.Id);
                var since = before.GetValueOrDefault(key, now);
                if (now - since >= entry.Service.FindCheck(check.Id)?.DeregisterAfter)
                {
                    await store.DeregisterAsync(entry.Service.Id, view.Revision, cancellation).ConfigureAwait(false);
                    break;
                }

                _since[key] = since;
            }
        }
    }
}
