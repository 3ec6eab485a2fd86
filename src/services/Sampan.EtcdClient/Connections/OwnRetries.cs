namespace Sampan.Connections;

/// <summary>
/// Marks HTTP requests whose sender retries them itself, with its own delays. The balancer sends such a request
/// to another instance only if no instance has received it.
/// </summary>
internal static class OwnRetries
{
    private static readonly HttpRequestOptionsKey<bool> _key = new("Sampan.OwnRetries");

    /// <summary>Marks a request.</summary>
    public static void Mark(HttpRequestMessage request) => request.Options.Set(_key, value: true);

    /// <summary>Whether a request is marked.</summary>
    public static bool AreUsedBy(HttpRequestMessage? request) =>
        request is not null && request.Options.TryGetValue(_key, out var isMarked) && isMarked;
}
