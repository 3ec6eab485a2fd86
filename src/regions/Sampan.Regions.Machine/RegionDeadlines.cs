using Sampan.Regions.Machine.Backups;

namespace Sampan.Regions.Machine;

/// <summary>What a replica waits for. The time of a region advances only with its commands.</summary>
/// <param name="ExpiryTicks">When the next key may expire; 0 for never.</param>
/// <param name="ViewTicks">When the view of an abandoned backup or scan is freed; 0 if there is no view.</param>
/// <param name="Hold">The latest hold on writes.</param>
/// <param name="OldestRow">The number of the oldest row of an unfinished write; 0 if there is none.</param>
/// <param name="LastRow">The number of the latest such row; 0 if the region has never had a step.</param>
internal readonly record struct RegionDeadlines(
    long ExpiryTicks, long ViewTicks, WriteHold Hold, ulong OldestRow = 0, ulong LastRow = 0)
{
    /// <summary>
    /// Whether the region has ever stored a row of a write across regions. The first step sets <see cref="LastRow"/> to
    /// 1, also if it is a whole write within this region, and each row raises it.
    /// </summary>
    public bool HasHadRows => LastRow > 1 || OldestRow > 0;

    /// <inheritdoc cref="State.RegionState.SharesNumbers"/>
    public bool SharesNumbers { get; init; }

    /// <inheritdoc cref="Outbox.RegionOutbox.Stored"/>
    public long StoredMessages { get; init; }

    /// <inheritdoc cref="Outbox.RegionOutbox.StoredBytes"/>
    public long StoredMessageBytes { get; init; }

    /// <summary>How many writes and steps this replica has told its callers to repeat, because of intents.</summary>
    public long Conflicts { get; init; }
}
