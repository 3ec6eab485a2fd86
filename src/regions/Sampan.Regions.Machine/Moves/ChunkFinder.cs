using Sampan.Base;
using Sampan.Engine;
using Sampan.Placement.Rules;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Moves;

/// <summary>Executes a <see cref="ChunkSearch"/> in a view of a region's keys.</summary>
internal sealed class ChunkFinder(ChunkSearch search, RegionKeys keys, IStorageView view)
{
    // The entry that carries a chunk has the lengths of each key and value.
    private const int LengthsBytes = 8;

    /// <summary>Returns the next chunk; null if there is none.</summary>
    public KeyRange? Find(in RegionReport report)
    {
        if (report.Range is not { } range)
        {
            return null;
        }

        if (!search.IsAtEnd)
        {
            return FindEnd(range) is { } end ? KeyRange.Between(range.Start, end) : range;
        }

        var isInside = range.Contains(search.FirstKey.Span) && !range.Start.Span.SequenceEqual(search.FirstKey.Span);
        if (!search.FirstKey.IsEmpty && !isInside)
        {
            return null;
        }

        var allowed = isInside ? RestOf(range, search.FirstKey) : range;
        if (FindStart(allowed, mayBeAll: isInside || search.MayEmptyRegion) is not { } start)
        {
            return null;
        }

        return RestOf(range, start);
    }

    private static KeyRange RestOf(in KeyRange range, ReadOnlyMemory<byte> start) =>
        range.IsUnbounded ? KeyRange.From(start) : KeyRange.Between(start, range.End);

    // Returns the end of a chunk at the start of a range; null if the range is not larger than a chunk.
    private ReadOnlyMemory<byte>? FindEnd(in KeyRange range)
    {
        using var cursor = view.Scan(keys.Range(range));
        var bytes = 0L;
        ReadOnlyMemory<byte> end = default;
        while (cursor.Next())
        {
            var key = RegionKeys.KeyOf(cursor.Key);
            var group = key[..KeyGroups.StartOf(key.Span, search.KeepTogether).Length];
            if (bytes > 0 && group.Span.SequenceCompareTo(range.Start.Span) > 0)
            {
                end = group;
            }

            var size = LengthsBytes + key.Length + cursor.Value.Length;
            if (bytes > 0 && bytes + size > search.Limit)
            {
                return end.IsEmpty ? key : end;
            }

            bytes += size;
        }

        return null;
    }

    // Returns the start of a chunk at the end of a range; null if the range cannot be divided.
    private ReadOnlyMemory<byte>? FindStart(in KeyRange range, bool mayBeAll)
    {
        using var cursor = view.ScanBack(keys.Range(range));
        var bytes = 0L;
        ReadOnlyMemory<byte> last = default;
        var starts = new List<(ReadOnlyMemory<byte> Start, long Bytes)>();
        while (cursor.Next())
        {
            var key = RegionKeys.KeyOf(cursor.Key);
            var size = LengthsBytes + key.Length + cursor.Value.Length;
            var group = key[..KeyGroups.StartOf(key.Span, search.KeepTogether).Length];
            if (starts.Count > 0 && starts[^1].Start.Span.SequenceEqual(group.Span))
            {
                // The group continues, so a chunk cannot begin after this key.
                starts.RemoveAt(starts.Count - 1);
            }

            if (bytes > 0 && bytes + size > search.Limit)
            {
                if (starts.Count > 0)
                {
                    return starts[^1].Start;
                }

                // If all keys stay together, a split could end only within them.
                if (!mayBeAll && BeginsIn(KeyGroups.StartOf(last.Span, search.KeepTogether), range))
                {
                    return null;
                }

                return last;
            }

            bytes += size;
            last = key;
            if (group.Span.SequenceCompareTo(range.Start.Span) > 0)
            {
                starts.Add((group, bytes));
            }
        }

        if (mayBeAll)
        {
            return range.Start;
        }

        var half = bytes / 2;
        return starts.Count == 0 ? null : starts.MinBy(one => Math.Abs(one.Bytes - half)).Start;
    }

    private bool BeginsIn(ReadOnlySpan<byte> group, in KeyRange range)
    {
        using var cursor = view.Scan(keys.Range(range));
        return search.KeepTogether > 0 && cursor.Next()
            && KeyGroups.StartOf(RegionKeys.KeyOf(cursor.Key).Span, search.KeepTogether).SequenceEqual(group);
    }
}
