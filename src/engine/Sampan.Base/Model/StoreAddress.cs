using System.Globalization;
using System.Text;

namespace Sampan.Model;

/// <summary>
/// The address of a store for other stores: a host name or an IP address, and a port. Its text is <c>host:port</c>, and
/// <c>[address]:port</c> for IPv6.
/// </summary>
internal readonly record struct StoreAddress(string Host, int Port)
{
    /// <summary>The maximum size of the text, as UTF-8.</summary>
    public const int BytesMax = 255;

    /// <summary>
    /// The host and the port of a URL. Keeps the zone of an IPv6 address, which <see cref="Uri.Host"/> drops: a
    /// link-local address cannot be used without it. In a URL the zone starts with <c>%25</c> (RFC 6874).
    /// </summary>
    public static StoreAddress Of(Uri url) => new(
        url.HostNameType == UriHostNameType.IPv6
            ? url.IdnHost.Replace("%25", "%", StringComparison.Ordinal)
            : url.IdnHost,
        url.Port);

    /// <summary>Reads the text of an address. Returns false if it is not one, or too long.</summary>
    public static bool TryParse(string text, out StoreAddress address)
    {
        address = default;
        var colon = text.LastIndexOf(':');
        if (colon <= 0 || Encoding.UTF8.GetByteCount(text) > BytesMax)
        {
            return false;
        }

        var (host, digits) = (text[..colon], text[(colon + 1)..]);
        var isInBrackets = host[0] == '[' && host[^1] == ']' && host.Length > 2;
        if (!int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port is < 1 or > 65535
            || digits[0] == '0'
            || !IsHost(isInBrackets ? host[1..^1] : host, mayHaveColons: isInBrackets))
        {
            return false;
        }

        address = new StoreAddress(isInBrackets ? host[1..^1] : host, port);
        return true;
    }

    /// <inheritdoc/>
    public override string ToString()
    {
        var port = Port.ToString(CultureInfo.InvariantCulture);
        return Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{port}" : $"{Host}:{port}";
    }

    // Whether a name exists is found out by connecting. This refuses what is certainly something else, such as a URL or
    // a list, and what has no representation in UTF-8.
    private static bool IsHost(string host, bool mayHaveColons)
    {
        foreach (var character in host)
        {
            if (character is <= ' ' or '\x7f' or '/' or '\\' or '@' or '?' or '#' or ',' or '[' or ']'
                || char.IsSurrogate(character)
                || (character == ':' && !mayHaveColons))
            {
                return false;
            }
        }

        return true;
    }
}
