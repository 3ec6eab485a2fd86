using System.Net;

namespace Sampan.Registry;

/// <summary>Decides at which addresses callers reach an instance.</summary>
internal static class InstanceAddresses
{
    /// <summary>Returns a record with the addresses and the ports that the setting <c>Advertise</c> names.</summary>
    /// <exception cref="ArgumentException">One of them cannot be used.</exception>
    public static InstanceRecord Parse(string advertise)
    {
        var found = new SortedDictionary<string, Uri>(StringComparer.Ordinal);
        var ports = new SortedDictionary<string, Uri>(StringComparer.Ordinal);
        foreach (var text in advertise.Split(',', StringSplitOptions.TrimEntries))
        {
            var parts = text.Split('=', 2, StringSplitOptions.TrimEntries);
            if (!Uri.TryCreate(parts[^1], UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https")
                || uri.Port == 0 || IsWildcard(uri) || uri.PathAndQuery is not "/" || uri.UserInfo.Length > 0)
            {
                throw Wrong($"\"{text}\"; it must be an address like http://10.0.0.7:8080, or several with commas.");
            }

            if (parts is [var name, _])
            {
                if (!RegistryKeys.IsName(name) || !ports.TryAdd(name, WithoutPath(uri)))
                {
                    throw Wrong($"\"{advertise}\"; each port needs its own name, and {RegistryKeys.NameRule}.");
                }
            }
            else if (!found.TryAdd(uri.Scheme, WithoutPath(uri)))
            {
                throw Wrong(
                    $"\"{advertise}\"; it has two addresses with {uri.Scheme}, so name one, as in grpc={text}.");
            }
        }

        return found.Count > 0
            ? new InstanceRecord { Uris = found, Ports = ports.Count > 0 ? ports : null }
            : throw Wrong($"\"{advertise}\"; it must also have an address without a name.");
    }

    /// <summary>
    /// Returns the named ports of a server; null if it has none. A main address can be a port such as
    /// <c>admin</c> or <c>grpc</c>, whose names Kestrel sorts first. Ordinary requests then get the port <c>http</c> or
    /// <c>https</c>.
    /// </summary>
    /// <param name="endpoints">The names and URLs of Kestrel's configured endpoints.</param>
    /// <param name="listening">Where the server listens.</param>
    /// <param name="main">The result of <see cref="Of"/>.</param>
    /// <param name="seen">As for <see cref="Of"/>.</param>
    public static SortedDictionary<string, Uri>? PortsOf(
        IEnumerable<(string Name, string Url)> endpoints,
        IEnumerable<string> listening,
        SortedDictionary<string, Uri> main,
        IPAddress? seen)
    {
        // A port on the loopback address is meant for this computer, unless the whole server is.
        var isLocal = main.Values.All(uri => uri.IsLoopback);
        var open = listening.Select(Parsed).OfType<Uri>().Where(uri => isLocal || !uri.IsLoopback)
            .Select(uri => Reachable(uri, seen)).ToList();
        var ports = new SortedDictionary<string, Uri>(StringComparer.Ordinal);
        foreach (var (given, url) in endpoints)
        {
            var name = given.ToLowerInvariant();
            if (RegistryKeys.IsName(name) && open.Find(uri => uri.Port == Parsed(url)?.Port) is { } address
                && !address.Equals(main.GetValueOrDefault(name)))
            {
                ports[name] = address;
            }
        }

        if (main.GetValueOrDefault(Uri.UriSchemeHttp) is { } first
            && first.Equals(ports.GetValueOrDefault(InstanceRecord.GrpcPort))
            && open.Find(uri => uri.Scheme is "http" && uri.Port != first.Port) is { } other)
        {
            ports.TryAdd(Uri.UriSchemeHttp, other);
        }

        return ports.Count > 0 ? ports : null;
    }

    /// <summary>
    /// The addresses at which the server listens, by their schemes. A wildcard address is replaced by that of this
    /// computer. An address that other computers reach has priority over a loopback address.
    /// </summary>
    /// <param name="listening">Where the server listens.</param>
    /// <param name="seen">
    /// The address of this computer that the cluster sees; null if the cluster is on this computer too.
    /// </param>
    /// <exception cref="RegistrationException">Callers cannot reach the server at any of them.</exception>
    public static SortedDictionary<string, Uri> Of(IEnumerable<string> listening, IPAddress? seen)
    {
        var all = listening.ToList();
        var found = new SortedDictionary<string, Uri>(StringComparer.Ordinal);
        foreach (var uri in all.Select(Parsed).OfType<Uri>().OrderBy(uri => uri.IsLoopback))
        {
            found.TryAdd(uri.Scheme, Reachable(uri, seen));
        }

        if (seen is not null && found.Count > 0 && found.Values.All(uri => uri.IsLoopback))
        {
            throw new RegistrationException(
                $"the cluster is on another computer, and applications there cannot reach {found.Values.First()}. Let "
                + "the server listen at another address, such as http://0.0.0.0:8080, or set Advertise.");
        }

        return found.Count > 0 ? found : throw new RegistrationException(
            all.Count == 0
                ? "the application has no web server. Set Advertise to its address, such as http://10.0.0.7:8080."
                : $"callers cannot use {string.Join(", ", all)}. "
                    + "Set Advertise to an address like http://10.0.0.7:8080.");
    }

    private static ArgumentException Wrong(string problem) =>
        SampanDiscoveryOptions.Wrong(nameof(SampanDiscoveryOptions.Advertise), problem);

    private static Uri Reachable(Uri uri, IPAddress? seen) => WithoutPath(
        IsWildcard(uri) ? new UriBuilder(uri) { Host = $"{seen ?? NetworkAddress.Find()}" }.Uri : uri);

    // Callers append their own path.
    private static Uri WithoutPath(Uri uri) => new(uri.GetLeftPart(UriPartial.Authority));

    // Returns null for what is not a TCP port, such as a Unix socket.
    private static Uri? Parsed(string address) =>
        Uri.TryCreate(address.Replace("//*", "//[::]", StringComparison.Ordinal)
            .Replace("//+", "//[::]", StringComparison.Ordinal), UriKind.Absolute, out var uri)
        && uri.Scheme is "http" or "https" && uri.Port > 0 && uri.Host is not ("unix" or "pipe")
            ? uri
            : null;

    private static bool IsWildcard(Uri uri) => IPAddress.TryParse(uri.DnsSafeHost, out var address)
        && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));
}
