using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Registry;

namespace Sampan.Discovery.Tests;

/// <summary>Purpose: callers can reach the registered address, and wrong settings are explained.</summary>
public sealed class InstanceAddressesTests
{
    private static readonly IPAddress _computer = IPAddress.Parse("10.0.0.7");

    [Theory]
    [InlineData("http://10.0.0.7:5000", "http://[::]:5000")]
    [InlineData("http://10.0.0.7:5000", "http://0.0.0.0:5000")]
    [InlineData("http://10.0.0.7:5000", "http://*:5000")]
    [InlineData("http://10.0.0.7:5000", "http://+:5000/")]
    [InlineData("http://192.168.1.2", "http://192.168.1.2:80")]
    [InlineData("http://10.0.0.7:5001", "http://127.0.0.1:5000", "http://[::]:5001")]
    [InlineData("http://10.0.0.7:5000 https://10.0.0.7:5001", "https://[::]:5001", "http://[::]:5000")]
    public void Callers_get_an_address_that_they_reach(string expected, params string[] listening) =>
        Assert.Equal(expected, string.Join(' ', InstanceAddresses.Of(listening, _computer).Values.Select(Text)));

    [Theory]
    [InlineData("admin:82 grpc:81", "Http=http://*:80", "Grpc=http://*:81", "Admin=http://+:82")]
    [InlineData("grpc:81 http:80", "Grpc=http://*:81", "Http=http://*:80")]
    [InlineData("admin:82 grpc:81 http:80", "Admin=http://*:82", "Grpc=http://*:81", "Http=http://*:80")]
    [InlineData("grpc:81 health:82 http:80", "Grpc=http://*:81", "Health=http://*:82", "Http=http://*:80")]
    [InlineData("admin:82 https:80", "Admin=https://*:82", "Https=https://*:80")]
    [InlineData("web:80", "Grpc=http://localhost:81", "Web=http://*:80", "No_Name=http://*:82")]
    public void Endpoints_of_Kestrel_are_ports(string expected, params string[] endpoints)
    {
        var named = endpoints.Select(text => (text.Split('=')[0], Url: text.Split('=')[1])).ToList();
        var listening = named.ConvertAll(endpoint => endpoint.Url);
        var ports = InstanceAddresses.PortsOf(named, listening, InstanceAddresses.Of(listening, _computer), _computer);
        Assert.Equal(expected, string.Join(' ', (ports ?? []).Select(port => $"{port.Key}:{port.Value.Port}")));
    }

    [Fact]
    public void Advertised_ports_are_stored_next_to_the_addresses() => Assert.Equal(
        """{"uris":{"http":"http://b:1"},"ports":{"grpc":"http://b:2"},"state":"ready"}""",
        InstanceAddresses.Parse("grpc = http://b:2, http://b:1").ToJson());

    [Fact]
    public void Only_a_cluster_on_the_same_computer_gets_a_loopback_address()
    {
        string[] listening = ["http://localhost:5000", "http://unix:/run/orders.sock"];
        Assert.Equal("http://localhost:5000", Text(InstanceAddresses.Of(listening, seen: null)["http"]));
        Assert.Contains(
            "cannot reach http://localhost:5000/",
            Assert.Throws<RegistrationException>(() => InstanceAddresses.Of(listening, _computer)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_wildcard_address_is_replaced_also_if_the_cluster_is_on_the_same_computer() => Assert.Equal(
        new UriBuilder("http", $"{NetworkAddress.Find()}", 5000).Uri,
        InstanceAddresses.Of(["http://0.0.0.0:5000"], seen: null)["http"]);

    [Fact]
    public void An_address_of_ip_version_6_has_brackets() => Assert.Equal(
        "http://[fd00::7]:5000",
        Text(InstanceAddresses.Of(["http://[::]:5000"], IPAddress.Parse("fd00::7"))["http"]));

    [Fact]
    public void A_server_without_a_port_is_not_registered() => Assert.Contains(
        "cannot use http://unix:/run/orders.sock",
        Assert.Throws<RegistrationException>(
            () => InstanceAddresses.Of(["http://unix:/run/orders.sock"], _computer)).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("Register is \"Orders_API\"; a name has only a to z, 0 to 9 and hyphens", "Orders_API", null, null, 5)]
    [InlineData("Register is \"\"; a name has only", "", null, null, 5)]
    [InlineData("Register is \"-a\"; a name has only", "-a", null, null, 5)]
    [InlineData("Advertise is \"10.0.0.7:80\"; it must be an address like http", "a", "10.0.0.7:80", null, 5)]
    [InlineData("Advertise is \"http://0.0.0.0:80\"; it must be an address", "a", "http://0.0.0.0:80", null, 5)]
    [InlineData("Advertise is \"http://b:0\"; it must be an address", "a", "http://b:0", null, 5)]
    [InlineData("Advertise is \"http://b/c\"; it must be an address", "a", "http://b/c", null, 5)]
    [InlineData("Advertise is \"http://b,http://c\"; it has two addresses", "a", "http://b,http://c", null, 5)]
    [InlineData("Advertise is \"grpc=http://b\"; it must also have an address", "a", "grpc=http://b", null, 5)]
    [InlineData("Advertise is \"http://b,G=http://c\"; each port needs", "a", "http://b,G=http://c", null, 5)]
    [InlineData("Zone is \" \"; it must be a name, or null.", "a", null, " ", 5)]
    [InlineData("DrainTime is \"-00:00:01\"; it must be at least 0.", "a", null, null, -1)]
    public void Wrong_settings_are_explained(
        string sentence, string register, string? advertise, string? zone, int drainSeconds)
    {
        var services = new ServiceCollection().AddEtcdClient("127.0.0.1:1");
        var error = Assert.Throws<ArgumentException>(() => services.AddSampanDiscovery(options =>
        {
            (options.Register, options.Advertise, options.Zone) = (register, advertise, zone);
            options.DrainTime = TimeSpan.FromSeconds(drainSeconds);
        }));
        Assert.StartsWith(sentence, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_calls_have_an_order()
    {
        var services = new ServiceCollection();
        Assert.Contains(
            "call AddEtcdClient",
            Assert.Throws<InvalidOperationException>(() => services.AddSampanDiscovery()).Message,
            StringComparison.Ordinal);
        services.AddEtcdClient("127.0.0.1:1").AddSampanDiscovery();
        Assert.Equal(
            "AddSampanDiscovery can be called only once.",
            Assert.Throws<InvalidOperationException>(() => services.AddSampanDiscovery()).Message);
    }

    private static string Text(Uri uri) => uri.OriginalString;
}
