using Sampan.Base;
using Sampan.Engine;
using Sampan.Placement.Rules;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;

namespace Sampan.Regions.Machine.Moves;

/// <summary>
/// Finds the next chunk that should move to another region: some keys at one end of the range, of about 1 MiB or, if a
/// single one is larger, this one.
/// </summary>
internal readonly record struct ChunkSearch
{
    /// <summary>The size of a chunk.</summary>
    public const int ChunkBytes = 1 << 20;

    // The entry that carries a chunk has the lengths of each key and value.
    private const int LengthsBytes = 8;

    private const byte AtEnd = 1;
    private const byte Whole = 2;

    /// <summary>Whether the chunk is at the end of the range; otherwise it is at its start.</summary>
    public bool IsAtEnd { get; init; }

    /// <summary>A chunk at the end has no key before this one; empty if any is allowed.</summary>
    public ReadOnlyMemory<byte> FirstKey { get; init; }

    /// <summary>
    /// Whether the chunk may be the whole range. Otherwise a chunk of a small region has about half of its bytes.
    /// </summary>
    public bool MayEmptyRegion { get; init; }

    /// <summary>
    /// The number of first parts that keep keys together (<see cref="KeyGroups"/>). More than a chunk of such keys is
    /// divided nevertheless, but only while it moves.
    /// </summary>
    public int KeepTogether { get; init; }

    /// <summary>A lower limit than <see cref="ChunkBytes"/>, for stores with small entries; 0 for none.</summary>
    public int BytesMax { get; init; }

    /// <summary>The size of this chunk.</summary>
    public int Limit => BytesMax is > 0 and < ChunkBytes ? BytesMax : ChunkBytes;

    /// <summary>Writes flags (1), the first key (length, bytes), the number of parts (4) and the limit (4).</summary>
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)((IsAtEnd ? AtEnd : 0) + (MayEmptyRegion ? Whole : 0)));
        writer.Bytes(FirstKey.Span);
        writer.Int32(KeepTogether);
        writer.Int32(BytesMax);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote.</summary>
    public static ChunkSearch ReadFrom(ref ByteReader reader)
    {
        var flags = reader.Byte();
        return new ChunkSearch
        {
            IsAtEnd = (flags & AtEnd) != 0,
            MayEmptyRegion = (flags & Whole) != 0,
            FirstKey = reader.Bytes(),
            KeepTogether = reader.Int32(),
            BytesMax = reader.Int32(),
        };
    }

    /// <summary>Returns the next chunk; null if there is none.</summary>
    public KeyRange? FindChunk(in RegionReport report, RegionKeys keys, IStorageView view)
    {
        if (report.Range is not { } range)
        {
            return null;
        }

        if (!IsAtEnd)
        {
            return FindEnd(range, keys, view) is { } end ? KeyRange.Between(range.Start, end) : range;
        }

        var isInside = range.Contains(FirstKey.Span) && !range.Start.Span.SequenceEqual(FirstKey.Span);
        if (!FirstKey.IsEmpty && !isInside)
        {
            return null;
        }

        var allowed = !isInside ? range
            : range.IsUnbounded ? KeyRange.From(FirstKey)
            : KeyRange.Between(FirstKey, range.End);
        var start = FindStart(allowed, mayBeAll: isInside || MayEmptyRegion, keys, view);
        return start is not { } first ? null
            : range.IsUnbounded ? KeyRange.From(first)
            : KeyRange.Between(first, range.End);
    }

    // Returns the end of a chunk at the start of a range; null if the range is not larger than a chunk.
    private ReadOnlyMemory<byte>? FindEnd(in KeyRange range, RegionKeys keys, IStorageView view)
    {
        using var cursor = view.Scan(keys.Range(range));
        var bytes = 0L;
        ReadOnlyMemory<byte> end = default;
        while (cursor.Next())
        {
            var key = RegionKeys.KeyOf(cursor.Key);
            var group = key[..KeyGroups.StartOf(key.Span, KeepTogether).Length];
            if (bytes > 0 && group.Span.SequenceCompareTo(range.Start.Span) > 0)
            {
                end = group;
            }

            var size = LengthsBytes + key.Length + cursor.Value.Length;
            if (bytes > 0 && bytes + size > Limit)
            {
                return end.IsEmpty ? key : end;
            }

            bytes += size;
        }

        return null;
    }

    // Returns the start of a chunk at the end of a range; null if the range cannot be divided.
    private ReadOnlyMemory<byte>? FindStart(in KeyRange range, bool mayBeAll, RegionKeys keys, IStorageView view)
    {
        using var cursor = view.ScanBack(keys.Range(range));
        var bytes = 0L;
        ReadOnlyMemory<byte> last = default;
        var starts = new List<(ReadOnlyMemory<byte> Start, long Bytes)>();
        while (cursor.Next())
        {
            var key = RegionKeys.KeyOf(cursor.Key);
            var size = LengthsBytes + key.Length + cursor.Value.Length;
            var group = key[..KeyGroups.StartOf(key.Span, KeepTogether).Length];
            if (starts.Count > 0 && starts[^1].Start.Span.SequenceEqual(group.Span))
            {
                // The group continues, so a chunk cannot begin after this key.
                starts.RemoveAt(starts.Count - 1);
            }

            if (bytes > 0 && bytes + size > Limit)
            {
                // If all keys stay together, a split could end only within them.
                return starts.Count > 0 ? starts[^1].Start
                    : mayBeAll || !BeginsIn(KeyGroups.StartOf(last.Span, KeepTogether), range, keys, view) ? last
                    : default(ReadOnlyMemory<byte>?);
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

    private bool BeginsIn(ReadOnlySpan<byte> group, in KeyRange range, RegionKeys keys, IStorageView view)
    {
        using var cursor = view.Scan(keys.Range(range));
        return KeepTogether > 0 && cursor.Next()
            && KeyGroups.StartOf(RegionKeys.KeyOf(cursor.Key).Span, KeepTogether).SequenceEqual(group);
    }
}
