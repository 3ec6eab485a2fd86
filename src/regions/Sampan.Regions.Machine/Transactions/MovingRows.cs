using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>What a chunk carries besides its keys.</summary>
/// <param name="Rows">The intents and records.</param>
/// <param name="FenceTicks">The <see cref="State.RegionState.FenceTicks"/> of the source region.</param>
internal sealed record MovingRows(IReadOnlyList<TransactionRow> Rows, long FenceTicks)
{
    /// <summary>Returns the rows of a chunk that fit into a size; null if the chunk needs to carry nothing.</summary>
    public MovingRows? Within(in KeyRange chunk, long bytesMax = long.MaxValue)
    {
        var kept = new List<TransactionRow>();
        foreach (var row in Rows)
        {
            if (row.Kind != RowKind.Reservation && chunk.Contains(row.Key.Span) && row.Encoded.Length <= bytesMax)
            {
                kept.Add(row);
                bytesMax -= row.Encoded.Length;
            }
        }

        return kept.Count > 0 || FenceTicks > 0 ? this with { Rows = kept } : null;
    }

    /// <summary>Writes the fence (8), and the list of rows.</summary>
    public void WriteTo(ByteWriter writer)
    {
        writer.UInt64((ulong)FenceTicks);
        writer.List([.. Rows.Select(row => row.Encoded)]);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote; null if a row is damaged or outside the chunk.</summary>
    public static MovingRows? TryRead(ref ByteReader reader, KeyRange chunk)
    {
        var (fence, encoded) = ((long)reader.UInt64(), reader.List());
        var rows = encoded.Select(TransactionRow.TryDecode).OfType<TransactionRow>()
            .Where(row => chunk.Contains(row.Key.Span)).ToArray();
        return rows.Length == encoded.Length ? new MovingRows(rows, fence) : null;
    }
}
