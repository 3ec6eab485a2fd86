using Sampan.Base;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;
using Key = System.ReadOnlyMemory<byte>;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>
/// The reservations of requests that wait for intents. Younger writes get no intent for a reserved key; otherwise
/// intents that follow each other without a gap would keep it for ever. Safety does not depend on reservations.
/// </summary>
/// <remarks>
/// A key has one reservation, with the ID 0, until the region <see cref="RegionState.SharesKeys"/>. From then on, each
/// request has its own, which lasts twice as long each time that the request returns too late.
/// </remarks>
internal sealed class KeyReservations(TransactionTable table)
{
    // Twice the longest delay between the attempts of a client of any release.
    private const long ShortestTicks = 100 * TimeSpan.TicksPerMillisecond;
    private const long LongestTicks = 8 * ShortestTicks;

    /// <summary>Encodes the command that reserves a range for a read of a member, or ends that reservation.</summary>
    public static byte[] EncodeForRead(ulong read, in KeyRange range, bool ends)
    {
        var body = new ByteWriter();
        body.UInt64(read);
        body.Range(range);
        body.Byte(ends ? (byte)1 : (byte)0);
        return RegionFormat.Command(RegionCommandKind.ReserveForRead, body);
    }

    /// <summary>Returns the ID of a reservation. No ID of a write has the highest bit.</summary>
    public static UInt128 IdOf(RegionState state, ulong session, ulong request) =>
        state.SharesKeys ? new UInt128(session | (1UL << 63), request) : 0;

    /// <summary>Executes the command of a read.</summary>
    public RegionResult Apply(RegionState state, ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var (id, range, ends) = (IdOf(state, long.MaxValue, reader.UInt64()), reader.Range(), reader.Byte() != 0);
        if (!reader.IsComplete || range is not { } keys || !state.SharesKeys || !state.Report.Serves(keys.Start.Span))
        {
            return new RegionResult { Status = RegionStatus.Unchanged };
        }

        End(keys.Start, id, startTicks: 0);
        if (!ends)
        {
            Add(state, keys.Start, id, startTicks: 0, LongestTicks, [keys.End]);
        }

        return new RegionResult { Status = RegionStatus.Done };
    }

    /// <summary>Returns the start time of the oldest request that has reserved a key; null if there is none.</summary>
    public long? FindFirst(RegionState state, Key key)
    {
        long? first = null;
        foreach (var row in table.Ranges)
        {
            first = row.Covers(key.Span) ? Earlier(state, first, row) : first;
        }

        foreach (var row in table.ReservationsOf(key))
        {
            first = Earlier(state, first, row);
        }

        // If the home of an intent does not answer, the request cannot succeed, so other additions need not wait.
        return first is not null && table.FindIntent(key) is { Kind: RowKind.Add } oldest
            && oldest.DeadlineTicks <= state.TimeTicks
                ? null
                : first;
    }

    /// <summary>The same for any key of a range.</summary>
    public long? FindFirst(RegionState state, in KeyRange range)
    {
        long? first = null;
        foreach (var row in table.Within(range))
        {
            first = row.Kind == RowKind.Reservation ? Earlier(state, first, row) : first;
        }

        return first;
    }

    /// <summary>Finds the reservation of a request, even if it has expired.</summary>
    public TransactionRow? Find(Key key, UInt128 id)
    {
        foreach (var row in table.ReservationsOf(key))
        {
            if (row.Id == id)
            {
                return row;
            }
        }

        return null;
    }

    /// <summary>Reserves a key, or a range up to an end, unless an older request has done so.</summary>
    public void Reserve(RegionState state, Key key, UInt128 id, long startTicks, Key[] end)
    {
        if (FindFirst(state, key) < startTicks)
        {
            return;
        }

        var ticks = ShortestTicks;
        if (Find(key, id) is { } replaced)
        {
            table.Remove(replaced);
            var factor = replaced.DeadlineTicks <= state.TimeTicks ? 2 : 1;
            ticks = Math.Clamp(factor * Math.Min(replaced.ExpiresTicks, LongestTicks), ShortestTicks, LongestTicks);
        }

        Add(state, key, id, startTicks, ticks, end);
    }

    /// <summary>Ends the reservation of a request, if it has one.</summary>
    public void End(Key key, UInt128 id, long startTicks)
    {
        if (Find(key, id) is { } row && row.StartTicks == startTicks)
        {
            table.Remove(row);
        }
    }

    private static long? Earlier(RegionState state, long? first, TransactionRow row) =>
        row.DeadlineTicks > state.TimeTicks && !(first <= row.StartTicks) ? row.StartTicks : first;

    private void Add(RegionState state, Key key, UInt128 id, long startTicks, long ticks, Key[] end) =>
        table.Add(state, new TransactionRow(RowKind.Reservation, id, key)
        {
            StartTicks = startTicks,
            DeadlineTicks = state.TimeTicks + ticks,
            ExpiresTicks = state.SharesKeys ? ticks : 0,
            Keys = end,
        });
}
