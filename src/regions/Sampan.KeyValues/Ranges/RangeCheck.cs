using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Ranges;

/// <summary>A range that must still have these keys, in ascending order, when a transaction commits.</summary>
internal sealed class RangeCheck(KeyRange range, KeyRevision[] keys)
{
    /// <summary>The range.</summary>
    public KeyRange Range => range;

    private KeyRevision[] Keys => keys;

    /// <summary>
    /// Joins the checks that overlap, so that a region compares each key once. Checks that disagree stay separate, and
    /// one of them fails.
    /// </summary>
    public static List<RangeCheck> Join(IEnumerable<RangeCheck> checks)
    {
        var byStart = Comparer<RangeCheck>.Create(
            static (one, other) => one.Range.Start.Span.SequenceCompareTo(other.Range.Start.Span));
        var joined = new List<RangeCheck>();
        foreach (var check in checks.Order(byStart))
        {
            if (joined is [.., var last] && check.TryJoin(last) is { } both)
            {
                joined[^1] = both;
            }
            else
            {
                joined.Add(check);
            }
        }

        return joined;
    }

    /// <summary>Returns the operation that checks the range, or a piece of it.</summary>
    public WriteOperation Check(in KeyRange piece)
    {
        using var digest = new RangeDigest();
        foreach (var (key, revision) in keys)
        {
            if (piece.Contains(key.Span))
            {
                digest.Add(key.Span, revision);
            }
        }

        return WriteOperation.CheckRange(piece, digest.Count, digest.Finish());
    }

    // The earlier check does not begin after this one.
    private RangeCheck? TryJoin(RangeCheck earlier)
    {
        if (!range.Overlaps(earlier.Range))
        {
            return null;
        }

        var common = range.Within(earlier.Range);
        if (!Check(common).Value.Span.SequenceEqual(earlier.Check(common).Value.Span))
        {
            return null;
        }

        var longer = range.EndsAfter(earlier.Range) ? range : earlier.Range;
        var start = earlier.Range.Start;
        return new RangeCheck(
            longer.IsUnbounded ? KeyRange.From(start) : KeyRange.Between(start, longer.End),
            [.. earlier.Keys, .. keys.Where(key => !common.Contains(key.Key.Span))]);
    }
}
