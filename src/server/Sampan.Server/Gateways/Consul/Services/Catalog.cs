using Sampan.Registry;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>
/// Reads the instances of the registry: those that clients of Consul have registered, and those of .NET programs. Any
/// thread.
/// </summary>
internal sealed class Catalog(EtcdConnection connection, ServiceStore store)
{
    private readonly ConsulKeys _keys = new(connection.Root);
    private readonly RegistryKeys _registry = new(connection.Root);

    /// <summary>The prefixes of the keys on which the catalog depends.</summary>
    public static IReadOnlyList<string> PrefixesOf(string root) =>
        [new ConsulKeys(root).Services, new RegistryKeys(root).Services, new RegistryKeys(root).Disabled];

    /// <summary>Returns the instances of a service, or those of all services.</summary>
    /// <param name="name">The service; null: all.</param>
    /// <param name="hasFailed">
    /// Whether to return also the instances whose TTL has ended. They have no record in the registry any more.
    /// </param>
    /// <param name="cancellation">Ends the request.</param>
    public async Task<ConsulCatalogView> ReadAsync(string? name, bool hasFailed, CancellationToken cancellation)
    {
        var service = name is null ? null : ConsulService.RegistryNameOf(name);
        var ranges = new List<EtcdRange>
        {
            EtcdRange.Prefix(service is null ? _registry.Services : _registry.ServicesOf(service)),
            EtcdRange.Prefix(service is null ? _registry.Disabled : _registry.DisabledOf(service)),
        };
        var records = await connection.ReadAsync(ranges[0], cancellation).ConfigureAwait(false);
        var disabled = await connection.ReadAsync(ranges[1], cancellation).ConfigureAwait(false);
        var overrides = InstanceOverrides.ReadAll(disabled.All.Values, _registry);
        var entries = records.All.Values.Select(key => EntryOf(key, disabled, overrides)).OfType<CatalogEntry>()
            .ToList();
        if (hasFailed)
        {
            ranges.Add(EtcdRange.Prefix(_keys.Services));
            var known = entries.Select(entry => entry.Service.Id).ToHashSet(StringComparer.Ordinal);
            entries.AddRange(
                from stored in await store.ReadAllAsync(cancellation).ConfigureAwait(false)
                where !known.Contains(stored.Service.Id) && stored.Service.Checks.Count > 0
                where service is null
                    || string.Equals(stored.Service.RegistryName, service, StringComparison.Ordinal)
                select FailedOf(stored.Key, stored.Service));
        }

        return new ConsulCatalogView(
            [.. entries.OrderBy(entry => entry.Service.ClientId, StringComparer.Ordinal)],
            records.Revision,
            entries.Select(entry => entry.ModRevision)
                .Concat(disabled.All.Values.Select(key => key.ModRevision)).DefaultIfEmpty().Max(),
            ranges);
    }

    private CatalogEntry? EntryOf(EtcdKeyValue key, EtcdKeys disabled, Dictionary<string, InstanceOverrides> overrides)
    {
        var path = key.Key[_registry.Services.Length..];
        var slash = path.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || InstanceRecord.Read(key) is not { } record)
        {
            return null;
        }

        var own = ServiceRecords.ReadInstance(key);
        var service = own ?? ConsulService.Of(path[..slash], path[(slash + 1)..], record);
        var checks = (own?.Checks ?? []).Select(check => CatalogCheck.Of(check, check.Status, check.Output)).ToList();

        // An instance that is going to stop must not get new requests, although its own check still passes.
        if (own is null || record.State == InstanceState.Draining)
        {
            checks.Add(new CatalogCheck(
                $"_registry:{service.ClientId}",
                "State in the registry",
                record.State == InstanceState.Ready ? CheckStatus.Passing : CheckStatus.Critical,
                $"{record.State}".ToLowerInvariant()));
        }

        if ((overrides.GetValueOrDefault(path[..slash]) ?? new()).WeightOf(path[(slash + 1)..], record) == 0)
        {
            checks.Add(new CatalogCheck($"_weight:{service.ClientId}", "Weight", CheckStatus.Critical, "0"));
        }

        if (disabled.Find(_registry.Disabled + path) is { } disabling)
        {
            // Steeltoe looks for the name. Consul has the reason in the notes; some clients read the output.
            var reason = ServiceRecords.ReadReason(disabling) ?? "An administrator has disabled the instance.";
            checks.Add(new CatalogCheck(
                $"_service_maintenance:{service.ClientId}",
                "Service Maintenance Mode",
                CheckStatus.Critical,
                Output: reason,
                Notes: reason));
        }

        return new CatalogEntry(service, checks, key.CreateRevision, key.ModRevision);
    }

    // The service has no record in the registry: it has not worked yet, or its TTL has ended.
    private static CatalogEntry FailedOf(EtcdKeyValue key, ConsulService service)
    {
        var hasEnded = !service.Checks.Any(check => check.Status is CheckStatus.Critical);
        return new CatalogEntry(
            service,
            [
                .. service.Checks.Select(check => hasEnded
                    ? CatalogCheck.Of(check, CheckStatus.Critical, CheckStatus.Expired)
                    : CatalogCheck.Of(check, check.Status, check.Output)),
            ],
            key.CreateRevision,
            key.ModRevision);
    }
}
