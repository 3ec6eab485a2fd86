using System.CommandLine;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Cli;
using Sampan.Io;
using Sampan.Protocol.Etcd;

namespace Sampan.Load.Regions;

/// <summary>Measures the time from the start of a put to its watcher, in the key-value store and in etcd.</summary>
internal static class WatchLatency
{
    private const int EtcdOffset = 10, WarmUpWrites = 1000, Writes = 500;

    /// <summary>The command line of this measurement.</summary>
    public static Command Command(Option<int> runs)
    {
        var command = new Command(
            "watch",
            "Measures the time from the start of a put to its watcher, with three members of Sampan and of etcd. The\n"
            + "clients of both use the leader.")
        {
            runs,
        };
        command.SetAction(async (parsed, cancellation) =>
            await Console.Out.WriteLineAsync(await RunAsync(parsed.GetValue(runs), cancellation), cancellation));
        return command;
    }

    private static async Task<string> RunAsync(int runs, CancellationToken cancellation)
    {
        using var sampan = new ServerCluster(Programs.Sampan);
        using var etcd = new ServerCluster(
            Programs.Etcd ?? throw new FileNotFoundException("etcd is not in the PATH."), offset: EtcdOffset);
        await Task.WhenAll(sampan.StartAsync(cancellation), etcd.StartAsync(cancellation));
        await using var client = new SampanClient([.. sampan.Members.Select(member => member.OriginalString)]);
        var store = client.KeyValues();
        using var channel = GrpcClient.Connect(await FindLeaderAsync(etcd, cancellation), receiveBytesMax: 1 << 20);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("e"), Value = ByteString.CopyFrom(new byte[256]) };
        (string Name, Func<IAsyncEnumerable<bool>> Watch, Func<Task> Put)[] systems =
        [
            (
                "Sampan, a key",
                () => store.WatchAsync("a", cancellation).Select(_ => true),
                () => store.PutAsync("a", put.Value.Memory, cancellation).AsTask()),
            (
                "Sampan, a prefix",
                () => store.WatchPrefixAsync("p/", cancellation).Select(_ => true),
                () => store.PutAsync("p/1", put.Value.Memory, cancellation).AsTask()),
            (
                "etcd, a key",
                () => WatchAsync(channel, put.Key),
                () => channel.CallAsync<PutRequest, PutResponse>(put, new(cancellationToken: cancellation))),
        ];
        var samples = Array.ConvertAll(systems, _ => new List<double[]>());
        for (var run = 0; run <= runs; run++)
        {
            for (var i = 0; i < systems.Length; i++)
            {
                var writes = run == 0 ? WarmUpWrites : Writes;
                samples[i].Add(await MeasureAsync(systems[i].Watch(), systems[i].Put, writes));
            }
        }

        return "| Watch | p50, ms | p99, ms |\n|---|--:|--:|\n"
            + string.Join('\n', systems.Select((system, i) => RowOf(system.Name, samples[i][1..])));
    }

    private static string RowOf(string name, List<double[]> runs) => string.Create(
        CultureInfo.InvariantCulture,
        $"| {name} | {RegionRun.Median(runs.Select(times => times[times.Length / 2])):N2} "
        + $"| {RegionRun.Median(runs.Select(times => times[times.Length * 99 / 100])):N2} |");

    // Returns the milliseconds of each write, in ascending order.
    private static async Task<double[]> MeasureAsync(IAsyncEnumerable<bool> results, Func<Task> put, int writes)
    {
        var time = new BootTimeProvider();
        var times = new double[writes];
        await using var watch = results.GetAsyncEnumerator();
        await watch.MoveNextAsync();
        for (var i = 0; i < writes; i++)
        {
            // The watcher is waiting when the write begins.
            var next = watch.MoveNextAsync();
            await Task.Delay(TimeSpan.FromMilliseconds(1), time);
            var begun = time.GetTimestamp();
            var written = put();
            times[i] = await next
                ? time.GetElapsedTime(begun).TotalMilliseconds
                : throw new InvalidOperationException("The watch has ended.");
            await written;
        }

        Array.Sort(times);
        return times;
    }

    // The first response confirms the watch.
    private static async IAsyncEnumerable<bool> WatchAsync(ChannelBase channel, ByteString key)
    {
        using var call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(Streams.Watch, host: null, default);
        await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key } });
        while (await call.ResponseStream.MoveNext())
        {
            yield return true;
        }
    }

    private static async Task<Uri> FindLeaderAsync(ServerCluster cluster, CancellationToken cancellation)
    {
        foreach (var member in cluster.Members)
        {
            using var channel = GrpcClient.Connect(member, receiveBytesMax: 1 << 20);
            var status = await channel.CallAsync<StatusRequest, StatusResponse>(
                new(), new(cancellationToken: cancellation));
            if (status.Leader == status.Header.MemberId)
            {
                return member;
            }
        }

        throw new InvalidOperationException("etcd has no leader.");
    }
}
