namespace Sampan.Tenants;

/// <summary>The tenant that a saga or a message belongs to.</summary>
/// <param name="Name">The name.</param>
/// <param name="Map">The shard map that the name belongs to; empty if the application has none.</param>
/// <param name="Identity">
/// Distinguishes the tenant from earlier and later ones with its name; empty if that is unknown. It is
/// <see cref="User"/> for a key of a map with numbered shards.
/// </param>
internal sealed record Tenant(string Name, string Map = "", string Identity = "")
{
    /// <summary>The identity of all keys of a map with numbered shards.</summary>
    public const string User = "user";

    /// <summary>How many characters a name can have.</summary>
    public const int NameLengthMax = 200;

    /// <summary>Whether this is a user's key. Users share the IDs of sagas, because they work together.</summary>
    public bool IsUser => Identity is User;

    /// <summary>Reads the text of <see cref="ToString"/>; null if it has no name.</summary>
    public static Tenant? Parse(string? text) => text?.Split(';') is [var escaped, .. var rest]
        && Uri.UnescapeDataString(escaped) is { Length: <= NameLengthMax } name && !string.IsNullOrWhiteSpace(name)
            ? new(name, rest.ElementAtOrDefault(0) ?? string.Empty, rest.ElementAtOrDefault(1) ?? string.Empty)
            : null;

    /// <summary>Whether the other one is this tenant, as far as both identities are known.</summary>
    public bool Is(Tenant other) => string.Equals(Name, other.Name, StringComparison.Ordinal)
        && (Identity.Length == 0 || other.Identity.Length == 0
            || !string.Equals(Map, other.Map, StringComparison.Ordinal)
            || string.Equals(Identity, other.Identity, StringComparison.Ordinal));

    /// <summary>Returns <c>NAME;MAP;IDENTITY</c>, which records and headers store.</summary>
    public override string ToString() => $"{Uri.EscapeDataString(Name)};{Map};{Identity}".TrimEnd(';');
}
