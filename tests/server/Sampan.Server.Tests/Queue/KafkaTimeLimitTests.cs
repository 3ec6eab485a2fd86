using System.IO.Pipelines;
using Sampan.Model;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Connections;
using Sampan.TestClusters;
using Sampan.Testing;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: no request waits forever, neither for its client nor for the other members.</summary>
public sealed class KafkaTimeLimitTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-waits-").FullName;

    [Theory]
    [InlineData(new byte[0], 600)]
    [InlineData(new byte[] { 0, 0, 0x27, 0x10, 0 }, 30)]
    public async Task A_silent_client_is_disconnected_and_its_memory_returns(byte[] sent, int seconds)
    {
        var (time, pipe) = (new ManualTime(), new Pipe());
        var service = new KafkaService([], time, requestsBytesMax: 10_000);
        await pipe.Writer.WriteAsync(sent);
        var served = service.ServeAsync(pipe.Reader.AsStream(), new KafkaFrames.Root(), "host", CancellationToken.None);

        time.Advance(TimeSpan.FromSeconds(seconds - 1));
        Assert.False(served.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Null(await served);
        Assert.True(service.Requests.TakeAsync(10_000, CancellationToken.None).AsTask().IsCompleted);
    }

    [Fact]
    public void Metadata_waits_for_a_leader_only_while_an_election_is_recent()
    {
        var (time, region) = (new ManualTime(), new GroupId(7));
        var regions = new LeaderlessRegions(TimeSpan.FromSeconds(1), time);
        (int Seconds, bool HasLeader, bool Waits)[] steps =
        [
            (0, false, true), (2, false, true), (1, false, false), (59, false, false), (60, false, true),
            (9, true, false), (0, false, true),
        ];
        foreach (var (seconds, hasLeader, waits) in steps)
        {
            time.Advance(TimeSpan.FromSeconds(seconds));
            Assert.Equal(waits, regions.IsElecting(region, hasLeader));
        }
    }

    // The other members could have elected a leader, and accepted further messages and offsets.
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_leader_that_is_cut_off_answers_with_errors_that_clients_retry()
    {
        await using var cluster = await TestCluster.StartAsync(QueueMembers.OptionsOf(3, _folder));
        using (var producer = QueueMembers.Producer(QueueMembers.AddressOf(cluster.Stores)))
        {
            await producer.ProduceAsync("orders", new() { Value = "first" });
        }

        TestStore? leader = null;
        await QueueMembers.UntilAsync(() => (leader = cluster.Stores.FirstOrDefault(Leads)) is not null);
        Assert.NotNull(leader);
        using (var socket = new KafkaSocket(leader))
        {
            // A member needs a majority for its first request, because it reads the users and the catalog.
            await socket.CallAsync("3 1 #0");
        }

        await Task.WhenAll(cluster.Stores.Except([leader]).Select(other => other.DisposeAsync().AsTask()));

        // One region keeps its majority, as in a large cluster. Otherwise the member would close the connections.
        await leader.Server.Host.Groups!.CreateAsync(
            new GroupId(leader.Server.Queue.Range.Last),
            Composition.StoreHost.VotersOn([leader.Options.Self.Id]),
            CancellationToken.None);

        var errors = await Task.WhenAll(
            AskAsync(leader, "1 4 i-1 i0 i0 i999 b0 #1 'orders #1 i0 l5 i999", errorPosition: 28),
            AskAsync(leader, "2 1 i-1 #1 'orders #1 i0 l-1", errorPosition: 24),
            AskAsync(leader, "9 2 'packing #1 'orders #1 i0", errorPosition: ^2),
            AskAsync(leader, "0 3 null h-1 i0 #1 'orders #1 i0 *", errorPosition: 24));

        var (fetch, listOffsets, offsetFetch, produce) = (errors[0], errors[1], errors[2], errors[3]);
        Assert.Equal(KafkaError.NotLeaderOrFollower, fetch);
        Assert.Equal(KafkaError.NotLeaderOrFollower, listOffsets);
        Assert.Null(offsetFetch);
        Assert.True(produce is KafkaError.RequestTimedOut or KafkaError.NotLeaderOrFollower, $"{produce}");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static bool Leads(TestStore member) => member.Server.Queue.Catalog.View.FindTopic("orders") is { } topic
        && member.Server.Queue.Leads(new GroupId(topic.Regions[0]));

    // Returns null if the member closes the connection.
    private static async Task<KafkaError?> AskAsync(TestStore member, string request, Index errorPosition)
    {
        using var socket = new KafkaSocket(member);
        await socket.SendAsync(KafkaFrames.Request(request));
        var response = await socket.ReceiveAsync();
        return response is null
            ? null
            : (KafkaError)new KafkaReader(response.AsMemory(errorPosition), isFlexible: false).ReadInt16();
    }
}
