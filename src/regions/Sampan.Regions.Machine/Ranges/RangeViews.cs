using Sampan.Base;
using Sampan.Engine;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Ranges;

/// <summary>
/// The frozen views of scans that are snapshots. They are only in the memory of the replicas that applied the entry,
/// and no result of a command depends on them.
/// </summary>
internal sealed class RangeViews(RegionKeys keys, IRegionStorage storage)
{
    private const int ViewsMax = ViewFormat.RangesOfGetMax * ViewFormat.SnapshotsMax;

    // In the order of their renewals.
    private readonly List<Frozen> _views = [];

    // Invariant: it has the number of views of each snapshot that has any.
    private readonly Dictionary<UInt128, int> _counts = [];

    /// <summary>When the first view expires; 0 if there is none.</summary>
    public long EndTicks => _views.Count == 0 ? 0 : _views[0].EndTicks;

    private bool IsOverfull => _counts.Count > ViewFormat.SnapshotsMax || _views.Count > ViewsMax;

    /// <summary>Freezes a range, in place of the views of earlier attempts. No key may have pending changes.</summary>
    public void Freeze(UInt128 snapshot, KeyRange range, long timeTicks)
    {
        Free(view => view.Snapshot == snapshot && view.Range.Overlaps(range));
        _views.Add(new Frozen(snapshot, storage.Freeze(), range.Copy(), timeTicks, timeTicks + ViewFormat.LifeTicks));
        _counts[snapshot] = _counts.GetValueOrDefault(snapshot) + 1;
    }

    /// <summary>Keeps the views of a snapshot longer.</summary>
    public void Renew(UInt128 snapshot, long timeTicks)
    {
        foreach (var view in _views.FindAll(view => view.Snapshot == snapshot))
        {
            _views.RemoveAll(other => ReferenceEquals(other, view));
            _views.Add(view with { EndTicks = timeTicks + ViewFormat.LifeTicks });
        }
    }

    /// <summary>Frees the views of a snapshot.</summary>
    public void Release(UInt128 snapshot) => Free(view => view.Snapshot == snapshot);

    /// <summary>Frees the views that are not kept beyond this time.</summary>
    public void FreeUntil(long timeTicks)
    {
        while (IsOverfull || (_views.Count > 0 && _views[0].EndTicks <= timeTicks))
        {
            Close(_views[0]);
            _views.RemoveAt(0);
        }
    }

    /// <summary>Begins the answer to a query of <see cref="ViewFormat.EncodeScan"/>.</summary>
    public BackupPage Scan(ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var snapshot = reader.UInt128();
        var wanted = reader.Range();
        var kind = (RegionQueryKind)reader.Byte();
        var keysMax = Math.Clamp(reader.Int32(), 1, RegionLimits.KeysMax);
        if (wanted is not { IsEmpty: false } range
            || _views.Find(view => view.Snapshot == snapshot && view.Range.Includes(range)) is not { } frozen)
        {
            return new BackupPage(cursor: null, timeTicks: 0);
        }

        var stored = keys.Range(range);
        var cursor = kind == RegionQueryKind.ScanBack ? frozen.View.ScanBack(stored) : frozen.View.ScanOnce(stored);
        return new BackupPage(cursor, frozen.TimeTicks) { Kind = kind, KeysMax = keysMax };
    }

    private void Free(Predicate<Frozen> isFreed)
    {
        _views.FindAll(isFreed).ForEach(Close);
        _views.RemoveAll(isFreed);
    }

    private void Close(Frozen view)
    {
        view.View.Dispose();
        if (--_counts[view.Snapshot] == 0)
        {
            _counts.Remove(view.Snapshot);
        }
    }

    private sealed record Frozen(UInt128 Snapshot, IStorageView View, KeyRange Range, long TimeTicks, long EndTicks);
}
