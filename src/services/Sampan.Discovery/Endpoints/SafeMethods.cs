namespace Sampan.Endpoints;

/// <summary>The HTTP methods that only read, so that a service may receive a request twice.</summary>
internal static class SafeMethods
{
    /// <summary>Whether the method is one of them.</summary>
    public static bool Contain(HttpMethod? method) => method == HttpMethod.Get || method == HttpMethod.Head
        || method == HttpMethod.Options || method == HttpMethod.Trace;
}
