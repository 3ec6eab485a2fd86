namespace Sampan.Following;

/// <summary>Where the values of a last-good file come from.</summary>
/// <param name="Root">The beginning of the keys, which separates environments in one cluster.</param>
/// <param name="Endpoints">The configured endpoints. During an outage, nothing else identifies a cluster.</param>
internal sealed record FileOrigin(string Root, IReadOnlyList<string> Endpoints)
{
    /// <summary>Returns the origin of the values that a connection reads.</summary>
    public static FileOrigin Of(EtcdConnection connection) =>
        new(connection.Root, [.. connection.Addresses.Select(address => address.Authority)]);

    /// <summary>Whether a file has the same root. Files of earlier releases have no origin.</summary>
    public bool HasRootOf(FileOrigin? saved) => string.Equals(Root, saved?.Root ?? Root, StringComparison.Ordinal);

    /// <summary>Whether a file also has the same cluster, whose members can have changed.</summary>
    public bool Accepts(FileOrigin? saved) =>
        HasRootOf(saved) && Endpoints.Intersect(saved?.Endpoints ?? Endpoints, StringComparer.Ordinal).Any();

    /// <inheritdoc/>
    public override string ToString() => PlainText.Line($"the root {Root} at {string.Join(", ", Endpoints)}");
}
