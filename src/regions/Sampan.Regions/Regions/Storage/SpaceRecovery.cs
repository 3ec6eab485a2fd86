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
    public static async Task RunAsync(RegionStore store, StoreHost host, CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(_interval, host.Time);
        var endedAt = host.Time.GetTimestamp();
        var duration = TimeSpan.Zero;
        double? abandonedAt = null;
        while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
        {
            var free = store.Space.FreePart;
            var refusesKeys = store.Space.Refusal is not null;
            var isNeeded = (refusesKeys || store.Space.RefusesMessages) && free > FreePartMin;
            var canHelp = store.Database.HasDeletions || free > abandonedAt + (FreePartMin / 2);

            // Expiring keys cause deletions all the time. While keys are accepted, their writes need the disk too.
            var pause = refusesKeys ? duration : 10 * duration;
            if (isNeeded && canHelp && host.Time.GetElapsedTime(endedAt) >= pause)
            {
                var begun = host.Time.GetTimestamp();
                abandonedAt = await TryCompactAsync(store, host, stopping).ConfigureAwait(false) ? null : free;
                endedAt = host.Time.GetTimestamp();
                duration = host.Time.GetElapsedTime(begun);
            }
        }
    }

    private static async Task<bool> TryCompactAsync(RegionStore store, StoreHost host, CancellationToken stopping)
    {
        using var ended = new CancellationTokenSource();
        var compaction = host.RunBlockingAsync("region-compact", () => store.Database.MaybeCompact(ended.Token));
        try
        {
            while (!compaction.IsCompleted && store.Space.Measure(store.Database.DataPath) > FreePartMin)
            {
                await ChangeSignal.WaitAsync(compaction, _diskInterval, host.Time, stopping).ConfigureAwait(false);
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
