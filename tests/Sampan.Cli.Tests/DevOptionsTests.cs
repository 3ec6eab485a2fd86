using Sampan.Cli.Dev;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: the options of the three development stores match, whatever the ports.</summary>
public sealed class DevOptionsTests
{
    [Fact]
    public void Ports_follow_from_the_first()
    {
        var options = Enumerable.Range(0, 3).Select(store => DevCommand.OptionsOf(store, 2379, "data")).ToArray();
        Assert.Equal([2379, 22379, 32379], options.Select(each => each.ClientEndpoints[0].Port));
        Assert.Equal([2380, 22380, 32380], options.Select(each => each.PeerEndpoint.Port));
        Assert.All(options, each => each.Validate());
        Assert.Equal(3, options.Select(each => each.DataPath).Distinct().Count());
        Assert.Single(options.Select(each => each.ClusterId).Distinct());
    }

    /// <summary>
    /// Ports far above the first one would be in the range that the system uses for outgoing connections.
    /// </summary>
    [Theory]
    [InlineData(12379)]
    [InlineData(32761)]
    public void Other_ports_lie_together(int first)
    {
        var options = Enumerable.Range(0, 3).Select(store => DevCommand.OptionsOf(store, first, "data")).ToArray();
        Assert.Equal([first, first + 2, first + 4], options.Select(each => each.ClientEndpoints[0].Port));
        Assert.Equal([first + 1, first + 3, first + 5], options.Select(each => each.PeerEndpoint.Port));
        Assert.All(options, each => each.Validate());
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Each_store_has_its_own_port_for_Kafka_clients()
    {
        Assert.Equal([9000, 9001, 9002], DevCommand.KafkaPortsOf(2379, kafkaPort: 9000, nodes: 3));
        var chosen = DevCommand.KafkaPortsOf(12379, kafkaPort: 0, nodes: 5);
        Assert.Equal(5, chosen.Except([0, 9092]).Count());
        Assert.Equal(chosen[1], DevCommand.OptionsOf(1, 12379, "data", nodes: 5, chosen[1]).KafkaEndpoint?.Port);
    }

    [Fact]
    public void Five_stores_have_ports_of_their_own()
    {
        foreach (var port in (int[])[2379, 12379])
        {
            var options = Enumerable.Range(0, 5).Select(store => DevCommand.OptionsOf(store, port, "data", nodes: 5))
                .ToArray();
            Assert.Equal(10, options.SelectMany(each => (int[])[each.ClientEndpoints[0].Port, each.PeerEndpoint.Port])
                .Distinct().Count());
            Assert.All(options, each => Assert.Equal(5, each.Members.Count));
        }
    }

    [Fact]
    public void The_data_may_be_used_with_other_ports()
    {
        var (one, other) = (DevCommand.OptionsOf(1, 2379, "data"), DevCommand.OptionsOf(1, 4000, "data"));
        Assert.Equal(one.ClusterId, other.ClusterId);
        Assert.Equal(one.Self.Id, other.Self.Id);
        Assert.NotEqual(one.Self.PeerUrl, other.Self.PeerUrl);
    }
}
