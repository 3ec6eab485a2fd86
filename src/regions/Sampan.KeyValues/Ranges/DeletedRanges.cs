using Sampan.Base;
using Sampan.Placement.Rules;
using Sampan.Regions.Machine.Moves;

namespace Sampan.Ranges;

/// <summary>Keeps the deletion of a range from losing the messages of committed writes.</summary>
internal static class DeletedRanges
{
    /// <summary>
    /// Returns the parts of a range to delete, none of which is empty. They include waiting messages only if the range
    /// begins among them, which needs the role root.
    /// </summary>
    public static IEnumerable<KeyRange> Of(KeyRange range)
    {
        if (range.IsEmpty)
        {
            yield break;
        }

        if (!range.BeginsBefore(OutboxKeys.All) || !range.Overlaps(OutboxKeys.All))
        {
            yield return range;
            yield break;
        }

        yield return KeyRange.Between(range.Start, OutboxKeys.All.Start);
        if (range.EndsAfter(OutboxKeys.All))
        {
            yield return range.After(OutboxKeys.All);
        }
    }
}
