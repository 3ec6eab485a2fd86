using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Tenants;

namespace Sampan;

/// <summary>
/// The tenant for which the calling code works. Sagas, messages and jobs store it, and restore it whenever they
/// run. Get it from dependency injection; any thread can use it.
/// </summary>
public sealed class CurrentTenant
{
    private readonly IServiceProvider _services;
    private readonly TenantSource? _source;
    private readonly RequestScope? _request;
    private readonly Lazy<ITenantMap?> _map;
    private readonly AsyncLocal<Entry?> _entered = new();

    // The application's function can itself ask for the name.
    private readonly AsyncLocal<bool> _isReading = new();

    internal CurrentTenant(IServiceProvider services)
    {
        (_services, _source) = (services, services.GetService<TenantSource>());
        _request = services.GetService<RequestScope>();
        _map = new(() => services.GetServices<ITenantMap>().FirstOrDefault(map => _source?.Map is { } name
            ? string.Equals(map.Name, name, StringComparison.Ordinal)
            : !map.HasUsers));
    }

    /// <summary>The name of the tenant; null if the code works for none.</summary>
    /// <exception cref="ArgumentException">The application's function returns more than 200 characters.</exception>
    public string? Name => Find()?.Name;

    /// <summary>The tenant that was restored or entered.</summary>
    internal Tenant? Entered => _entered.Value?.Tenant;

    /// <summary>Whether the application has chosen the tenant of the calling code with <see cref="Enter"/>.</summary>
    internal bool IsChosen => _entered.Value is { IsChosen: true } entry && entry.Overrides(ReadSource());

    /// <summary>
    /// Makes the calling code work for a tenant, or for none, until the result is disposed. Use it in background jobs,
    /// and to reach the saga of another tenant.
    /// </summary>
    /// <exception cref="ArgumentException">The name is blank, or has more than 200 characters.</exception>
    public IDisposable Enter(string? tenant) => _entered.Value =
        new Entry(_entered, _entered.Value, tenant is null ? null : Describe(tenant), ReadSource()) { IsChosen = true };

    /// <summary>Enters a stored tenant, with its identity.</summary>
    internal IDisposable Restore(Tenant? tenant) =>
        _entered.Value = new Entry(_entered, _entered.Value, tenant, ReadSource());

    /// <summary>Enters a tenant for sagas and messages. The contexts of the caller's scope keep their tenant.</summary>
    internal IDisposable Visit(Tenant tenant) =>
        _entered.Value = new Entry(_entered, _entered.Value, tenant, ReadSource()) { IsVisit = true };

    /// <summary>Returns the tenant with its identity.</summary>
    internal Tenant? Find()
    {
        var own = ReadSource();
        return _entered.Value is { } entry && entry.Overrides(own) ? entry.Tenant : own is null ? null : Describe(own);
    }

    /// <summary>Returns the key with which a scope uses a shard map.</summary>
    /// <param name="map">The map.</param>
    /// <param name="key">The application's function for that map.</param>
    internal string? KeyOf(ITenantMap map, Func<string?> key)
    {
        var entry = _entered.Value;
        while (entry is { IsVisit: true })
        {
            entry = entry.Outer;
        }

        // A user's key must not select the tenant with the same name, nor the reverse.
        var applies = entry?.Tenant is not { } tenant ? !map.HasUsers
            : tenant.IsUser ? map.HasUsers && string.Equals(tenant.Map, map.Name, StringComparison.Ordinal)
            : !map.HasUsers;
        if (entry is null or { Tenant: null, Before: null } || !applies)
        {
            return key();
        }

        var own = TryRead(key);
        return entry.Overrides(own) ? entry.Tenant?.Name : own;
    }

    /// <summary>Whether a stored tenant still exists, and is suspended.</summary>
    internal bool IsSuspended(Tenant tenant) =>
        _map.Value is { } map && map.IsSuspended(tenant.Name) && map.Describe(tenant.Name).Is(tenant);

    /// <summary>Whether the map no longer has a stored tenant, or does not have it yet.</summary>
    internal bool IsMissing(Tenant tenant) => tenant.Identity.Length > 0 && _map.Value is { } map
        && string.Equals(map.Name, tenant.Map, StringComparison.Ordinal) && map.Describe(tenant.Name) != tenant;

    // Functions that were written for requests often throw elsewhere, where they mean that there is no tenant.
    [SuppressMessage("Design", "CA1031", Justification = "The function of the application can throw anything.")]
    private static string? TryRead(Func<string?> read)
    {
        try
        {
            return read() is var name && !string.IsNullOrWhiteSpace(name) ? name : null;
        }
        catch (Exception)
        {
            return null;
        }
    }

    /// <summary>Returns the tenant that has a name now.</summary>
    internal Tenant Describe(string tenant) => tenant.Length > Tenant.NameLengthMax || string.IsNullOrWhiteSpace(tenant)
        ? throw new ArgumentException(
            $"The tenant is \"{PlainText.Name(tenant)}\"; it must have 1 to {Tenant.NameLengthMax} characters.",
            nameof(tenant))
        : _map.Value?.Describe(tenant) ?? new Tenant(tenant);

    private string? ReadSource()
    {
        if (_source is null || _isReading.Value)
        {
            return null;
        }

        _isReading.Value = true;
        var name = TryRead(() =>
        {
            var request = _request?.Find();
            using var scope = request is null ? _services.CreateScope() : null;
            return _source.Read(request ?? scope?.ServiceProvider ?? _services);
        });
        _isReading.Value = false;
        return name;
    }

    // Before is what the application's function returned at the entry, such as a default tenant.
    private sealed record Entry(AsyncLocal<Entry?> Holder, Entry? Outer, Tenant? Tenant, string? Before) : IDisposable
    {
        public bool IsVisit { get; init; }

        public bool IsChosen { get; init; }

        // If the function returns another name later, the application has chosen that tenant itself.
        public bool Overrides(string? own) => own is null || string.Equals(own, Before, StringComparison.Ordinal);

        public void Dispose() => Holder.Value = Outer;
    }
}
