using Sampan.Base;
using Sampan.Regions.Machine.Ranges;
using Sampan.Regions.Machine.Writes;

namespace Sampan.Ranges;

/// <summary>A range that must still have these keys, in ascending order, when a transaction commits.</summary>
internal sealed class RangeCheck(KeyRange range, KeyRevision[] keys, bool isOfStore)
{
    /// <summary>The range.</summary>
    public KeyRange Range => range;

    /// <summary>Whether the function has scanned it through the store.</summary>
    public bool IsOfStore => isOfStore;

    /// <summary>Returns the operations for the parts of the range, which are in ascending order.</summary>
    public IEnumerable<WriteOperation> Divide(List<KeyRange> parts)
    {
        var next = 0;
        foreach (var part in parts)
        {
            using var digest = new RangeDigest();
            for (; next < keys.Length && part.IsBeforeEnd(keys[next].Key.Span); next++)
            {
                digest.Add(keys[next].Key.Span, keys[next].Revision);
            }

            yield return WriteOperation.CheckRange(part, digest.Count, digest.Finish());
        }
    }
}
