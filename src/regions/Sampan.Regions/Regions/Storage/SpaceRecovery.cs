using Sampan.Composition;

namespace Sampan.Regions.Storage;

/// <summary>
/// Compacts the database after deletions while writes are refused for lack of space. RocksDB itself compacts only
/// after further writes.
/// </summary>
internal static class SpaceRecovery
{
    // A compaction needs space before it frees any. It leaves this part of the disk to the logs.
    private const double FreePartMin = 0.01;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _diskInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Runs until it is canceled.</summary>
    public static async Task RunAsync(RegionStore store, TimeProvider time, CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(_interval, time);
        var last = (Ended: time.GetTimestamp(), Duration: TimeSpan.Zero);
        double? abandonedAt = null;
        while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
        {
            // Expiring keys cause deletions all the time. While keys are accepted, their writes need the disk too.
            var (space, refusesKeys) = (store.Space, store.Space.Refusal is not null);
            if ((refusesKeys || space.RefusesMessages) && space.FreePart is > FreePartMin and var free
                && (store.Database.HasDeletions || free > abandonedAt + (FreePartMin / 2))
                && time.GetElapsedTime(last.Ended) >= last.Duration * (refusesKeys ? 1 : 10))
            {
                var begun = time.GetTimestamp();
                abandonedAt = await TryCompactAsync(store, time, stopping).ConfigureAwait(false) ? null : free;
                last = (time.GetTimestamp(), time.GetElapsedTime(begun));
            }
        }
    }

    private static async Task<bool> TryCompactAsync(RegionStore store, TimeProvider time, CancellationToken stopping)
    {
        using var ended = new CancellationTokenSource();
        var compaction = FlushWorker.RunAsync("region-compact", () => store.Database.MaybeCompact(ended.Token), time);
        try
        {
            while (!compaction.IsCompleted && store.Space.Measure(store.Database.DataPath) > FreePartMin)
            {
                await ChangeSignal.WaitAsync(compaction, _diskInterval, time, stopping).ConfigureAwait(false);
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAny(compaction).ConfigureAwait(false);
        }

        return await compaction.ConfigureAwait(false);
    }
}
