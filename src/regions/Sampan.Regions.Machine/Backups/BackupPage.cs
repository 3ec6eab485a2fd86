using Sampan.Engine;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Reads;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Backups;

/// <summary>Reads a page of a frozen view. The cursor stays usable if the view is freed meanwhile.</summary>
internal sealed class BackupPage(IStorageCursor? cursor, long timeTicks) : IAnswer
{
    /// <summary>The kind of scan.</summary>
    public RegionQueryKind Kind { get; init; } = RegionQueryKind.ScanBackup;

    /// <summary>The largest number of keys.</summary>
    public int KeysMax { get; init; } = 10 * RegionLimits.KeysMax;

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> ReadAnswer()
    {
        if (cursor is null)
        {
            return new RegionResult { Status = RegionStatus.NotHere }.Encode();
        }

        var (found, next) = KeyPage.Read(cursor, Kind, KeysMax, timeTicks);
        return new RegionResult { Status = RegionStatus.Done, Found = found, Next = next }.Encode();
    }

    /// <inheritdoc/>
    public void Dispose() => cursor?.Dispose();
}
