using System.Net;
using Sampan.Queue.Catalog;
using Sampan.Queue.Kafka;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: a client gets the addresses of the listener that it came through.</summary>
public sealed class ListenerTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-listeners-").FullName;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Members_and_the_coordinator_have_the_addresses_of_the_listener()
    {
        var ports = Ports.Take(3);
        var options = QueueMembers.OptionsOf(2, _folder);
        NamedListener[] named = [.. ((string[])["outside", "outside", "lone"]).Select((name, i) =>
            new NamedListener(name, new(IPAddress.Loopback, ports[i]), new($"{name}.example", 100 + i)))];
        await using var cluster = await TestCluster.StartAsync(
            [
                options[0] with { KafkaListeners = [named[0], named[2]] },
                options[1] with { KafkaListeners = [named[1]] },
            ]);
        var (member, queue) = (cluster.Stores[0], cluster.Stores[0].Server.Queue);
        await AskAsync(null, "3 0 #0", _ => queue.Catalog.Status is null ? [] : ["the queue has started"]);
        await QueueMembers.UntilAsync(() => queue.Catalog.View.Members.Count(one => one.Listeners is not null) == 2);

        Assert.Equal(["outside.example:100", "outside.example:101"], await ListAsync(named[0].Endpoint));
        Assert.Equal(["lone.example:102"], await ListAsync(named[2].Endpoint));
        Assert.Equal(
            options.Select(one => $"{one.KafkaEndpoint}").Order(StringComparer.Ordinal), await ListAsync(null));
        var coordinator = await AskAsync(named[0].Endpoint, "10 0 'g", response =>
            (response.ReadInt16(), response.ReadInt32(), response.ReadString()) is (0, _, var host) ? [host] : []);
        Assert.Equal(["outside.example"], coordinator);
        var problem = Assert.Single(Sampan.Server.Queue.QueuePart.FindMissingListeners(queue));
        Assert.Contains("listener lone", $"{problem}", StringComparison.Ordinal);

        Task<string[]> ListAsync(IPEndPoint? endpoint) => AskAsync(endpoint, "3 0 #0", response => response
            .ReadStructs(() => (response.ReadInt32(), response.ReadString(), response.ReadInt32()))
            .ConvertAll(one => $"{one.Item2}:{one.Item3}"));

        // A member without a leader closes connections, or names no address.
        async Task<string[]> AskAsync(IPEndPoint? endpoint, string request, Func<KafkaReader, List<string>> read)
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100), queue.Time);
            for (var tries = 0; tries < 1800; tries++, await timer.WaitForNextTickAsync())
            {
                using var socket = new KafkaSocket(member, endpoint);
                if (await Record.ExceptionAsync(() => socket.SendAsync(KafkaFrames.Request(request))) is null
                    && await socket.ReceiveAsync() is { } bytes && read(new(bytes.AsMemory(4), false)) is [_, ..] found)
                {
                    return [.. found.Order(StringComparer.Ordinal)];
                }
            }

            return [];
        }
    }

    [Fact]
    public void The_settings_pair_addresses_by_their_names()
    {
        var options = TestStore.From(
            (QueueSettings.Listen, "127.0.0.1:9092, b=[::1]:9094,a=127.0.0.1:9093"),
            (QueueSettings.Advertise, "a=kafka.example:443"));

        Assert.Equal(new DnsEndPoint("127.0.0.1", 9092), QueueSettings.AddressOf(options));
        Assert.Equal<KafkaListener>(
            [new("a", "kafka.example", 443), new("b", "::1", 9094)], QueueSettings.ListenersOf(options));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
