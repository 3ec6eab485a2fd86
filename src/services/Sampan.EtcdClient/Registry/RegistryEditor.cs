using System.Text.Json;

namespace Sampan.Registry;

/// <summary>Reads the registry, disables instances and sets weights, for administrators.</summary>
internal sealed class RegistryEditor(EtcdConnection connection)
{
    private readonly RegistryKeys _keys = new(connection.Root);

    /// <summary>
    /// The revision of the weight or the disabling that the administrator has seen, which is 0 for none. A change of
    /// another revision throws an <see cref="OverrideChangedException"/>. Null changes the present one.
    /// </summary>
    public long? SeenRevision { get; init; }

    /// <summary>Returns the instances of a service, or those of all services, by name.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyList<InstanceStatus>> ReadAsync(string? service, CancellationToken cancellation)
    {
        var records = await ReadAsync(_keys.Services, service, cancellation).ConfigureAwait(false);
        var overrides = await ReadOverridesAsync(service, cancellation).ConfigureAwait(false);
        var disabled = overrides.SelectMany(one => one.Value.Disabled, (one, name) => $"{one.Key}/{name}");
        return [.. records.Keys.Union(disabled, StringComparer.Ordinal).Order(StringComparer.Ordinal).Select(StatusOf)];

        InstanceStatus StatusOf(string path)
        {
            var parts = path.Split('/', 2);
            var set = overrides.GetValueOrDefault(parts[0]) ?? new InstanceOverrides();
            var record = records.GetValueOrDefault(path) is { } key ? InstanceRecord.Read(key) : null;
            return new InstanceStatus(parts[0], parts[^1], record, set.Disabled.Contains(parts[^1]))
            {
                Weight = set.WeightOf(parts[^1], record ?? new InstanceRecord()),
            };
        }
    }

    /// <summary>Returns what administrators have set for a service, or for all services, by service.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyDictionary<string, InstanceOverrides>> ReadOverridesAsync(
        string? service, CancellationToken cancellation)
    {
        var keys = await ReadAsync(_keys.Disabled, service, cancellation).ConfigureAwait(false);
        return InstanceOverrides.ReadAll(keys.Values, _keys);
    }

    /// <summary>Sets a weight, whose name comes from <see cref="InstanceOverrides"/>.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task SetWeightAsync(string service, string name, Weighting weighting, CancellationToken cancellation)
    {
        var key = _keys.DisabledOf(service) + name;
        var value = JsonSerializer.Serialize(weighting, InstanceJson.Readable.Weighting);
        var found = await connection.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false);
        while (await connection.CommitAsync(
            new EtcdTransaction().Put(key, value, Checked(found.Find(key)?.ModRevision ?? 0)), cancellation)
            .ConfigureAwait(false) is { IsApplied: false } result)
        {
            found = result.Found;
        }
    }

    /// <summary>Lets callers send no more requests to an instance. Returns false if it is already disabled.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<bool> DisableAsync(
        string service, string instance, Disabling disabling, CancellationToken cancellation)
    {
        var value = JsonSerializer.Serialize(disabling, InstanceJson.Readable.Disabling);
        var result = await connection.CommitAsync(
            new EtcdTransaction().Put(_keys.DisabledOf(service) + instance, value, revision: 0), cancellation)
            .ConfigureAwait(false);
        return result.IsApplied;
    }

    /// <summary>Enables an instance, or removes a weight. Returns false if there is nothing to remove.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<bool> RemoveOverrideAsync(string service, string name, CancellationToken cancellation)
    {
        var key = _keys.DisabledOf(service) + name;
        var found = await connection.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false);
        while (found.Find(key) is { } disabled)
        {
            var result = await connection.CommitAsync(
                new EtcdTransaction().Delete(key, Checked(disabled.ModRevision)), cancellation).ConfigureAwait(false);
            if (result.IsApplied)
            {
                return true;
            }

            found = result.Found;
        }

        return false;
    }

    private long Checked(long revision) =>
        (SeenRevision ?? revision) == revision ? revision : throw new OverrideChangedException();

    // Returns the keys by service and instance, as in orders/10.0.0.7:8080.
    private async Task<Dictionary<string, EtcdKeyValue>> ReadAsync(
        string prefix, string? service, CancellationToken cancellation)
    {
        var range = EtcdRange.Prefix(service is null ? prefix : $"{prefix}{service}/");
        var found = await connection.ReadAsync(range, cancellation).ConfigureAwait(false);
        return found.All.Values.Where(RecordReader.HasTextName)
            .ToDictionary(key => key.Key[prefix.Length..], StringComparer.Ordinal);
    }
}
