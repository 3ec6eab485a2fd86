using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Sampan.Cli.Connections;

/// <summary>The <c>--endpoints</c> option: host:port, separated by commas.</summary>
internal static class EndpointsOption
{
    private const string DevEndpoints = "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379";

    /// <summary>The endpoints of <c>sampan dev</c>, which apply if the option is not given.</summary>
    public static IReadOnlyList<Uri> Default { get; } =
        [.. DevEndpoints.Split(',').Select(endpoint => new Uri($"http://{endpoint}"))];

    /// <summary>Creates the option for the members of a cluster.</summary>
    public static Option<IReadOnlyList<Uri>> ForMembers(TlsArguments tls) => new("--endpoints")
    {
        Description = $"Client addresses of members, separated by commas. [default: {DevEndpoints}]",
        HelpName = "host:port,...",
        Recursive = true,
        CustomParser = parsed => Parse(parsed, tls, urlNeedsPort: true),
    };

    /// <summary>Creates the option for applications, which can listen on the default port of HTTP or HTTPS.</summary>
    public static Option<IReadOnlyList<Uri>> ForGroups(TlsArguments tls) => new("--endpoints", "--endpoint")
    {
        Description = "gRPC addresses of stores, separated by commas. Required, except for the group `placement`, "
            + "where the default is the cluster of `sampan dev`.",
        HelpName = "host:port,...",
        Recursive = true,
        CustomParser = parsed => Parse(parsed, tls, urlNeedsPort: false),
    };

    private static List<Uri> Parse(ArgumentResult parsed, TlsArguments tls, bool urlNeedsPort)
    {
        // A password can contain commas, so no part of such a list may be quoted.
        if (parsed.Tokens.Any(token => token.Value.Contains('@', StringComparison.Ordinal)))
        {
            parsed.AddError("--endpoints contains '@'; use host:port, and give the user with --user.");
            return [];
        }

        var scheme = tls.AreGiven(parsed) ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        var found = new List<Uri>();
        foreach (var part in parsed.Tokens.SelectMany(
            token => token.Value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)))
        {
            var isUrl = part.Contains("://", StringComparison.Ordinal);
            if (!Uri.TryCreate(isUrl ? part : $"{scheme}://{part}", UriKind.Absolute, out var endpoint)
                || !IsServer(endpoint) || ((urlNeedsPort || !isUrl) && !HasPort(endpoint, part)))
            {
                parsed.AddError(
                    $"--endpoints contains '{part}'; use host:port or https://host:port, separated by commas.");
                return [];
            }

            found.Add(endpoint);
        }

        if (found.Count == 0)
        {
            parsed.AddError("--endpoints is empty; use host:port, separated by commas.");
        }

        return found;
    }

    private static bool IsServer(Uri endpoint) =>
        endpoint is { Scheme: "http" or "https", Host.Length: > 0, UserInfo.Length: 0, PathAndQuery: "/" };

    // For a member, the default port of HTTP is almost never the right one.
    private static bool HasPort(Uri endpoint, string text) => text.TrimEnd('/').EndsWith(
        $":{endpoint.Port.ToString(CultureInfo.InvariantCulture)}", StringComparison.Ordinal);
}
