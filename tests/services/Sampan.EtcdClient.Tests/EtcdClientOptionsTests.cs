using Sampan.Connections;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: addresses work as people write them, and a wrong setting is named.</summary>
public sealed class EtcdClientOptionsTests
{
    [Theory]
    [InlineData("http://127.0.0.1:2379/")]
    [InlineData("http://10.0.0.1:2379/", "10.0.0.1:2379")]
    [InlineData("http://10.0.0.1:2379/", " http://10.0.0.1:2379/ ")]
    [InlineData("http://a:1/ http://b:2/", "a:1, b:2,")]
    [InlineData("http://a:1/ https://b:2/", "http://a:1", "https://b:2", "a:1")]
    public void Addresses_are_read(string expected, params string[] endpoints)
    {
        var options = new EtcdClientOptions { Endpoints = endpoints };
        options.Validate();
        Assert.Equal(expected, string.Join(' ', EndpointAddress.AllOf(options)));
    }

    [Theory]
    [InlineData("Endpoints:1 is \"ftp://b\"; it must be an address like http://10.0.0.1:2379.", "a:1", "ftp://b")]
    [InlineData("Endpoints:0 is \"http://a/b\"; it must be an address like http://10.0.0.1:2379.", "http://a/b")]
    public void A_wrong_address_is_named(string message, params string[] endpoints) =>
        Refuses(message, new EtcdClientOptions { Endpoints = endpoints });

    [Fact]
    public void Other_wrong_settings_are_named()
    {
        Refuses("Password is missing; UserName needs it.", new() { UserName = "ann" });
        Refuses("UserName is missing; Password needs it.", new() { Password = "x" });
        Refuses("KeyFile is missing; CertificateFile needs it.", new() { CertificateFile = "x" });
        Refuses(
            "TrustedCaFile is given, but no endpoint uses TLS; write the endpoints with https://.",
            new() { TrustedCaFile = "x", Endpoints = ["http://a:1"] });
        Refuses(
            "SessionTtl is \"00:00:04\"; it must be from 00:00:05 to 00:05:00.",
            new() { SessionTtl = TimeSpan.FromSeconds(4) });
        Refuses(
            "RequestTimeout is \"-00:00:01\"; it must be at least 0 and at most 00:15:00.",
            new() { RequestTimeout = TimeSpan.FromSeconds(-1) });
    }

    [Fact]
    public void A_file_that_cannot_be_read_is_named()
    {
        var error = Assert.Throws<ArgumentException>(
            () => new EtcdConnection(new EtcdClientOptions { TrustedCaFile = "nowhere.pem" }));
        Assert.StartsWith("TrustedCaFile is \"nowhere.pem\"", error.Message, StringComparison.Ordinal);
    }

    private static void Refuses(string message, EtcdClientOptions options)
    {
        var error = Assert.Throws<ArgumentException>(options.Validate);
        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
    }
}
