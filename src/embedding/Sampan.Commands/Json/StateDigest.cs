using Sampan.Base;

namespace Sampan.Json;

/// <summary>
/// One hash for each column of a state, such as <c>$.Orders[*].Price</c>. Two versions of an application compare the
/// columns that both have, so a new property is no difference. Neither is the order of dictionaries and sets.
/// </summary>
internal sealed class StateDigest
{
    private readonly JsonColumn.Total[] _columns;

    /// <summary>A digest of these columns, with parents before their children.</summary>
    public StateDigest(JsonColumn.Total[] columns)
    {
        _columns = columns;
        var writer = new ByteWriter(16 * columns.Length);
        Array.ForEach(columns, column => writer.UInt64(column.Id, column.Sum));
        Bytes = writer.Finish();
    }

    /// <summary>The columns.</summary>
    public IReadOnlyList<JsonColumn.Total> Columns => _columns;

    /// <summary>For each column, the hash of its path (8) and of its values (8).</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Returns the first column that differs in the <see cref="Bytes"/> of another digest, or null.</summary>
    public string? FindDifference(ReadOnlySpan<byte> other)
    {
        if (other.SequenceEqual(Bytes.Span))
        {
            return null;
        }

        var sums = Decode(other);
        return _columns.Where(column => sums.GetValueOrDefault(column.Id, column.Sum) != column.Sum)
            .Select(column => StoredJson.Clean(column.Path)).FirstOrDefault();
    }

    /// <summary>Whether the <see cref="Bytes"/> of another digest have a column of this one.</summary>
    public bool SharesColumn(ReadOnlySpan<byte> other) =>
        Decode(other).Keys.Intersect(_columns.Select(column => column.Id)).Any();

    /// <summary>Whether the <see cref="Bytes"/> of two digests have no difference.</summary>
    public static bool AreAlike(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var sums = Decode(other);
        return Decode(one).All(column => sums.GetValueOrDefault(column.Key, column.Value) == column.Value);
    }

    private static Dictionary<ulong, ulong> Decode(ReadOnlySpan<byte> bytes)
    {
        var sums = new Dictionary<ulong, ulong>();
        for (var reader = ByteReader.OfSpan(bytes); reader.HasMore;)
        {
            sums[reader.UInt64()] = reader.UInt64();
        }

        return sums;
    }
}
