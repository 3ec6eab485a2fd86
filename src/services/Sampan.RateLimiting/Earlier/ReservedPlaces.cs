using Sampan.Limits.Counts;
using Sampan.Quotas;

namespace Sampan.Earlier;

/// <summary>
/// Keeps version 0.4 from giving permits to a partition that the key-value store counts. That version reads only the
/// etcd keys, and rejects a partition without one while it sees as many places as its setting <c>Partitions</c>.
/// </summary>
internal static class ReservedPlaces
{
    /// <summary>The place of a record that has none. Version 0.4 serves it even while all places are taken.</summary>
    public const int None = -1;

    /// <summary>The number of places in a transaction. Each has two keys, within etcd's limit of 128.</summary>
    public const int GroupSize = 50;

    // Version 0.4 gives lower numbers to its partitions.
    private const int FirstPlace = QuotaOptions.PartitionsMax;

    /// <summary>Returns the transaction that reserves some places until a time; null if they are reserved.</summary>
    public static EtcdTransaction? Plan(CountTable table, int[] numbers, long end, long now)
    {
        var keys = table.Keys;
        if (Array.TrueForAll(numbers, IsReserved))
        {
            return null;
        }

        var transaction = new EtcdTransaction();
        foreach (var number in numbers)
        {
            // Both versions delete a place unless a record with a permit names it.
            var owner = PermitRecord.Empty with { Place = FirstPlace + number, Permits = [[end, 1]] };
            transaction.Put(QuotaKeys.Numbered(keys.Reservations, number), owner.ToJson())
                .Put(QuotaKeys.Numbered(keys.Places, FirstPlace + number), string.Empty);
        }

        return transaction;

        bool IsReserved(int number) => table.HasPlace(FirstPlace + number)
            && table.Find(QuotaKeys.Numbered(keys.Reservations, number)).Record.FindEnd(now) >= end;
    }
}
