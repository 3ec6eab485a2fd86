using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Cli;
using Sampan.Io;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport.Processes;

namespace Sampan.Load.Overload;

/// <summary>Loads a new cluster of three members with 512 MiB each, and prints the rows of its results.</summary>
internal sealed class OverloadRun : IDisposable
{
    /// <summary>The first lines of the table.</summary>
    public const string Head =
        "| System | Load | Sent per second | Succeeded per second | Of the best rate | p99, ms "
        + "| p99 with the onset, ms | Refused | p99 of refusals, ms | Unknown | Peak memory, MiB |\n"
        + "|---|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|";

    private const int Members = 3, Connections = 6, StreamsMax = 4000;

    // A member needs about two seconds to tell an overload from a burst, and then works off the calls in the network.
    private const int OnsetSeconds = 6;
    private const int WarmingSeconds = 3;

    private readonly BootTimeProvider _time = new();
    private readonly MemoryLimit _memory = new(Members, 512 << 20);
    private readonly ServerCluster _cluster;
    private readonly string _system;
    private readonly int _seconds;

    /// <summary>Creates a run whose loads are measured for so many seconds.</summary>
    public OverloadRun(string system, string program, int seconds)
    {
        _system = system;
        _seconds = seconds;
        _cluster = new ServerCluster(program) { Configure = Limit };
    }

    /// <inheritdoc cref="MemoryLimit.IsEnforced"/>
    public bool IsMemoryEnforced => _memory.IsEnforced;

    /// <summary>Finds the best rate of some writes, and then sends 2 and 10 times as many.</summary>
    public async Task WriteAsync(Workload writes, CancellationToken cancellation)
    {
        await _cluster.StartAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var compacting = CompactAsync(stop.Token);
        await SendAsync(double.PositiveInfinity, callers: 60, WarmingSeconds + _seconds);
        EndedCall[][] limited =
        [
            await SendAsync(double.PositiveInfinity, callers: 60, _seconds),
            await SendAsync(double.PositiveInfinity, callers: 600, _seconds),
        ];
        var fastest = limited.OrderBy(calls => RateOf(calls, from: 0)).Last();
        var best = Math.Max(1, RateOf(fastest, from: 0));
        await PrintAsync($"{writes.Name}, best rate", fastest, from: 0, best);
        foreach (var factor in (int[])[2, 10])
        {
            var calls = await SendAsync(factor * best, Connections * StreamsMax, OnsetSeconds + _seconds);
            await PrintAsync($"{writes.Name}, {factor} times", calls, OnsetSeconds, best);
        }

        await stop.CancelAsync();
        await compacting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task<EndedCall[]> SendAsync(double rate, int callers, int seconds)
        {
            var load = new CallLoad(writes.Path, writes.Requests, rate / Connections, callers / Connections);
            var all = await Task.WhenAll(Enumerable.Range(0, Connections)
                .Select(connection => CallAsync(connection % Members, load, seconds, cancellation)));
            return [.. all.SelectMany(calls => calls)];
        }
    }

    /// <summary>Measures a careful client beside ten that request 600 values of 1 MB, and read nothing.</summary>
    public async Task ReadAsync(CancellationToken cancellation)
    {
        await _cluster.StartAsync(cancellation);
        var key = ByteString.CopyFromUtf8("large");
        using var channel = GrpcClient.Connect(_cluster.Members[0], receiveBytesMax: 1 << 20);
        await channel.CallAsync<PutRequest, PutResponse>(
            new PutRequest { Key = key, Value = ByteString.CopyFrom(new byte[1_000_000]) },
            new CallOptions(cancellationToken: cancellation));
        var get = new RangeRequest { Key = key }.ToByteArray();
        var gets = new CallLoad("/etcdserverpb.KV/Range", [get], Rate: 5, StreamsMax);
        var puts = new CallLoad(Workload.Puts.Path, Workload.Puts.Requests, Rate: 100, StreamsMax);
        var careful = Task.WhenAll(
            CallAsync(member: 0, puts, WarmingSeconds + _seconds, cancellation),
            CallAsync(member: 0, gets, WarmingSeconds + _seconds, cancellation));
        await Task.Delay(TimeSpan.FromSeconds(WarmingSeconds), _time, cancellation);

        var unread = gets with { Rate = double.PositiveInfinity, OpenMax = 60 };
        FrameClient[] slow = [.. Enumerable.Range(0, 10).Select(_ => new FrameClient(unread))];
        await Task.WhenAll(slow.Select(client => client.BeginUnreadAsync(_cluster.Members[0], cancellation)));
        var calls = await careful;
        await PrintAsync("puts beside unread responses", [.. calls[0]], WarmingSeconds, best: null);
        await PrintAsync("gets of 1 MB beside unread responses", [.. calls[1]], WarmingSeconds, best: null);
        Array.ForEach(slow, client => client.Dispose());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _cluster.Dispose();
        _memory.Dispose();
    }

