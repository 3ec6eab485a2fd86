namespace Sampan.Following;

/// <summary>Where the values of a last-good file come from.</summary>
/// <param name="Root">The beginning of the keys, which separates environments in one cluster.</param>
/// <param name="Endpoints">The endpoints from the settings. During an outage, nothing else identifies a cluster.</param>
internal sealed record FileOrigin(string Root, IReadOnlyList<string> Endpoints)
{
    /// <summary>Returns the origin of the values that a connection reads.</summary>
    public static FileOrigin Of(EtcdConnection connection) =>
        new(connection.Root, [.. connection.Addresses.Select(address => address.Authority)]);

    /// <summary>Whether a file may be used here. Members can have changed, and older files have no origin.</summary>
    public bool Accepts(FileOrigin? saved) => saved is null
        || (string.Equals(Root, saved.Root, StringComparison.Ordinal)
            && Endpoints.Intersect(saved.Endpoints, StringComparer.Ordinal).Any());

    /// <inheritdoc/>
    public override string ToString() => PlainText.Line($"the root {Root} at {string.Join(", ", Endpoints)}");
}
