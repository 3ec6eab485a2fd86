using Sampan.Base;
using Sampan.Placement.Rules;
using Sampan.Regions.Protocol;

namespace Sampan.Ranges;

/// <summary>Keeps the deletion of a range from losing sequences, or the messages of committed writes.</summary>
internal static class DeletedRanges
{
    /// <summary>
    /// Returns the parts of a range to delete, none of which is empty. They include waiting messages, or the records of
    /// sequences, only if the range begins among them.
    /// </summary>
    public static IEnumerable<KeyRange> Of(KeyRange range) => range.IsEmpty
        ? []
        : Without(range, OutboxKeys.All).SelectMany(part => Without(part, SequenceKeys.All));

    /// <summary>Returns the ranges that contain all keys of a page, except some that stay.</summary>
    public static List<KeyRange> Of(IReadOnlyList<FoundKey> page, HashSet<Bytes> kept)
    {
        var ranges = new List<KeyRange>();
        var first = 0;
        for (var end = 0; end <= page.Count; end++)
        {
            if (end < page.Count && !kept.Contains(page[end].Key))
            {
                continue;
            }

            if (first < end)
            {
                ranges.Add(KeyRange.Between(page[first].Key, KeyRange.Of(page[end - 1].Key.Span).End));
            }

            first = end + 1;
        }

        return ranges;
    }

    private static IEnumerable<KeyRange> Without(KeyRange range, KeyRange reserved)
    {
        if (!range.BeginsBefore(reserved) || !range.Overlaps(reserved))
        {
            yield return range;
            yield break;
        }

        yield return KeyRange.Between(range.Start, reserved.Start);
        if (range.EndsAfter(reserved))
        {
            yield return range.After(reserved);
        }
    }
}
