using System.Globalization;
using Sampan.Base;
using Sampan.Load.Kit;

namespace Sampan.Load.Regions;

/// <summary>
/// Loads ten times the memory for regions while they split by themselves, then measures random puts and restarts.
/// </summary>
internal static class LargeStore
{
    // A member gives an eighth of its memory to regions.
    private const long MemberBytes = 512L << 20;
    private const int Mebibytes = 640;
    private const int Callers = 64;

    /// <summary>Returns the bytes of moves, the latency, and the time of a restart.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: false, MemberBytes);
        var keys = KeySet.OfSize(cluster.Store, Mebibytes);
        var moved = await FillAsync(run, cluster, keys);
        var restarts = new List<double>();
        for (var i = 0; i < run.Runs; i++)
        {
            var sample = await cluster.MeasureAsync(Callers, PutAsync, run.WaitAsync(run.Duration * 2));
            run.Add("large data", sample);
            run.Note($"large data: at most {cluster.PeakBytes >> 20} MiB resident in a member");
            restarts.Add(await RestartAsync(run, cluster, i % RegionCluster.Members));
            run.Note($"large data: restart in {restarts[^1]:F1} s");
        }

        var wrong = await keys.CountWrongAsync(cluster.Store, run.Cancellation);
        return
        [
            new("bytes that moves write, compared with those of clients", moved, 1.2, "x"),
            new("large data: p99", run.Median("large data", sample => sample.P99), 50, "ms"),
            new("large data: restart after kill -9", RegionRun.Median(restarts), 5, "s"),
            new("large data: wrong keys at the end", wrong, 0, string.Empty),
            run.Failures("large data"),
        ];

        ValueTask PutAsync(int caller, Prng random) => keys.PutOwnAsync(caller, Callers, random.Chance(1, 2), random);
    }

    /// <summary>
    /// Puts all keys and waits for the splits. Returns the bytes of moves for each byte of clients. Each entry is sent
    /// to two followers, and all other bytes between members count as moves, so the true figure is lower.
    /// </summary>
    public static async Task<double> FillAsync(RegionRun run, RegionCluster cluster, KeySet keys)
    {
        var begin = run.Time.GetTimestamp();
        await keys.FillAsync(run.Cancellation);
        var rate = (keys.SizeBytes >> 20) / run.Time.GetElapsedTime(begin).TotalSeconds;
        await cluster.SettleAsync();
        await cluster.ShowDecisionsAsync();
        var sent = await ReadSentBytesAsync(run, ServerCluster.Endpoints);
        var moved = (sent / 2 / keys.SizeBytes) - 1;
        var regions = (await cluster.ReadRegionsAsync()).Count;
        var (size, disk) = (keys.SizeBytes >> 20, cluster.MeasureFiles(member: 0) >> 20);
        run.Note($"{size} MiB loaded at {rate:F0} MiB/s: {regions} regions, moves {moved:F2}x, {disk} MiB of files");
        return moved;
    }

    /// <summary>Returns the bytes that these members have sent to others since their start.</summary>
    public static async Task<double> ReadSentBytesAsync(RegionRun run, IEnumerable<Uri> members)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var bytes = 0.0;
        foreach (var endpoint in members)
        {
            var text = await http.GetStringAsync(new Uri(endpoint, "metrics"), run.Cancellation);
            bytes += text.Split('\n')
                .Where(line => line.StartsWith("etcd_network_peer_sent_bytes_total", StringComparison.Ordinal))
                .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
        }

        return bytes;
    }

    /// <summary>Returns the seconds from a kill until a member answers a linearizable read of every region.</summary>
    public static async Task<double> RestartAsync(RegionRun run, RegionCluster cluster, int member)
    {
        var regions = await cluster.ReadRegionsAsync();
        cluster.Kill(member);
        var begin = run.Time.GetTimestamp();
        cluster.Start(member, isJoining: true);
        await cluster.CatchUpAsync(member, regions);
        return run.Time.GetElapsedTime(begin).TotalSeconds;
    }
}
