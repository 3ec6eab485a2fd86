using System.Text;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Sampan.Registry;

namespace Sampan.Selection;

/// <summary>
/// A recent copy of the registry, for services that are first called while the cluster is unavailable. It is read at
/// intervals, because with a watch, each change of any instance would go to all instances.
/// </summary>
internal sealed class SavedRegistry
{
    // Of a larger registry, only the services that the application has called are saved.
    private const int RecordsMax = 1_000, RecordBytesMax = 4096;

    // The pause for each record keeps the load of the cluster proportional to the number of instances.
    private static readonly TimeSpan _interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _pausePerRecord = TimeSpan.FromMilliseconds(250);

    // Older addresses may belong to other services by now.
    private static readonly TimeSpan _ageMax = TimeSpan.FromDays(1);

    private readonly EtcdConnection _connection;
    private readonly RegistryKeys _keys;
    private readonly RegistryFile? _file;
    private readonly string[] _endpoints;

    // Only the loop changes these fields.
    private volatile RegistryCopy? _copy;
    private bool _isPartial;

    /// <summary>Reads the file. With an empty path, the copy is only in memory.</summary>
    public SavedRegistry(EtcdConnection connection, string path, ILogger logger)
    {
        (_connection, _keys) = (connection, new RegistryKeys(connection.Root));
        _endpoints = [.. connection.Addresses.Select(address => address.Authority)];
        _file = path.Length > 0 ? new RegistryFile(path, logger) : null;
        _copy = _file?.Read() is { } copy && copy.Endpoints.Intersect(_endpoints, StringComparer.Ordinal).Any()
            ? copy
            : null;
    }

    /// <summary>Returns the saved instances of a service; null if there are none. Any thread.</summary>
    public InstanceTable? Find(string service, TimeSpan now)
    {
        if (_copy is not { } copy || _connection.Time.GetUtcNow() - copy.ReadAt > _ageMax)
        {
            return null;
        }

        var (table, prefix) = (new InstanceTable(), _keys.ServicesOf(service));
        foreach (var (key, value) in copy.Records.Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal)))
        {
            table.Update(key[prefix.Length..], InstanceRecord.Parse(Encoding.UTF8.GetBytes(value)).Record, now);
        }

        return table.IsEmpty ? null : table;
    }

    /// <summary>Whether the copy has all services, and this name is not among them. Any thread.</summary>
    public bool Lacks(string service) => string.Equals(_copy?.CompletePrefix, _keys.Services, StringComparison.Ordinal)
        && Find(service, TimeSpan.Zero) is null;

    /// <summary>Keeps the copy current until it is canceled.</summary>
    public async Task RunAsync(Func<IEnumerable<string>> listCalled, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await SaveAsync(_isPartial ? [.. listCalled().Select(name => $"{name}/")] : [string.Empty], stop)
                    .ConfigureAwait(false);
            }
            catch (EtcdException failure)
            {
                // The last copy stays. A user may be allowed to read only the services that it calls.
                _isPartial |= failure.Code == StatusCode.PermissionDenied;
            }

            var pause = _interval + (_pausePerRecord * (_copy?.Records.Count ?? 0));
            await Task.Delay(pause, _connection.Time, stop).ConfigureAwait(false);
        }
    }

    private async Task SaveAsync(string[] prefixes, CancellationToken stop)
    {
        if (prefixes.Length == 0)
        {
            return;
        }

        var records = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var prefix in prefixes)
        {
            var found = await _connection.ReadNewestAsync(
                EtcdRange.Prefix(_keys.Services + prefix), createRevision: 0, RecordsMax, stop).ConfigureAwait(false);
            if (found.All.Count == RecordsMax && !_isPartial)
            {
                _isPartial = true;
                return;
            }

            var disabled = await _connection.ReadAsync(EtcdRange.Prefix(_keys.Disabled + prefix), stop)
                .ConfigureAwait(false);
            var overrides = InstanceOverrides.ReadAll(disabled.All.Values, _keys);
            foreach (var key in found.All.Values.Where(one => one.Value.Length <= RecordBytesMax))
            {
                if (key.Key[_keys.Services.Length..].Split('/', 2) is [var service, var name]
                    && InstanceRecord.Parse(key.Value.Span).Record is { } record)
                {
                    // Without its disabled instances, a service would look like a name for DNS.
                    var set = overrides.GetValueOrDefault(service) ?? new();
                    var weight = set.Disabled.Contains(name) ? 0 : set.WeightOf(name, record);
                    records[key.Key] = (record with { Weight = weight }).ToJson();
                }
            }
        }

        _copy = new RegistryCopy
        {
            Format = RegistryCopy.CurrentFormat,
            Endpoints = _endpoints,
            ReadAt = _connection.Time.GetUtcNow(),
            CompletePrefix = _isPartial ? null : _keys.Services,
            Records = records,
        };
        _file?.Write(_copy);
    }
}
