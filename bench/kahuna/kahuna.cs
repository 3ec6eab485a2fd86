#!/usr/bin/env dotnet
#:package Kahuna.Core@1.14.9
#:property ServerGarbageCollection=true
#:property ConcurrentGarbageCollection=false
// Measures puts of three embedded nodes of Kahuna for `load regions` (see EmbeddedStores.cs), which describes
// the arguments and the output. The nodes have their logs and data in RocksDB, and otherwise the default options. They
// exchange messages in memory.
using System.Diagnostics;
using System.Globalization;
using Kahuna;
using Kahuna.Server.Communication.Internode;
using Kahuna.Shared.KeyValue;
using Kommander;
using Kommander.Communication.Memory;
using Kommander.Discovery;
using Kommander.Time;

const int Keys = 100_000;
const int ValueBytes = 100;

var duration = TimeSpan.FromSeconds(double.Parse(args[1], CultureInfo.InvariantCulture));
var (requests, messages) = (new MemoryInterNodeCommmunication(), new InMemoryCommunication());
int[] numbers = [1, 2, 3];
var nodes = numbers.Select(Create).ToDictionary(node => node.Raft.GetLocalEndpoint());
requests.SetNodes(nodes.ToDictionary(node => node.Key, node => node.Value.Kahuna));
messages.SetNodes(nodes.ToDictionary(node => node.Key, node => node.Value.Raft));
await Task.WhenAll(nodes.Values.Select(node => node.StartAsync()));
foreach (var callers in args[2..].Select(text => int.Parse(text, CultureInfo.InvariantCulture)))
{
    var leader = nodes[await nodes.Values.First().Raft.WaitForLeader(1, CancellationToken.None)].Kahuna;
    var (clock, cpu) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime);
    var results = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => PutAsync(leader, clock)));
    var (seconds, used) = (clock.Elapsed.TotalSeconds, (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds);
    double[] all = [.. results.SelectMany(result => result.Latencies).Order()];
    Console.WriteLine(
        $"{callers}: {all.Length / seconds} {all[all.Length / 2]} {all[(int)(all.Length * 0.99)]} "
        + $"{all[(int)(all.Length * 0.999)]} {used / all.Length} {results.Sum(result => result.Failed)}");
}

// The ports only name the nodes.
EmbeddedKahunaNode Create(int number) => new(
    new EmbeddedKahunaOptions
    {
        NodeName = $"node{number}",
        NodeId = number,
        Port = number,
        Storage = "rocksdb",
        StoragePath = Path.Combine(args[0], $"data{number}"),
        WalStorage = "rocksdb",
        WalPath = Path.Combine(args[0], $"log{number}"),
    },
    requests,
    messages,
    new StaticDiscovery(
        [.. numbers.Where(other => other != number).Select(other => new RaftNode($"localhost:{other}"))]));

async Task<(List<double> Latencies, int Failed)> PutAsync(IKahuna leader, Stopwatch clock)
{
    await Task.Yield();
    var (latencies, failed) = (new List<double>(), 0);
    while (clock.Elapsed is var begin && begin < duration)
    {
        var (key, value) = ($"k{Random.Shared.Next(Keys):D15}", new byte[ValueBytes]);
        Random.Shared.NextBytes(value);
        KeyValueResponseType answer;
        do
        {
            (answer, _, _) = await leader.LocateAndTrySetKeyValue(
                HLCTimestamp.Zero, key, value, null, 0, KeyValueFlags.Set, 0, KeyValueDurability.Persistent, default);

            // A refused caller pauses, or its retries would take CPU time from the nodes that are measured.
            await Task.Delay(answer == KeyValueResponseType.Set ? 0 : 1);
        }
        while (answer == KeyValueResponseType.MustRetry && clock.Elapsed < 2 * duration);
        if (answer == KeyValueResponseType.Set)
        {
            latencies.Add((clock.Elapsed - begin).TotalMilliseconds);
        }
        else
        {
            failed++;
        }
    }

    return (latencies, failed);
}
