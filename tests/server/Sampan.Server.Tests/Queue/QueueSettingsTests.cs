using System.Net;
using System.Net.Sockets;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: the settings of the queue give clients a usable address, and wrong ones are named.</summary>
public sealed class QueueSettingsTests
{
    [Theory]
    [InlineData("localhost:9092", "", "127.0.0.1", 9092)]
    [InlineData("0.0.0.0:9092", "", "sampan1.example", 9092)]
    [InlineData("0.0.0.0:9092", "kafka.example:443", "kafka.example", 443)]
    [InlineData("[::1]:9092", "[::1]:9093", "::1", 9093)]
    public void Clients_get_an_address_that_they_can_reach(string listen, string advertise, string host, int port)
    {
        var options = OptionsOf(
            (QueueSettings.Listen, listen),
            (QueueSettings.Advertise, advertise),
            ("advertise-client-urls", "http://sampan1.example:2379"));
        Assert.Equal(new DnsEndPoint(host, port), QueueSettings.AddressOf(options));
    }

    [Theory]
    [InlineData("9092", QueueSettings.Advertise, "", QueueSettings.Listen)]
    [InlineData("127.0.0.1:2379", QueueSettings.Advertise, "", QueueSettings.Listen)]
    [InlineData("", QueueSettings.Advertise, "kafka.example:9092", QueueSettings.Advertise)]
    [InlineData("127.0.0.1:9092", QueueSettings.Advertise, "kafka.example", QueueSettings.Advertise)]
    [InlineData("127.0.0.1:9092", QueueSettings.Advertise, "0.0.0.0:9092", QueueSettings.Advertise)]
    [InlineData("127.0.0.1:9092", QueueSettings.Advertise, "PLAINTEXT://kafka:9092", QueueSettings.Advertise)]
    [InlineData("127.0.0.1:9092", QueueSettings.Partitions, "-1", QueueSettings.Partitions)]
    [InlineData("127.0.0.1:9092", "max-request-bytes", "1MiB", "max-request-bytes")]
    [InlineData("127.0.0.1:9092", "max-request-bytes", "1048576", "max-request-bytes")]
    [InlineData("127.0.0.1:9092,127.0.0.1:9093", QueueSettings.Advertise, "", QueueSettings.Listen)]
    [InlineData("127.0.0.1:9092,a=127.0.0.1:9092", QueueSettings.Advertise, "", QueueSettings.Listen)]
    [InlineData("a=127.0.0.1:9092", QueueSettings.Advertise, "", QueueSettings.Listen)]
    [InlineData("127.0.0.1:9092,a=127.0.0.1:9093", QueueSettings.Advertise, "b=kafka:1", QueueSettings.Advertise)]
    [InlineData("127.0.0.1:9092", QueueSettings.SessionTimeout, "1s", QueueSettings.SessionTimeout)]
    public void A_wrong_setting_is_named(string listen, string setting, string value, string named)
    {
        var wrong = Assert.Throws<SettingException>(
            () => OptionsOf((QueueSettings.Listen, listen), (setting, value)));
        Assert.StartsWith($"--{named}", wrong.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_preferred_port_is_replaced_only_if_it_is_in_use()
    {
        var preferred = Ports.Take(2);
        using var other = new TcpListener(IPAddress.Loopback, preferred[0]);
        other.Start();
        var found = QueueSettings.FindFreePorts(preferred);
        Assert.DoesNotContain(found[0], preferred.Append(0));
        Assert.Equal(preferred[1], found[1]);
    }

    // An empty value stands for a setting that is not given.
    private static ServerOptions OptionsOf(params (string Name, string Value)[] flags) =>
        TestStore.From([.. flags.Where(flag => flag.Value.Length > 0)]);
}