    private static double? P99Of(EndedCall[] calls, Outcome outcome)
    {
        double[] all = [.. calls.Where(call => call.Outcome == outcome).Select(call => call.End - call.Due).Order()];
        return all.Length == 0 ? null : 1000 * all[(int)(all.Length * 0.99)];
    }

    private void Limit(int member, ProcessStartInfo start)
    {
        string[] command = [.. _memory.PrefixOf(member), start.FileName, .. start.ArgumentList];
        start.FileName = command[0];
        start.ArgumentList.Clear();
        Array.ForEach(command[1..], start.ArgumentList.Add);
    }

    private async Task<List<EndedCall>> CallAsync(
        int member, CallLoad load, int seconds, CancellationToken cancellation)
    {
        using var client = new FrameClient(load);
        return await client.RunAsync(_cluster.Members[member], seconds, cancellation);
    }

    // Without compactions, the history of the keys would fill the memory within seconds.
    private async Task CompactAsync(CancellationToken stop)
    {
        using var channel = GrpcClient.Connect(_cluster.Members[0], receiveBytesMax: 1 << 20);
        var options = new CallOptions(cancellationToken: stop);
        var read = new RangeRequest { Key = ByteString.CopyFromUtf8("k") };
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), _time);
        while (await timer.WaitForNextTickAsync(stop))
        {
            try
            {
                var now = await channel.CallAsync<RangeRequest, RangeResponse>(read, options);
                await channel.CallAsync<CompactionRequest, CompactionResponse>(
                    new CompactionRequest { Revision = now.Header.Revision }, options);
            }
            catch (RpcException)
            {
                // The server is overloaded, or has nothing to compact.
            }
        }
    }

    private double RateOf(EndedCall[] calls, int from) =>
        calls.Count(call => call.Outcome == Outcome.Succeeded && call.End >= from && call.End < from + _seconds)
        / (double)_seconds;

    private async Task PrintAsync(string load, EndedCall[] calls, int from, double? best)
    {
        var measured = Array.FindAll(calls, call => call.Due >= from);
        var rate = RateOf(calls, from);
        await Console.Out.WriteLineAsync(string.Create(
            CultureInfo.InvariantCulture,
            $"| {_system} | {char.ToUpperInvariant(load[0])}{load[1..]} | {calls.Length / (from + _seconds):N0} "
            + $"| {rate:N0} | {rate / best:F2} | {P99Of(measured, Outcome.Succeeded):N0} "
            + $"| {P99Of(from == OnsetSeconds ? calls : [], Outcome.Succeeded):N0} "
            + $"| {calls.Count(call => call.Outcome == Outcome.Refused):N0} | {P99Of(measured, Outcome.Refused):N0} "
            + $"| {calls.Count(call => call.Outcome == Outcome.Unknown):N0} | {DescribeMemory()} |"));
    }

    private string DescribeMemory()
    {
        try
        {
            var bytes = _cluster.Processes.Running.Max(process => process.PeakWorkingSet64);
            return (bytes >> 20).ToString(CultureInfo.InvariantCulture);
        }
        catch (Exception failure) when (failure is InvalidOperationException or ArgumentException)
        {
            // The second exception is that of a member which has exited just now.
            return "a member has exited";
        }
    }
}
