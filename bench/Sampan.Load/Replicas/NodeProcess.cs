using System.Buffers.Binary;
using System.Globalization;
using DotNext.Net.Cluster.Consensus.Raft;
using Sampan.Cli.Bench;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Load.Replicas;

/// <summary>
/// The process of one member. It reads orders from standard input and writes one line for each: <c>leads</c>, or
/// <c>write 64 4</c> for writes by 64 callers for 4 seconds. The callers are in the process of the leader, as in a
/// service that embeds the library. The answers are <c>yes</c> or <c>no</c>, and <c>COUNT SECONDS P50 P99</c> with
/// latencies in milliseconds. <c>fill</c> writes each key once, <c>first</c> reads one key, and both answer
/// <c>done</c>. Its arguments are its number from 0, the three ports with commas, and its directory.
/// </summary>
internal sealed class NodeProcess
{
    /// <summary>The environment variable with the number of keys.</summary>
    public const string KeysVariable = "LOAD_KEYS";

    private const int KeyBytes = 8;
    private const int Fillers = 1024;

    private static readonly TimeSpan _lastAnswers = TimeSpan.FromSeconds(2);

    private readonly ulong _keys =
        ulong.Parse(Environment.GetEnvironmentVariable(KeysVariable) ?? "100000", CultureInfo.InvariantCulture);
    private readonly BootTimeProvider _time = new();
    private readonly INode _node;

    private NodeProcess(INode node) => _node = node;

    /// <summary>Runs a member until standard input ends.</summary>
    public static async Task RunAsync(string system, int member, int[] ports, string path)
    {
        await using var node = system switch
        {
            "sampan" => await SampanNode.StartAsync(member, ports, path),
            "typed" => await TypedNode.StartAsync(member, ports, path),
            "keys" => await KeyValueNode.StartAsync(member, ports, path),
            "dotnext" => await DotNextNode.StartAsync(member, ports, path),
            _ => throw new ArgumentException($"unknown system {system}", nameof(system)),
        };
        var process = new NodeProcess(node);
        while (await Console.In.ReadLineAsync() is { } order)
        {
            string answer;
            try
            {
                answer = await process.ObeyAsync(order.Split(' '));
            }
            catch (Exception failure)
                when (failure is RaftException or NotLeaderException or QuorumUnreachableException)
            {
                await Console.Error.WriteLineAsync($"\"{order}\" failed: {failure.Message}");
                answer = "failed";
            }

            await Console.Out.WriteLineAsync(answer);
        }
    }

    private async Task<string> ObeyAsync(string[] order)
    {
        if (order is ["leads"])
        {
            return _node.IsLeader ? "yes" : "no";
        }

        if (order is ["fill"])
        {
            await Task.WhenAll(Enumerable.Range(0, Fillers).Select(FillAsync));
            return "done";
        }

        if (order is ["first"])
        {
            await _node.ReadAsync(new byte[KeyBytes]);
            return "done";
        }

        var callers = int.Parse(order[1], CultureInfo.InvariantCulture);
        var duration = TimeSpan.FromSeconds(int.Parse(order[2], CultureInfo.InvariantCulture));
        return await MeasureAsync(order[0] is "write", callers, duration);
    }

    private async Task<string> MeasureAsync(bool writes, int callers, TimeSpan duration)
    {
        LatencyHistogram[] histograms = [.. Enumerable.Range(0, callers).Select(_ => new LatencyHistogram())];
        var begin = _time.GetTimestamp();
        Task[] calls = [.. histograms.Select((one, caller) => CallAsync(writes, caller, one, begin, duration))];
        var seconds = duration.TotalSeconds;
        try
        {
            await Task.WhenAll(calls).WaitAsync(duration + _lastAnswers, _time);
            seconds = _time.GetElapsedTime(begin).TotalSeconds;
        }
        catch (TimeoutException) when (_node is DotNextNode && !writes)
        {
            // Many reads of DotNext take most of a minute. Waiting for them would make its rate meaningless.
            await Task.WhenAll(calls.Where(call => call.IsCompleted));
            await Console.Error.WriteLineAsync($"{calls.Count(call => !call.IsCompleted)} calls have no answer yet.");
        }

        var all = new LatencyHistogram();
        foreach (var histogram in histograms)
        {
            all.Add(histogram);
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{all.Count} {seconds:F3} {all.Quantile(0.5):F3} {all.Quantile(0.99):F3}");
    }

    private async Task FillAsync(int caller)
    {
        var pair = new byte[KeyBytes + _node.ValueBytes];
        for (var key = (ulong)caller; key < _keys; key += Fillers)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(pair, key);
            await _node.WriteAsync(pair);
        }
    }

    private async Task CallAsync(bool writes, int caller, LatencyHistogram latencies, long begin, TimeSpan duration)
    {
        await Task.Yield();
        var pair = new byte[writes ? KeyBytes + _node.ValueBytes : KeyBytes];
        var key = (ulong)caller * 7919;
        for (var now = begin; _time.GetElapsedTime(begin, now) < duration;)
        {
            key = ((key * 6364136223846793005) + 1442695040888963407) >> 1;
            BinaryPrimitives.WriteUInt64LittleEndian(pair, key % _keys);
            if (writes)
            {
                await _node.WriteAsync(pair);
            }
            else
            {
                await _node.ReadAsync(pair);
            }

            var end = _time.GetTimestamp();
            latencies.Add((long)_time.GetElapsedTime(now, end).TotalMicroseconds);
            now = end;
        }
    }
}
