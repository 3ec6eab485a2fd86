using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>Answers the query for the rows of unfinished writes. Each is the value of a found key.</summary>
/// <param name="rows">The remaining rows; null if the replica lacks the view of the backup.</param>
internal sealed class RowPage(TransactionRow[]? rows) : IAnswer
{
    /// <summary>Encodes the query for the rows after a number, in the view of a backup or, with 0, now.</summary>
    public static byte[] EncodeQuery(ulong backup, ulong after)
    {
        var body = new ByteWriter();
        body.UInt64(backup, after);
        return RequestFormat.EncodeQuery([RegionFormat.Version, (byte)RegionQueryKind.ReadRows], body.Written);
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> ReadAnswer()
    {
        var found = new List<FoundKey>();
        for (var bytes = 0; found.Count < rows?.Length && bytes < RegionLimits.PageBytes;)
        {
            found.Add(new FoundKey(default, 0, rows[found.Count].Encoded));
            bytes += found[^1].Value.Length;
        }

        return new RegionResult
        {
            Status = rows is null ? RegionStatus.NotHere : RegionStatus.Done,
            Found = found,
            Next = found.Count < rows?.Length ? rows[found.Count].Key : default(ReadOnlyMemory<byte>?),
        }.Encode();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // Rows never change, so it needs no view of the storage.
    }
}
