namespace Sampan.Grpc;

/// <summary>
/// Makes methods callable without gRPC, by POST requests with JSON, in the form of grpc-gateway.
/// </summary>
internal sealed record JsonGateway
{
    /// <summary>An entry of <see cref="Origins"/> for all web pages.</summary>
    public const string AnyOrigin = "*";

    /// <summary>The full names of the methods (<c>package.Service/Method</c>) by their paths.</summary>
    public required IReadOnlyDictionary<string, string> Methods { get; init; }

    /// <summary>
    /// The origins of the web pages that may call the methods, such as <c>https://admin.example.com</c>. Without this
    /// check, each page in a browser that reaches the server could use the methods, without the knowledge of its user.
    /// </summary>
    public IReadOnlyList<string> Origins { get; init; } = [];

    internal bool IsAllowed(string origin) =>
        Origins.Contains(origin, StringComparer.OrdinalIgnoreCase)
        || Origins.Contains(AnyOrigin, StringComparer.Ordinal);
}
