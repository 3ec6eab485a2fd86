namespace Sampan.Base;

/// <summary>Decides which of the URLs that a member lists a client may use. All clients follow these rules.</summary>
/// <remarks>
/// The list of a member is used only if it contains the address at which that member was reached. Behind a proxy or
/// in a container, the advertised addresses can belong to other servers, which must not get requests or credentials.
/// </remarks>
internal static class MemberUrls
{
    /// <summary>The time between two requests for the list.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);

    /// <summary>Returns one usable URL for each address, or null if the client must ignore the list.</summary>
    /// <param name="asked">The URL at which the client has reached the member.</param>
    /// <param name="listed">The client URLs of the cluster, according to that member.</param>
    public static List<Uri>? Select(Uri asked, IEnumerable<string> listed)
    {
        var usable = new List<Uri>();
        foreach (var text in listed)
        {
            if (Uri.TryCreate(text, UriKind.Absolute, out var url) && IsAlike(url, asked) && !Contain(usable, url))
            {
                usable.Add(url);
            }
        }

        return Contain(usable, asked) ? usable : null;
    }

    /// <summary>Whether one of the URLs has the host and the port of <paramref name="url"/>.</summary>
    public static bool Contain(IEnumerable<Uri> urls, Uri url) => urls.Any(other =>
        other.Port == url.Port && string.Equals(HostOf(other), HostOf(url), StringComparison.Ordinal));

    // Credentials never go from TLS to plain text, and another machine's loopback address is of no use.
    private static bool IsAlike(Uri url, Uri asked) =>
        string.Equals(url.Scheme, asked.Scheme, StringComparison.Ordinal) && url.IsLoopback == asked.IsLoopback;

    private static string HostOf(Uri url) => url.Host is "localhost" ? "127.0.0.1" : url.Host;
}
