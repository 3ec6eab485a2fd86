using Sampan.Base;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Transactions;

namespace Sampan.Ranges;

/// <summary>Divides a write with ranges into parts for its regions. Any thread.</summary>
/// <param name="router">Knows the regions.</param>
/// <param name="writes">The operations, with one for each whole range.</param>
/// <param name="narrow">Returns the operation at a position for a piece of its range.</param>
internal sealed class RangeDivision(
    RegionRouter router, WriteOperation[] writes, Func<int, KeyRange, WriteOperation> narrow)
{
    /// <summary>The operations of the write.</summary>
    public WriteOperation[] Writes => writes;

    /// <summary>
    /// Returns a range with the same possible keys, whose bounds fit into a step; null if no key can be in it.
    /// </summary>
    public static KeyRange? Fit(KeyRange range)
    {
        if (!range.IsUnbounded && range.End.Length > RegionLimits.KeyBytesMax)
        {
            range = KeyRange.Between(range.Start, KeyRange.Of(range.End.Span[..RegionLimits.KeyBytesMax]).End);
        }

        if (range.Start.Length > RegionLimits.KeyBytesMax)
        {
            var skipped = KeyRange.Prefix(range.Start[..RegionLimits.KeyBytesMax]);
            if (skipped.IsUnbounded)
            {
                return null;
            }

            range = range.IsUnbounded ? KeyRange.From(skipped.End) : KeyRange.Between(skipped.End, range.End);
        }

        return range.IsEmpty ? null : range;
    }

    /// <summary>Returns one part for each region, as far as the regions are known.</summary>
    public List<WritePart> Divide()
    {
        var pieces = new List<Piece>(writes.Length);
        foreach (var (position, write) in writes.Index())
        {
            var ranges = write.ReadsRange ? router.Cut(write.Keys) : [];
            if (ranges.Count <= 1)
            {
                pieces.Add(new Piece(position, write));
                continue;
            }

            pieces.AddRange(ranges.Select(range => new Piece(position, narrow(position, range))));
        }

        return Group(pieces);
    }

    /// <summary>
    /// Divides a part that its region has refused. Each piece of a range becomes a part of its own, which is either in
    /// the moving chunk or outside of it.
    /// </summary>
    /// <param name="refused">The part.</param>
    /// <param name="home">
    /// The home key, if the part has it. A range keeps only this key at the home, because only the other pieces can
    /// take intents, which follow the next moves.
    /// </param>
    public List<WritePart> DivideAgain(WritePart refused, ReadOnlyMemory<byte>? home)
    {
        var all = refused.Positions.Zip(refused.Operations, (position, write) => new Piece(position, write)).ToList();
        var parts = Group(all.FindAll(piece => !piece.Write.ReadsRange));
        foreach (var (position, write) in all.Where(piece => piece.Write.ReadsRange))
        {
            IEnumerable<KeyRange> ranges = router.Cut(write.Keys);
            if (refused.Result.Region?.Move is { } move)
            {
                ranges = ranges.SelectMany(range => Cut(range, move.Chunk));
            }

            if (home is { } key)
            {
                ranges = ranges.SelectMany(range => Cut(range, KeyRange.Of(key.Span)));
            }

            var pieces = ranges.Select(Fit).OfType<KeyRange>();
            parts.AddRange(pieces.Select(piece => new WritePart([position], [narrow(position, piece)])));
        }

        return parts;
    }

    private static IEnumerable<KeyRange> Cut(KeyRange range, KeyRange other)
    {
        if (!range.Overlaps(other))
        {
            yield return range;
            yield break;
        }

        if (range.BeginsBefore(other))
        {
            yield return KeyRange.Between(range.Start, other.Start);
        }

        yield return range.Within(other);
        if (range.EndsAfter(other))
        {
            yield return range.After(other);
        }
    }

    private List<WritePart> Group(List<Piece> pieces) => router.Divide(pieces, static piece => piece.Write.Key)
        .ConvertAll(part => new WritePart(
            part.ConvertAll(i => pieces[i].Position), [.. part.Select(i => pieces[i].Write)]));

    private readonly record struct Piece(int Position, WriteOperation Write);
}
