using Sampan.Load.Kit;
using Sampan.Load.Regions;

namespace Sampan.Load.Queues;

/// <summary>
/// Fills a topic. Then a member is stopped while a tenth is added, and finally it is replaced by an empty one. No
/// client sends while a member catches up.
/// </summary>
internal static class LargeQueue
{
    private const string Topic = "large";
    private const int Partitions = 12;
    private const int Lost = 2;
    private const double Megabyte = 1e6;

    /// <summary>Returns the growth of the memory, and the cost of a return and of a repair.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run, int megabytes)
    {
        var keysRate = await RepairKeysAsync(run);
        using var cluster = await RegionCluster.StartWithQueueAsync(run);
        await KafkaClients.CreateTopicAsync(Topic, Partitions, run.Cancellation);
        var tenth = megabytes / 10;
        await FillAsync(tenth);
        var early = cluster.PeakBytes;
        await FillAsync(megabytes - tenth);
        var late = cluster.PeakBytes;
        run.Note($"large: at most {early >> 20} MiB resident with {tenth} MB, and {late >> 20} with {megabytes} MB");

        cluster.Kill(Lost);
        await FillAsync(tenth);
        var begin = run.Time.GetTimestamp();
        var sentBefore = await ReadSentBytesAsync(run);
        cluster.Start(Lost, isJoining: false);
        await cluster.AwaitAnswerAsync(Lost);
        var restart = run.Time.GetElapsedTime(begin).TotalSeconds;
        await CatchUpAsync(cluster);
        var sent = await ReadSentBytesAsync(run) - sentBefore;
        run.Note($"large: the returned member caught up in {run.Time.GetElapsedTime(begin).TotalSeconds:F1} s");

        var seconds = await ReplaceAsync(run, cluster, () => CatchUpAsync(cluster));
        var rate = (megabytes + tenth) / seconds;
        run.Note($"large: a new member gets messages at {rate:F0} MB/s, and keys at {keysRate:F0} MB/s");
        return
        [
            new("peak memory with ten times the messages", (double)late / early, 1.2, "x"),
            new("bytes that a returned member gets for each that it lacks", sent / (tenth * Megabyte), 1.2, "x"),
            new("restart of that member", restart, 5, "s"),
            new("rate of a repair, as a multiple of that of keys", rate / keysRate, 2, "x") { IsMinimum = true },
        ];

        Task FillAsync(int added) => KafkaClients.FillAsync(
            Topic, Partitions, (long)(added * Megabyte / Traffic.MessageBytes), run.Cancellation);
    }

    private static Task<double> ReadSentBytesAsync(RegionRun run) =>
        LargeStore.ReadSentBytesAsync(run, ServerCluster.Endpoints.Take(Lost));

    // The files of messages are equal on all replicas, and only their names have hyphens.
    private static Task CatchUpAsync(RegionCluster cluster)
    {
        return cluster.WaitAsync(() => Task.FromResult(Measure(Lost) == Measure(0)));

        long Measure(int member) => cluster.MeasureFiles(member, "queue", "*-*");
    }

    // Returns MB per second.
    private static async Task<double> RepairKeysAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: false);
        var keys = KeySet.OfSize(cluster.Store, run.LostMebibytes);
        await keys.FillAsync(run.Cancellation);
        await cluster.SettleAsync();
        var seconds = await ReplaceAsync(run, cluster, async () =>
            await cluster.CatchUpAsync(Lost, await cluster.ReadRegionsAsync()));
        return keys.SizeBytes / Megabyte / seconds;
    }

    // Returns the seconds from the kill until the new member is a voter of all regions and has their contents.
    private static async Task<double> ReplaceAsync(RegionRun run, RegionCluster cluster, Func<Task> catchUpAsync)
    {
        var before = await cluster.ReadStoresAsync();
        var begin = run.Time.GetTimestamp();
        cluster.Kill(Lost);
        await cluster.ReplaceAsync(Lost);
        await cluster.AwaitRepairAsync(before);
        await catchUpAsync();
        return run.Time.GetElapsedTime(begin).TotalSeconds;
    }
}
