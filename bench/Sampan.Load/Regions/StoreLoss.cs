using Sampan.Base;
using Sampan.Load.Kit;

namespace Sampan.Load.Regions;

/// <summary>
/// Kills a member that has all keys, and replaces it by an empty one, while 64 callers put random keys as fast as they
/// can.
/// </summary>
internal static class StoreLoss
{
    private const int Callers = 64;
    private const int Lost = 2;

    /// <summary>Returns the rate from the kill until the new member has all regions, and the latency.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: false);
        var keys = KeySet.OfSize(cluster.Store, run.LostMebibytes);
        await LargeStore.FillAsync(run, cluster, keys);
        var before = await cluster.ReadStoresAsync();

        // RocksDB still compacts the loaded data, which would raise the latency before the loss.
        await WriteAsync(run.WaitAsync(run.Duration * 7));
        run.Add("loss, before", await WriteAsync(run.WaitAsync(run.Duration * 7)));
        cluster.Kill(Lost);
        var begin = run.Time.GetTimestamp();
        run.Add("loss", await WriteAsync(RestoreAsync()));
        var seconds = run.Time.GetElapsedTime(begin).TotalSeconds;
        await cluster.ShowDecisionsAsync();
        run.Note($"loss: restored in {seconds:F1} s, at most {cluster.PeakBytes >> 20} MiB resident in a member");

        // The new member answers from its own copies.
        using var client = new SampanClient(RegionCluster.AddressOf(Lost));
        var wrong = await keys.CountWrongAsync(client.KeyValues(), run.Cancellation);
        var (files, snapshots) = (cluster.MeasureFiles(Lost) >> 20, cluster.MeasureFiles(Lost, "snapshots") >> 20);
        run.Note($"loss: after the scan, the new member has {files} MiB of files, {snapshots} of them in snapshots");
        var log = cluster.MeasureFiles(member: 0, "log") >> 20;
        var restart = await LargeStore.RestartAsync(run, cluster, member: 0);
        run.Note($"loss: an old member has {log} MiB in its log, and restarts in {restart:F1} s");
        return
        [
            new($"loss of a store with {run.LostMebibytes} MiB: copies", run.LostMebibytes / seconds, 30, "MiB/s")
            {
                IsMinimum = true,
            },
            new("loss: p99, compared with before", run.Ratio("loss", "loss, before", one => one.P99), 2, "x"),
            new("loss: wrong keys in the new member", wrong, 0, string.Empty),
            run.Failures("loss"),
        ];

        Task<Sample> WriteAsync(Task end) => cluster.MeasureAsync(Callers, PutAsync, end);

        ValueTask PutAsync(int caller, Prng random) => keys.PutOwnAsync(caller, Callers, isConditional: false, random);

        async Task RestoreAsync()
        {
            await cluster.ReplaceAsync(Lost);
            await cluster.AwaitRepairAsync(before);

            // A member becomes a voter when it has the snapshot on its disk, and installs it afterwards.
            await cluster.CatchUpAsync(Lost, await cluster.ReadRegionsAsync());
        }
    }
}
