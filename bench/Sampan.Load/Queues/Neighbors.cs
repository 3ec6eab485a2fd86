using Sampan.Base;
using Sampan.Load.Kit;
using Sampan.Load.Regions;
using Sampan.TestSupport.Processes;

namespace Sampan.Load.Queues;

/// <summary>
/// Measures small writes beside bulk work. They begin at a fixed rate, because a caller that waits for each write would
/// send most of them in the quiet moments. Puts to a separate cluster show what the shared machine costs.
/// </summary>
internal sealed class Neighbors(RegionRun run, RegionCluster cluster, EtcdConnection etcd, EtcdConnection separate)
{
    private const string Topic = "bulk", Producer = "a producer";
    private const int Partitions = 12, Messages = 150_000, ImportedKeys = 50_000, Replaced = 2, SeparatePorts = 10;

    private readonly List<(string Work, double[][] Puts, double Seconds)> _results = [];
    private int _puts;

    /// <summary>Returns the times of puts, as multiples of those of the separate cluster.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartWithQueueAsync(run);
        using var etcd = new EtcdConnection(new EtcdClientOptions { Endpoints = [RegionCluster.AddressOf(0)] });
        using var other = new ServerCluster(Programs.Sampan, offset: SeparatePorts);
        await other.StartAsync(run.Cancellation);
        using var separate = new EtcdConnection(
            new EtcdClientOptions { Endpoints = [ServerCluster.UrlOf(SeparatePorts)] });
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
            return await new Neighbors(run, cluster, etcd, separate).MeasureAsync(file);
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
        await Task.WhenAll(PutAsync(etcd, "a"), PutAsync(separate, "a"));
        await ProduceAsync();
        var alone = new List<double>();
        for (var round = 0; round < run.Runs; round++)
        {
            // Members hold large batches back for some seconds after the last write of a key.
            await Task.Delay(TimeSpan.FromSeconds(6), run.Time, run.Cancellation);
            var begun = run.Time.GetTimestamp();
            await ProduceAsync();
            alone.Add(run.Time.GetElapsedTime(begun).TotalSeconds);
            run.Note($"the producer alone: {Messages / alone[^1]:N0} messages a second");
            await ProbeAsync(Producer, ProduceAsync());
            await ProbeAsync("an import", ImportAsync(file));
        }

        var before = await cluster.ReadStoresAsync();
        cluster.Kill(Replaced);
        await cluster.ReplaceAsync(Replaced);
        await ProbeAsync("the copying of regions", cluster.AwaitRepairAsync(before));
        var shared = _results.Where(one => one.Work is Producer).Select(one => one.Seconds);
        return
        [
            new("Rate of the producer", RegionRun.Median(alone) / RegionRun.Median(shared), 0.9, "x")
            {
                IsMinimum = true,
            },
            .. _results.Select(one => one.Work).Distinct(StringComparer.Ordinal).SelectMany(work => new Figure[]
            {
                new($"Median of an etcd put beside {work}", Compare(work, kind: 1, 0.5), 1.5, "x"),
                new($"p99 of an etcd put beside {work}", Compare(work, kind: 1, 0.99), 2, "x"),
                new($"Median of a key-value put beside {work}", Compare(work, kind: 2, 0.5), 1.5, "x"),
                new($"p99 of a key-value put beside {work}", Compare(work, kind: 2, 0.99), 2, "x"),
            }),
        ];
    }

    private double Compare(string work, int kind, double part)
    {
        return Quantile(kind) / Quantile(0);

        double Quantile(int ofKind)
        {
            double[] all =
            [
                .. _results.Where(one => string.Equals(one.Work, work, StringComparison.Ordinal))
                    .SelectMany(one => one.Puts[ofKind]).Order(),
            ];
            return all[(int)(part * all.Length)];
        }
    }

    private async Task PutAsync(EtcdConnection to, string key) =>
        await to.WriteAsync(new EtcdTransaction().Put(key, "1", 0), run.Cancellation);

    private Task ProduceAsync() => KafkaClients.FillAsync(Topic, Partitions, Messages, run.Cancellation);

    private async Task ImportAsync(string file)
    {
        string[] arguments = ["kv", "import", file, "--endpoints", RegionCluster.AddressOf(0)];
        var (code, _, error) = await ChildProcess.RunAsync(
            new(Programs.Sampan, arguments), cancellation: run.Cancellation);
        if (code != 0)
        {
            throw new InvalidOperationException($"The import has failed: {error}");
        }
    }

    private async Task ProbeAsync(string name, Task work)
    {
        Func<string, Task>[] kinds =
        [
            key => PutAsync(separate, key),
            key => PutAsync(etcd, key),
            key => cluster.Store.PutAsync(key, "1").AsTask(),
        ];
        var (begun, begunPuts) = (run.Time.GetTimestamp(), Array.ConvertAll(kinds, _ => new List<Task<double>>()));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(16), run.Time);
        do
        {
            var key = FormattableString.Invariant($"a{_puts++}");
            foreach (var (put, all) in kinds.Zip(begunPuts))
            {
                all.Add(TimeAsync(() => put(key)));
                await timer.WaitForNextTickAsync(run.Cancellation);
            }
        }
        while (!work.IsCompleted);

        var seconds = run.Time.GetElapsedTime(begun).TotalSeconds;
        await work;
        var puts = await Task.WhenAll(begunPuts.Select(Task.WhenAll));
        _results.Add((name, puts, seconds));
        var medians = string.Join(
            ", ", puts.Select(all => FormattableString.Invariant($"{RegionRun.Median(all):F1} ({all.Max():F0})")));
        run.Note($"beside {name} ({seconds:F1} s), median (longest) ms of separate, etcd, key-value puts: {medians}");
    }

    private async Task<double> TimeAsync(Func<Task> put)
    {
        var begun = run.Time.GetTimestamp();
        await put();
        return run.Time.GetElapsedTime(begun).TotalMilliseconds;
    }
}
