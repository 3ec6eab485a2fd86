using System.Collections.Immutable;
using Sampan.Connections;
using Sampan.Registry;

namespace Sampan.Server.Gateways.Registry;

/// <summary>Selects the instances of all services from the keys of the registry. Not thread-safe.</summary>
internal sealed class ServiceTables
{
    private readonly RegistryKeys _keys;
    private readonly RecordWarnings? _warnings;
    private readonly Dictionary<string, InstanceTable> _tables = new(StringComparer.Ordinal);
    private readonly Dictionary<string, InstanceOverrides> _overrides = new(StringComparer.Ordinal);

    // When a failed instance of a service is no longer used. Services without such instances are missing.
    private readonly Dictionary<string, TimeSpan> _due = new(StringComparer.Ordinal);
    private readonly HashSet<string> _changed = new(StringComparer.Ordinal);

    /// <summary>Creates the tables of a registry without services.</summary>
    public ServiceTables(string root, RecordWarnings? warnings = null) =>
        (_keys, _warnings) = (new RegistryKeys(root), warnings);

    /// <summary>
    /// The services by name, each with the instances that get requests. A service whose instances are all draining or
    /// disabled has none.
    /// </summary>
    public ImmutableDictionary<string, IReadOnlyList<KnownInstance>> Selected { get; private set; } =
        ImmutableDictionary<string, IReadOnlyList<KnownInstance>>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>When <see cref="Select"/> must be called again, even without a change of a key.</summary>
    public TimeSpan? NextChange => _due.Count == 0 ? null : _due.Values.Min();

    /// <summary>Stores a change. Returns false if the key has no record of an instance.</summary>
    public bool Update(RegistryChange change, TimeSpan now)
    {
        var isDisabling = change.Key.StartsWith(_keys.Disabled, StringComparison.Ordinal);
        var path = change.Key[(isDisabling ? _keys.Disabled : _keys.Services).Length..];
        var slash = path.IndexOf('/', StringComparison.Ordinal);
        var isText = KeyNames.IsText(path);
        if (slash <= 0 || !isText)
        {
            _warnings?.Add(change.Key, isText ? "its name has no service and instance" : RecordReader.NameNotText);
            return false;
        }

        var (service, instance) = (path[..slash], path[(slash + 1)..]);
        _changed.Add(service);
        if (isDisabling)
        {
            return Override(service, instance, change);
        }

        var (record, problem) = change.Value is { } value ? InstanceRecord.Parse(value.Span) : default;
        if (problem is not null)
        {
            _warnings?.Add(change.Key, problem);
        }

        if (!_tables.TryGetValue(service, out var table))
        {
            table = new InstanceTable();
            _tables.Add(service, table);
        }

        table.Update(instance, record, now);
        return problem is null;
    }

    /// <summary>Selects the instances of the services that have changed.</summary>
    public void Select(TimeSpan now)
    {
        _changed.UnionWith(_due.Where(due => due.Value <= now).Select(due => due.Key));
        foreach (var service in _changed)
        {
            _due.Remove(service);
            if (!_tables.TryGetValue(service, out var table))
            {
                continue;
            }

            table.Override(_overrides.GetValueOrDefault(service) ?? new InstanceOverrides());
            var selected = table.Select(zone: null, now);
            if (table.IsEmpty)
            {
                _tables.Remove(service);
                Selected = Selected.Remove(service);
                continue;
            }

            Selected = Selected.SetItem(service, selected);
            if (table.NextChange(now) is { } left)
            {
                _due.Add(service, now + left);
            }
        }

        _changed.Clear();
    }

    private bool Override(string service, string name, RegistryChange change)
    {
        _overrides.TryAdd(service, new InstanceOverrides());
        var problem = _overrides[service].Update(name, change.Value);
        if (problem is not null)
        {
            _warnings?.Add(change.Key, problem);
        }

        if (_overrides[service].IsEmpty)
        {
            _overrides.Remove(service);
        }

        return problem is null;
    }
}
