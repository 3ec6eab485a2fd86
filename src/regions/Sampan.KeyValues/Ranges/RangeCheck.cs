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
}
