using Sampan.Base;
using Sampan.Engine;
using Sampan.Model;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine.Backups;

/// <summary>
/// A region's part in backups. The hold on writes is replicated state. The frozen views are only in the memory of the
/// replicas that applied the entry, and no result of a command depends on them.
/// </summary>
internal sealed class RegionBackups(GroupId region, RegionKeys keys, IRegionStorage storage, TransactionTable rows)
{
    /// <summary>How long writes wait. With the delay of their next attempt, this stays below a second.</summary>
    public const long HoldTicks = 800 * TimeSpan.TicksPerMillisecond;

    /// <summary>How long a view is kept without a renewal.</summary>
    public const long ViewTicks = 5 * TimeSpan.TicksPerMinute;

    // After a hold has expired, the writes that waited come before the next hold.
    private const long GapTicks = 200 * TimeSpan.TicksPerMillisecond;

    // Exports must not displace the view of a long backup.
    private const int ViewsMax = 32;

    // In the order of their renewals.
    private readonly List<Frozen> _views = [];

    /// <summary>When the first view expires; 0 if there is none.</summary>
    public long ViewEndTicks => _views.Count == 0 ? 0 : _views[0].EndTicks;

    /// <summary>Encodes a command.</summary>
    public static byte[] Encode(BackupStep step, ulong backup)
    {
        var body = new ByteWriter();
        body.Byte((byte)step);
        body.UInt64(backup);
        return RegionFormat.Command(RegionCommandKind.Backup, body);
    }

    /// <summary>Encodes the query for the first page of a range. Without the view, it is <c>NotHere</c>.</summary>
    public static byte[] EncodeScan(ulong backup, in KeyRange range)
    {
        var body = new ByteWriter();
        body.UInt64(backup);
        body.Range(range);
        return RequestFormat.EncodeQuery([RegionFormat.Version, (byte)RegionQueryKind.ScanBackup], body.Written);
    }

    /// <summary>Returns whether a write or a new move may happen now. A backup that is late learns of it.</summary>
    public static bool TryBeginChange(RegionState state)
    {
        if (state.Hold.IsOpen && state.TimeTicks < state.Hold.EndTicks)
        {
            return false;
        }

        Interrupt(state);
        return true;
    }

    /// <summary>Ends an open hold, so that its backup must begin again.</summary>
    public static void Interrupt(RegionState state) =>
        state.Hold = state.Hold.IsOpen ? state.Hold with { IsIntact = false } : state.Hold;

    /// <summary>Executes a command. Nothing may be pending. The status says whether the hold is intact.</summary>
    /// <remarks>If the region has rows of unfinished writes, the result counts them.</remarks>
    public RegionResult Apply(RegionState state, ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var (step, backup) = ((BackupStep)reader.Byte(), reader.UInt64());
        if (!reader.IsComplete || step is < BackupStep.Hold or > BackupStep.Release)
        {
            return new RegionResult { Status = RegionStatus.Invalid };
        }

        var isOwn = state.Hold.Backup == backup;
        switch (step)
        {
            case BackupStep.Hold:
                Hold(state, backup);
                break;
            case BackupStep.Resume when isOwn:
                if (storage is IMarkedStorage marked && state is { Hold.IsOpen: true, Move: null, Range: not null })
                {
                    marked.Mark(region, backup, state.TimeTicks, state.Report, rows.All);
                }

                state.Hold = state.Hold with { EndTicks = 0 };
                break;
            case BackupStep.Renew when _views.Find(view => view.Backup == backup) is { } renewed:
                _views.Remove(renewed);
                _views.Add(renewed with { EndTicks = state.TimeTicks + ViewTicks });
                break;
            case BackupStep.Release:
                state.Hold = isOwn ? new WriteHold(backup, EndTicks: 0, IsIntact: false) : state.Hold;
                Free(backup);
                break;
            default:
                break;
        }

        var isIntact = state.Hold.Backup == backup && state.Hold.IsIntact;
        return new RegionResult
        {
            Status = isIntact ? RegionStatus.Done : RegionStatus.Unchanged,
            Revision = state.Revision,
            Region = state.Report,
            Found = rows.All.Count > 0 ? [new FoundKey { Deleted = rows.All.Count }] : [],
        };
    }

    /// <summary>Begins the answer to a query of <see cref="EncodeScan"/>.</summary>
    public BackupPage Scan(ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var (backup, wanted) = (reader.UInt64(), reader.Range());
        return _views.Find(view => view.Backup == backup) is { } frozen && wanted is { } range
            && frozen.Range.Includes(range)
                ? new BackupPage(frozen.View.ScanOnce(keys.Range(range)), frozen.TimeTicks)
                : new BackupPage(cursor: null, timeTicks: 0);
    }

    /// <summary>Begins the answer to a query of <see cref="RowPage.EncodeQuery"/>.</summary>
    public RowPage ReadRows(ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var (backup, after) = (reader.UInt64(), reader.UInt64());
        var all = backup == 0 ? rows.All : _views.Find(view => view.Backup == backup)?.Rows;
        return new RowPage(all?.Where(row => row.Number > after).ToArray());
    }

    /// <summary>Frees the views that are not kept beyond this time.</summary>
    public void FreeUntil(long timeTicks)
    {
        while (_views.Count > ViewsMax || (_views.Count > 0 && _views[0].EndTicks <= timeTicks))
        {
            Free(_views[0].Backup);
        }
    }

    private void Hold(RegionState state, ulong backup)
    {
        var last = state.Hold;
        if (last.Backup != backup && (last.EndTicks == 0 || state.TimeTicks >= last.EndTicks + GapTicks))
        {
            state.Hold = new WriteHold(backup, state.TimeTicks + HoldTicks, IsIntact: true);
        }

        // A further view of the same hold has the same values, and the keys of a move that has ended meanwhile.
        if (state.Hold.Backup == backup && state is { Hold.IsOpen: true, Move: null, Range: { } range })
        {
            Free(backup);
            _views.Add(
                new(backup, storage.Freeze(), [.. rows.All], range, state.TimeTicks, state.TimeTicks + ViewTicks));
        }
    }

    private void Free(ulong backup)
    {
        if (_views.FindIndex(view => view.Backup == backup) is >= 0 and var position)
        {
            _views[position].View.Dispose();
            _views.RemoveAt(position);
        }
    }

    private sealed record Frozen(
        ulong Backup, IStorageView View, TransactionRow[] Rows, KeyRange Range, long TimeTicks, long EndTicks);
}
