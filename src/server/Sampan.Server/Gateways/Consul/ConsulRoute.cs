namespace Sampan.Server.Gateways.Consul;

/// <summary>A method with a path of the API.</summary>
/// <param name="Methods">The methods, such as <c>GET PUT</c>.</param>
/// <param name="Path">
/// The path without <c>/v1/</c>. If it ends with a slash, the rest of the path is an argument of the request.
/// </param>
/// <param name="AnswerAsync">Answers the request.</param>
internal sealed record ConsulRoute(
    string Methods, string Path, Func<ConsulRequest, CancellationToken, Task<ConsulResponse>> AnswerAsync)
{
    /// <summary>Whether it reads the parameter <c>filter</c>.</summary>
    public bool HasFilter { get; init; }

    /// <summary>Whether the route has this path.</summary>
    public bool Has(string path) => Path[^1] == '/'
        ? path.StartsWith(Path, StringComparison.Ordinal)
        : string.Equals(path, Path, StringComparison.Ordinal);
}
