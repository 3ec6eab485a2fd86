using Sampan.Base;
using Sampan.Load.Kit;
using Sampan.Load.Regions;
using Sampan.TestSupport.Processes;

namespace Sampan.Load.Queues;

/// <summary>
/// Measures small writes beside bulk work. They begin at a fixed rate, because a caller that waits for each write would
/// send most of them in the quiet moments.
/// </summary>
internal sealed class Neighbors(RegionRun run, RegionCluster cluster, EtcdConnection etcd)
{
    private const string Topic = "bulk", Loops = "two CPU loops", Producer = "a producer";
    private const int Partitions = 12, Messages = 150_000, ImportedKeys = 50_000, Replaced = 2;

    private readonly List<(string Work, double Etcd, double Keys, double Seconds)> _results = [];
    private int _puts;

    /// <summary>Returns the median times of puts, as multiples of those beside two CPU loops.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartWithQueueAsync(run);
        using var etcd = new EtcdConnection(new EtcdClientOptions { Endpoints = [RegionCluster.AddressOf(0)] });
        var file = Path.GetTempFileName();
        try
        {
            var (random, value) = (new Prng(1), new byte[750]);
            var lines = Enumerable.Range(0, ImportedKeys).Select(number =>
            {
                random.Fill(value);
                return FormattableString.Invariant($"k{number:D9}\t{Convert.ToBase64String(value)}");
            });
            await File.WriteAllLinesAsync(file, lines, run.Cancellation);
            return await new Neighbors(run, cluster, etcd).MeasureAsync(file);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private async Task<IReadOnlyList<Figure>> MeasureAsync(string file)
    {
        await KafkaClients.CreateTopicAsync(Topic, Partitions, run.Cancellation);
        await cluster.Store.PutAsync("a", "1");
        await etcd.WriteAsync(new EtcdTransaction().Put("a", "1", 0), run.Cancellation);
        await ProduceAsync();
        var alone = new List<double>();
        for (var round = 0; round < run.Runs; round++)
        {
            // Members hold large batches back for five seconds after the last write of a key.
            await Task.Delay(TimeSpan.FromSeconds(6), run.Time, run.Cancellation);
            var begun = run.Time.GetTimestamp();
            await ProduceAsync();
            alone.Add(run.Time.GetElapsedTime(begun).TotalSeconds);
            run.Note($"the producer alone: {Messages / alone[^1]:N0} messages a second");
            await ProbeAsync(Loops, Task.WhenAll(SpinAsync(), SpinAsync()));
            await ProbeAsync(Producer, ProduceAsync());
            await ProbeAsync("an import", ImportAsync(file));
        }

        var before = await cluster.ReadStoresAsync();
        cluster.Kill(Replaced);
        await cluster.ReplaceAsync(Replaced);
        await ProbeAsync("the copying of regions", cluster.AwaitRepairAsync(before));
        var medians = _results.GroupBy(one => one.Work, StringComparer.Ordinal).Select(all => (
            Work: all.Key,
            Etcd: RegionRun.Median(all.Select(one => one.Etcd)),
            Keys: RegionRun.Median(all.Select(one => one.Keys)))).ToArray();
        var shared = _results.Where(one => one.Work is Producer).Select(one => one.Seconds);
        return
        [
            new("Rate of the producer", RegionRun.Median(alone) / RegionRun.Median(shared), 0.9, "x")
            {
                IsMinimum = true,
            },
            .. medians.Skip(1).SelectMany(one => new Figure[]
            {
                new($"Latency of an etcd put beside {one.Work}", one.Etcd / medians[0].Etcd, 4, "x"),
                new($"Latency of a key-value put beside {one.Work}", one.Keys / medians[0].Keys, 4, "x"),
            }),
        ];
    }

    private Task ProduceAsync() => KafkaClients.FillAsync(Topic, Partitions, Messages, run.Cancellation);

    private Task SpinAsync() => RunAsync(
        "timeout", 124, FormattableString.Invariant($"{run.Duration.TotalSeconds}"), "sh", "-c", "while :; do :; done");

    private Task ImportAsync(string file) =>
        RunAsync(Programs.Sampan, 0, "kv", "import", file, "--endpoints", RegionCluster.AddressOf(0));

    private async Task RunAsync(string program, int exitCode, params string[] arguments)
    {
        var (code, _, error) = await ChildProcess.RunAsync(new(program, arguments), cancellation: run.Cancellation);
        if (code != exitCode)
        {
            throw new InvalidOperationException($"{program} has failed: {error}");
        }
    }

    private async Task ProbeAsync(string name, Task work)
    {
        var (begun, ofEtcd, ofKeys) = (run.Time.GetTimestamp(), new List<Task<double>>(), new List<Task<double>>());
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(25), run.Time);
        do
        {
            var key = FormattableString.Invariant($"a{_puts++}");
            ofEtcd.Add(TimeAsync(() => etcd.WriteAsync(new EtcdTransaction().Put(key, "1", 0), run.Cancellation)));
            await timer.WaitForNextTickAsync(run.Cancellation);
            ofKeys.Add(TimeAsync(() => cluster.Store.PutAsync(key, "1").AsTask()));
        }
        while (await timer.WaitForNextTickAsync(run.Cancellation) && !work.IsCompleted);

        var seconds = run.Time.GetElapsedTime(begun).TotalSeconds;
        await work;
        var etcdPut = RegionRun.Median(await Task.WhenAll(ofEtcd));
        var keyPut = RegionRun.Median(await Task.WhenAll(ofKeys));
        _results.Add((name, etcdPut, keyPut, seconds));
        run.Note($"beside {name} ({seconds:F1} s): etcd put {etcdPut:F1} ms, key-value put {keyPut:F1} ms");
    }

    private async Task<double> TimeAsync(Func<Task> put)
    {
        var begun = run.Time.GetTimestamp();
        await put();
        return run.Time.GetElapsedTime(begun).TotalMilliseconds;
    }
}
