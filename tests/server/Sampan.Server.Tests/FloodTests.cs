using System.Globalization;
using Google.Protobuf;
using Sampan.Protocol.Etcd;
using Sampan.Server.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.TestSupport.Network;
using Xunit.Abstractions;

namespace Sampan.Server.Tests;

/// <summary>
/// Purpose: a client that makes endless calls, and resets them or lets them wait, uses a limited amount of memory, does
/// not block other clients, and leaves nothing behind. SAMPAN_FUZZ sets the number of calls of each attacker.
/// </summary>
[Collection(MemoryIsMeasured.Name)]
[Trait("Level", "Slow")]
public sealed class FloodTests : IDisposable
{
    private const int Attackers = 4;
    private const int Batch = 100;

    // An ended call leaves no memory in use. The rest are pools that were filled.
    private const long LeftBytesMax = 64L << 20;

    private const long CallBytesMax = 24 * 1024;

    private static readonly int Calls =
        int.TryParse(Environment.GetEnvironmentVariable("SAMPAN_FUZZ"), CultureInfo.InvariantCulture, out var count)
            ? count
            : 1_000;

    // A connection allows 4,096 concurrent calls.
    private static readonly int Waiting = Math.Min(Calls, 4_000);

    private static readonly PutRequest _put = new()
    {
        Key = ByteString.CopyFromUtf8("flood"),
        Value = ByteString.CopyFrom(new byte[200]),
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-flood-").FullName;
    private readonly ITestOutputHelper _output;

    public FloodTests(ITestOutputHelper output) => _output = output;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>
    /// Calls that are reset immediately, on connections that are opened again when the server closes them.
    /// </summary>
    [Fact]
    public async Task Rapid_resets_harm_nobody()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("key", "value");
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var address = new Uri(store.Options.ClientUrls[0]);
        var flood = Task.WhenAll(Enumerable.Range(0, Attackers).Select(_ => ResetAsync(address)));
        var served = 0;
        while (!flood.IsCompleted || served < 10)
        {
            await store.PutAsync("key", $"{++served}");
            Assert.Equal($"{served}", await store.GetAsync("key"));
        }

        await flood;
        Assert.True((await store.Http.GetAsync("/health")).IsSuccessStatusCode);
        var left = GC.GetTotalMemory(forceFullCollection: true) - before;
        _output.WriteLine($"{Attackers * Calls} resets left {left} bytes; {served} puts were served meanwhile");
        Assert.InRange(left, long.MinValue, LeftBytesMax);
    }

    /// <summary>There is no leader, so every call waits. Later there is a quorum again.</summary>
    [Fact]
    public async Task Calls_that_wait_for_a_leader_take_little_and_are_answered()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(options);
        var store = cluster.Stores[0];
        await store.PutAsync("key", "value");
        await Task.WhenAll(cluster.Stores.Select(each => each.Lines.WhenAsync("published as")));
        await cluster.Stores[1].DisposeAsync();
        await cluster.Stores[2].DisposeAsync();

        var before = GC.GetTotalMemory(forceFullCollection: true);
        var floods = new List<Http2Connection>();
        for (var i = 0; i < Attackers; i++)
        {
            floods.Add(await WaitingAsync(new Uri(store.Options.ClientUrls[0])));
        }

        var held = GC.GetTotalMemory(forceFullCollection: true) - before;
        _output.WriteLine($"{Attackers * Waiting} calls that wait hold {held} bytes");
        Assert.InRange(held, long.MinValue, LeftBytesMax + (Attackers * Waiting * CallBytesMax));

        // Requests that need no quorum are answered in the meantime.
        var local = new RangeRequest { Key = ByteString.CopyFromUtf8("key"), Serializable = true };
        var read = await store.CallAsync<RangeRequest, RangeResponse>(local);
        Assert.Equal("value", read.Kvs[0].Value.ToStringUtf8());
        Assert.False((await store.Http.GetAsync("/health")).IsSuccessStatusCode);

        await using var back = await new TestStore(options[1]).StartAsync();
        await store.PutAsync("key", "after");
        Assert.Equal("after", await back.GetAsync("key"));
        foreach (var flood in floods)
        {
            for (var call = 0; call < Waiting; call++)
            {
                // The call succeeded or timed out.
                Assert.True((await flood.ReadAnswerAsync((2 * call) + 1)).Headers["grpc-status"] is "0" or "14");
            }

            await flood.DisposeAsync();
        }

        var left = GC.GetTotalMemory(forceFullCollection: true) - before;
        _output.WriteLine($"when all are answered {left} bytes are left");
        Assert.InRange(left, long.MinValue, LeftBytesMax);
    }

    private static async Task ResetAsync(Uri address)
    {
        for (var made = 0; made < Calls;)
        {
            await using var connection = await Http2Connection.OpenAsync(address);
            for (var stream = 1; made < Calls && !connection.Closed.IsCompleted; made += Batch)
            {
                var frames = new List<byte>();
                for (var i = 0; i < Batch; i++, stream += 2)
                {
                    frames.AddRange(Call(stream));
                    frames.AddRange(Http2Connection.Frame(Http2Connection.ResetStream, 0, stream, [0, 0, 0, 8]));
                }

                await connection.SendRawAsync([.. frames]);
            }
        }
    }

    private static async Task<Http2Connection> WaitingAsync(Uri address)
    {
        var connection = await Http2Connection.OpenAsync(address);
        for (var call = 0; call < Waiting; call++)
        {
            await connection.SendRawAsync(Call((2 * call) + 1));
        }

        await connection.PingAsync();
        return connection;
    }

    private static byte[] Call(int stream)
    {
        var headers = Http2Connection.CallHeaders("Put");
        headers[2] = new(":path", "/etcdserverpb.KV/Put");
        return
        [
            .. Http2Connection.Frame(Http2Connection.Head, Http2Connection.EndHeaders, stream, Hpack.Encode(headers)),
            .. Http2Connection.Frame(
                Http2Connection.Data, Http2Connection.EndStream, stream, Http2Connection.Prefixed(_put.ToByteArray())),
        ];
    }
}
