using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Snapshots;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Backups;

/// <summary>Writes the pages of a backup as the first snapshot of a region, without sessions and moves.</summary>
internal sealed class RestoredRegion(RegionReport report, IEnumerable<RegionResult> pages) : ISnapshotWriter
{
    private readonly RegionKeys _keys = new(default);
    private IEnumerator<RegionResult>? _pages;

    /// <summary>
    /// Raises the revision to the time in microseconds, with the first command after a restore. The lost cluster has
    /// continued after its backup, but no region has had a million writes a second.
    /// </summary>
    public static void Continue(RegionState state)
    {
        var microseconds = (state.TimeTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMicrosecond;
        (state.Revision, state.IsRestored) = (Math.Max(state.Revision, (ulong)Math.Max(0, microseconds)), false);
    }

    /// <inheritdoc/>
    public bool WriteNext(ISnapshotSink sink)
    {
        var part = new ByteWriter();
        if (_pages is null)
        {
            _pages = pages.GetEnumerator();
            sink.BeginFile(RegionSnapshotWriter.File);
            var state = new RegionState(hasAllKeys: false) { IsRestored = true, NextExpiryTicks = 1 };
            (state.Range, state.Version, state.Revision, _, _) = report;
            part.Bytes(state.Encode());
        }

        var hasPage = _pages.MoveNext();
        foreach (var found in hasPage ? _pages.Current.Found : [])
        {
            part.Bytes(_keys.Key(found.Key.Span).AsSpan(RegionKeys.RegionBytes));
            part.Bytes(new StoredValue(found.Revision, found.Value, found.ExpiresTicks).Encode());
            if (found.ExpiresTicks != 0)
            {
                part.Bytes(_keys.Expiry(found.ExpiresTicks, found.Key.Span).AsSpan(RegionKeys.RegionBytes));
                part.Bytes([]);
            }
        }

        sink.Write(part.Written);
        if (!hasPage)
        {
            Dispose();
        }

        return hasPage;
    }

    /// <summary>Frees the last page, because a restore has one writer for each region.</summary>
    public void Dispose()
    {
        _pages?.Dispose();
        _pages = null;
    }
}
