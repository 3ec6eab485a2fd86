using System.Net;
using Sampan.Server.Gateways;

namespace Sampan.Server.Options;

/// <summary>Reads the address at which the store answers DNS queries.</summary>
internal static class DnsAddress
{
    /// <summary>The name of the setting.</summary>
    public const string Setting = "listen-dns-address";

    /// <summary>Returns the address; null if it is not given.</summary>
    public static IPEndPoint? Read(Settings settings) =>
        !settings.IsGiven(Setting) ? null
        : ListenAddress.TryParse(settings[Setting], out var endpoint) ? endpoint
        : throw settings.Wrong(Setting, ListenAddress.Rule);
}
