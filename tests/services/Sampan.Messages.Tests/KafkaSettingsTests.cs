using Sampan.Messaging;

namespace Sampan.Messages.Tests;

/// <summary>The Kafka client uses the hosts, the user and the certificates of the connection to the cluster.</summary>
public sealed class KafkaSettingsTests
{
    private static readonly Uri[] _endpoints =
        [new("https://a:2379"), new("https://a:22379"), new("https://[::1]:2379")];

    [Fact]
    public void The_settings_follow_the_connection()
    {
        var cluster = new EtcdClientOptions { UserName = "ann", Password = "sesame", TrustedCaFile = "ca.pem" };
        var settings = KafkaSettings.Of([], cluster, _endpoints);
        Assert.Equal("a:9092,[::1]:9092", settings["bootstrap.servers"]);
        Assert.Equal(
            ("sasl_ssl", "PLAIN", "ann", "ca.pem"),
            (settings["security.protocol"], settings["sasl.mechanism"], settings["sasl.username"],
                settings["ssl.ca.location"]));
        Assert.Equal("b:1,c:2,d:3", KafkaSettings.Of([" b:1, c:2,", "d:3"], cluster, _endpoints)["bootstrap.servers"]);
    }

    [Theory]
    [InlineData("b")]
    [InlineData("b:99999")]
    [InlineData("http://b:9092")]
    public void A_wrong_address_is_named(string address) => Assert.StartsWith(
        $"SampanServices:Kafka contains \"{address}\"",
        Assert.Throws<ArgumentException>(() => KafkaSettings.Of([address], new(), _endpoints)).Message,
        StringComparison.Ordinal);
}
