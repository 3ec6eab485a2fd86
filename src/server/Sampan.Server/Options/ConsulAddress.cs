using System.Net;
using Sampan.Server.Gateways;

namespace Sampan.Server.Options;

/// <summary>Reads the address at which the store answers clients of Consul.</summary>
internal static class ConsulAddress
{
    /// <summary>The name of the setting.</summary>
    public const string Setting = "listen-consul-address";

    /// <summary>
    /// Returns the address; null if it is not given. The clients use the keys through a client port without TLS, so
    /// there must be one.
    /// </summary>
    public static IPEndPoint? Read(Settings settings, IReadOnlyList<Uri> clientUrls) =>
        !settings.IsGiven(Setting) ? null
        : !ListenAddress.TryParse(settings[Setting], out var endpoint) ? throw settings.Wrong(
            Setting, ListenAddress.Rule)
        : clientUrls.All(TlsReader.IsTls) ? throw settings.Wrong(
            Setting, "given only if --listen-client-urls has a URL with http://, such as http://127.0.0.1:2379")
        : endpoint;
}
