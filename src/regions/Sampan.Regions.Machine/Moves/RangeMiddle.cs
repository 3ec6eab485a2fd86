using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Moves;

/// <summary>Finds the key that divides a range in halves by estimates of sizes, without reading its keys.</summary>
/// <remarks>
/// The key is as short as possible. Keys with a long common prefix are often written together, and that is much cheaper
/// within one region.
/// </remarks>
internal static class RangeMiddle
{
    private const int LengthMax = 256;

    /// <summary>Returns the key; null if the range is too small for estimates, or no short key divides it.</summary>
    public static byte[]? Find(KeyRange range, Func<KeyRange, long> sizeOf)
    {
        var total = sizeOf(range);
        byte[] key = [];
        while (total >= 8 * ChunkSearch.ChunkBytes && key.Length < LengthMax)
        {
            // Adds the highest byte before which at most half of the size is.
            key = [.. key, 0];
            for (var bit = 0x80; bit > 0; bit >>= 1)
            {
                key[^1] += (byte)bit;
                key[^1] -= (byte)(SizeBefore(key) > total / 2 ? bit : 0);
            }

            if (SizeBefore(key) is var before && before >= total / 8 * 3)
            {
                return before <= total / 4 * 3 ? key : null;
            }

            byte[] next = [.. key[..^1], unchecked((byte)(key[^1] + 1))];
            if (next[^1] > 0 && SizeBefore(next) <= total / 8 * 5)
            {
                return next;
            }
        }

        return null;

        long SizeBefore(byte[] end) => range.Contains(end) ? sizeOf(KeyRange.Between(range.Start, end))
            : end.AsSpan().SequenceCompareTo(range.Start.Span) < 0 ? 0
            : total;
    }
}
