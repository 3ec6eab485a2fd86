using Sampan.Server.Options;
using Sampan.TestClusters;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: a server refuses an address at which it could not answer clients of Consul.</summary>
public sealed class ConsulAddressTests
{
    private const string Setting = "listen-consul-address";

    [Theory]
    [InlineData("8500", "http://127.0.0.1:1", $"{ListenAddress.Rule}.")]
    [InlineData("127.0.0.1:8500", "https://127.0.0.1:1", "given only if --listen-client-urls has a URL with http://")]
    public void A_wrong_address_is_refused(string address, string clients, string rule)
    {
        var error = Assert.Throws<SettingException>(() => TestStore.From(
            (Setting, address),
            ("listen-client-urls", clients),
            ("advertise-client-urls", clients),
            ("auto-tls", "true")));
        Assert.StartsWith($"--{Setting} is '{address}'; it must be {rule}", error.Message, StringComparison.Ordinal);
    }
}
