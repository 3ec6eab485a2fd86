using Sampan.Base;

namespace Sampan.Etcd.Machine.Users;

/// <summary>
/// The keys that a user may read, or may write: ranges in ascending order that do not touch each other.
/// </summary>
internal sealed class KeyAccess
{
    private readonly KeyRange[] _ranges;

    private KeyAccess(KeyRange[] ranges) => _ranges = ranges;

    /// <summary>Access to no key.</summary>
    public static KeyAccess None { get; } = new([]);

    /// <summary>The ranges.</summary>
    public IReadOnlyList<KeyRange> Ranges => _ranges;

    /// <summary>Access to the keys of all these ranges.</summary>
    public static KeyAccess Of(IEnumerable<KeyRange> ranges)
    {
        var merged = new List<KeyRange>();
        var sorted = ranges.Where(range => !range.IsEmpty).ToArray();
        Array.Sort(sorted, static (x, y) => x.Start.Span.SequenceCompareTo(y.Start.Span));
        foreach (var range in sorted)
        {
            if (merged.Count == 0 || !Touches(merged[^1], range))
            {
                merged.Add(range);
            }
            else if (!IsWithinEnd(range, merged[^1]))
            {
                var start = merged[^1].Start;
                merged[^1] = range.IsUnbounded ? KeyRange.From(start) : KeyRange.Between(start, range.End);
            }
        }

        return new KeyAccess([.. merged]);
    }

    /// <summary>Whether all keys of a range are accessible. For an empty range, the first key decides.</summary>
    public bool Covers(KeyRange range)
    {
        var (low, high) = (0, _ranges.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _ranges[middle].Start.Span.SequenceCompareTo(range.Start.Span) <= 0
                ? (middle + 1, high)
                : (low, middle);
        }

        return low > 0 && _ranges[low - 1].IsBeforeEnd(range.Start.Span) && IsWithinEnd(range, _ranges[low - 1]);
    }

    private static bool Touches(KeyRange first, KeyRange next) =>
        first.IsUnbounded || next.Start.Span.SequenceCompareTo(first.End.Span) <= 0;

    private static bool IsWithinEnd(KeyRange inner, KeyRange outer) => outer.IsUnbounded
        || (!inner.IsUnbounded && inner.End.Span.SequenceCompareTo(outer.End.Span) <= 0);
}
