using System.Text;
using Sampan.Base;
using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;
using Sampan.Sending;
using Sampan.Server.Gateways.Registry;

namespace Sampan.Server.Alarms;

/// <summary>
/// Raises an alarm when the last instance of a service has disappeared without an orderly stop, and ends it when there
/// is one again. Each store follows the registry, so the next leader knows what the former one has seen.
/// </summary>
internal sealed class ServiceChecks : IRevisionObserver, IAlarmChecks
{
    private const string Names = "services.", Item = "instances";

    private static readonly TimeSpan _absence = TimeSpan.FromMinutes(1);

    private readonly AlarmKeys _keys;
    private readonly string _prefix;
    private readonly KeyRange _alarms;
    private readonly LostServices _services;

    /// <summary>Creates the checks.</summary>
    public ServiceChecks(AlarmKeys keys, LostServices services)
    {
        (_keys, _services, _prefix) = (keys, services, $"{keys.Items}{Names}");
        _alarms = KeyRange.Prefix(Encoding.UTF8.GetBytes(_prefix));
    }

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
    }

    /// <summary>
    /// Notes that an alarm was raised. A person can end it if the service is no longer needed, and no leader raises it
    /// again.
    /// </summary>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        foreach (var change in changes.Span)
        {
            if (_alarms.Contains(change.Version.Key.Span)
                && ServiceOf(Encoding.UTF8.GetString(change.Version.Key.Span)) is { } service)
            {
                _services.Forget(service);
            }
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        var ended = stored.Where(key => ServiceOf(key) is { } service && _services.IsRunning(service))
            .Select(key => KeyValuePair.Create(key, string.Empty));
        var begun = _services.FindOlderThan(_absence).Select(service => KeyValuePair.Create(
            $"{_prefix}{service.Name}/{Item}",
            $"{service.Name} has no instance: the last one, {service.Instance}, has disappeared without an orderly "
            + "stop. Start one, or if the service is no longer needed, run "
            + $"`sampan alarms end {Names}{service.Name}{_keys.RootOption}`."));
        return Task.FromResult<IReadOnlyList<KeyValuePair<string, string>>>([.. ended, .. begun]);
    }

    // Returns the service that an alarm of these checks is about, or null.
    private string? ServiceOf(string key) =>
        key.StartsWith(_prefix, StringComparison.Ordinal) && key.EndsWith($"/{Item}", StringComparison.Ordinal)
            && key.Length > _prefix.Length + Item.Length + 1
            ? key[_prefix.Length..^(Item.Length + 1)]
            : null;
}
