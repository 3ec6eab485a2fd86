using Sampan.Base;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>Finds the intents for which a query must wait, because their writes may have committed.</summary>
/// <remarks>
/// An intent that was stored after a read began does not count: the key's value was current at that moment. So a read
/// waits for one write at most, however busy its key is. That is wrong once another addition has overtaken the intent,
/// because the read could see a write without its predecessor. That read reserves its keys, and waits for all intents.
/// </remarks>
internal static class BlockedReads
{
    /// <summary>Encodes a query that waits only for the rows up to a number. With 0, it never waits.</summary>
    public static byte[] Repeat(ReadOnlySpan<byte> query, ulong lastRow)
    {
        var body = new ByteWriter();
        body.UInt64(lastRow);
        body.Raw(query);
        return RequestFormat.EncodeQuery([RegionFormat.Version, (byte)RegionQueryKind.Repeat], body.Written);
    }

    /// <summary>Returns the intents that change a key and were stored after the row with a number.</summary>
    public static List<TransactionRow> FindLater(TransactionTable table, ulong lastRow) =>
        [.. table.All.Where(row => row.IsChange && row.Number > lastRow)];

    /// <summary>Returns the intents that can concern a query.</summary>
    public static List<TransactionRow> Find(
        TransactionTable table, ReadOnlyMemory<byte> query, ulong lastRow, long timeTicks)
    {
        var (kind, body) = RegionFormat.SplitQuery(query);
        var keys = kind switch
        {
            RegionQueryKind.Get => [new ByteReader(body).Bytes()],
            RegionQueryKind.GetEach => BatchFormat.TryReadKeys(new ByteReader(body)),
            _ => null,
        };
        List<TransactionRow> rows = keys is null ? [.. table.All] : [.. table.RangeIntents];
        foreach (var key in keys ?? [])
        {
            rows.AddRange(table.On(key));
        }

        // After a merge, the home can be in this region too. A page would then show half of a committed write.
        return rows.FindAll(row => lastRow > 0 && (row.DelaysExpiry(timeTicks) || row.NeedsReservation
            || (row.IsChange && (row.Number <= lastRow || row.HasMoved || table.FindRecord(row.Id) is not null))));
    }
}
