using System.CommandLine;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli;
using Sampan.Io;
using Sampan.Load.Regions;
using Sampan.Protocol.Etcd;

namespace Sampan.Load;

/// <summary>
/// Measures the time from `kill -9` of a leader to the first successful write by a client that is connected to the
/// other two members. Sampan and etcd run at the same time and lose their leaders alternately.
/// </summary>
internal sealed class Failover
{
    private const int ReceiveBytesMax = 1 << 20;
    private const double MedianMillisecondsMax = 150;

    // A write that is lost with the leader may be answered late or never, so new ones follow.
    private static readonly TimeSpan _writeInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(50);

    // More than two election timeouts: a restarted member does not vote before.
    private static readonly TimeSpan _rest = TimeSpan.FromSeconds(2.5);
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(30);

    private readonly BootTimeProvider _time = new();
    private readonly int _runs;

    private Failover(int runs) => _runs = runs;

    /// <summary>The command line of this measurement.</summary>
    public static Command Command()
    {
        var runs = new Option<int>("--runs")
        {
            Description = "How often each leader is killed.",
            DefaultValueFactory = _ => 20,
        };
        var command = new Command(
            "failover",
            "Measures the time from the end of the leader's process to the next successful write. Exit code 1 if\n"
            + $"Sampan's median is above {MedianMillisecondsMax} ms.")
        {
            runs,
        };
        command.SetAction((parsed, cancellation) => new Failover(parsed.GetValue(runs)).RunAsync(cancellation));
        return command;
    }

    private async Task<int> RunAsync(CancellationToken cancellation)
    {
        using var own = new ServerCluster(Programs.Sampan);
        using var etcd = Programs.Etcd is { } program ? new ServerCluster(program, offset: 10) : null;
        await own.StartAsync(cancellation);
        await (etcd?.StartAsync(cancellation) ?? Task.CompletedTask);
        var (ownTimes, etcdTimes) = (new List<double>(), new List<double>());
        for (var run = 0; run < _runs; run++)
        {
            ownTimes.Add(await MeasureAsync(own, cancellation));
            if (etcd is not null)
            {
                etcdTimes.Add(await MeasureAsync(etcd, cancellation));
            }
        }

        await Console.Out.WriteLineAsync(
            "| System | Median, ms | Shortest, ms | Longest, ms |\n|---|--:|--:|--:|", cancellation);
        await Console.Out.WriteLineAsync(Describe("Sampan", ownTimes), cancellation);
        if (etcdTimes.Count > 0)
        {
            await Console.Out.WriteLineAsync(Describe("etcd", etcdTimes), cancellation);
        }

        return RegionRun.Median(ownTimes) <= MedianMillisecondsMax ? 0 : 1;
    }

    private async Task<double> MeasureAsync(ServerCluster cluster, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(_limit);
        var channels = cluster.Members.Select(endpoint => GrpcClient.Connect(endpoint, ReceiveBytesMax)).ToArray();
        try
        {
            await LeaderOfAsync(channels, limit.Token);
            await Task.Delay(_rest, _time, limit.Token);
            var leader = await LeaderOfAsync(channels, limit.Token);
            var others = channels.Where((_, member) => member != leader).ToArray();
            var process = cluster.Processes.Running[leader];
            var begun = _time.GetTimestamp();
            process.Kill();
            await FirstWriteAsync(others, limit.Token);
            var elapsed = _time.GetElapsedTime(begun).TotalMilliseconds;
            cluster.Start(leader);
            return elapsed;
        }
        finally
        {
            Array.ForEach(channels, channel => channel.Dispose());
        }
    }

    private async Task FirstWriteAsync(GrpcChannel[] channels, CancellationToken cancellation)
    {
        var writes = new List<Task<bool>>();
        for (var i = 0; !writes.Exists(write => write is { IsCompletedSuccessfully: true, Result: true }); i++)
        {
            cancellation.ThrowIfCancellationRequested();
            writes.RemoveAll(write => write is { IsCompletedSuccessfully: true, Result: false });
            writes.Add(TryWriteAsync(channels[i % channels.Length], cancellation));
            await Task.WhenAny([Task.Delay(_writeInterval, _time, cancellation), .. writes]);
        }
    }

    private static async Task<bool> TryWriteAsync(GrpcChannel channel, CancellationToken cancellation)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("v") };
        try
        {
            await channel.CallAsync<PutRequest, PutResponse>(
                request, new CallOptions(cancellationToken: cancellation));
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    // Waits until all members know the same leader, and each of them can write. The client is connected to all then.
    private async Task<int> LeaderOfAsync(GrpcChannel[] channels, CancellationToken cancellation)
    {
        while (true)
        {
            var answers = await Task.WhenAll(
                channels.Select(channel => StatusOfAsync(channel, cancellation)));
            var leader = Array.FindIndex(
                answers, answer => answer is not null && answer.Leader == answer.Header.MemberId);
            if (leader >= 0 && Array.TrueForAll(answers, answer => answer?.Leader == answers[leader]?.Leader))
            {
                var writes = await Task.WhenAll(
                    channels.Select(channel => TryWriteAsync(channel, cancellation)));
                if (Array.TrueForAll(writes, isWritten => isWritten))
                {
                    return leader;
                }
            }

            await Task.Delay(_pollInterval, _time, cancellation);
        }
    }

    private static async Task<StatusResponse?> StatusOfAsync(GrpcChannel channel, CancellationToken cancellation)
    {
        try
        {
            return await channel.CallAsync<StatusRequest, StatusResponse>(
                new StatusRequest(), new CallOptions(cancellationToken: cancellation));
        }
        catch (RpcException)
        {
            return null;
        }
    }

    private static string Describe(string name, List<double> times) => string.Create(
        CultureInfo.InvariantCulture,
        $"| {name} | {RegionRun.Median(times):N0} | {times.Min():N0} | {times.Max():N0} |");
}
