using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace Sampan.Server.Gateways;

/// <summary>Reads the addresses at which a server listens, as people write them.</summary>
internal static class ListenAddress
{
    /// <summary>What an address must be, for messages.</summary>
    public const string Rule = "an IP address of this machine or localhost, and a port, as in 127.0.0.1:8600";

    private const string Localhost = "localhost:";

    /// <summary>Reads an address with a port. Returns false if it is not one.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out IPEndPoint? endpoint)
    {
        var address = text.StartsWith(Localhost, StringComparison.OrdinalIgnoreCase)
            ? $"{IPAddress.Loopback}:{text[Localhost.Length..]}"
            : text;

        // Without a port, the result has port 0.
        return IPEndPoint.TryParse(address, out endpoint) && endpoint.Port > 0;
    }
}
