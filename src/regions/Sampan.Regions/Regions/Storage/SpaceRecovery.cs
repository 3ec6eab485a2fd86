using Sampan.Composition;

namespace Sampan.Regions.Storage;

/// <summary>
/// Compacts the database after deletions while writes are refused for lack of space. RocksDB itself compacts only
/// after further writes.
/// </summary>
internal sealed class SpaceRecovery(RegionStore store, StoreHost host)
{
    // A compaction needs space before it frees any. It leaves this part of the disk to the logs.
    private const double FreePartMin = 0.01;

    private static readonly TimeSpan _diskInterval = TimeSpan.FromMilliseconds(50);

    private long _endedAt = host.Time.GetTimestamp();
    private TimeSpan _duration;

    // The free part of the disk before a compaction that was canceled for lack of space.
    private double? _abandonedAt;

    /// <summary>The interval between two checks.</summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromSeconds(2);

    /// <summary>Compacts the database if that is needed and can help. One caller at a time.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        var free = store.Space.FreePart;
        var refusesKeys = store.Space.Refusal is not null;
        var isNeeded = (refusesKeys || store.Space.RefusesMessages) && free > FreePartMin;
        var canHelp = store.Database.HasDeletions || free > _abandonedAt + (FreePartMin / 2);

        // Expiring keys cause deletions all the time. While keys are accepted, their writes need the disk too.
        var pause = refusesKeys ? _duration : 10 * _duration;
        if (isNeeded && canHelp && host.Time.GetElapsedTime(_endedAt) >= pause)
        {
            var begun = host.Time.GetTimestamp();
            _abandonedAt = await TryCompactAsync(stopping).ConfigureAwait(false) ? null : free;
            _endedAt = host.Time.GetTimestamp();
            _duration = host.Time.GetElapsedTime(begun);
        }
    }

    private async Task<bool> TryCompactAsync(CancellationToken stopping)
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
