using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>Relations between ranges that are not empty.</summary>
internal static class RangeExtensions
{
    /// <summary>Whether a range contains all keys of another one.</summary>
    public static bool Includes(this in KeyRange range, in KeyRange other) =>
        range.Start.Span.SequenceCompareTo(other.Start.Span) <= 0 && !other.EndsAfter(range);

    /// <summary>Whether two ranges have a common key.</summary>
    public static bool Overlaps(this in KeyRange range, in KeyRange other) =>
        range.IsBeforeEnd(other.Start.Span) && other.IsBeforeEnd(range.Start.Span);

    /// <summary>Whether a range has only the key with which it starts.</summary>
    public static bool IsOneKey(this in KeyRange range) =>
        !range.IsUnbounded && range.End.Span is [.. var key, 0] && key.SequenceEqual(range.Start.Span);

    /// <summary>Whether another range begins where this one ends.</summary>
    public static bool IsFollowedBy(this in KeyRange range, in KeyRange other) =>
        !range.IsUnbounded && range.End.Span.SequenceEqual(other.Start.Span);

    /// <summary>Whether both ranges have the same start.</summary>
    public static bool StartsWith(this in KeyRange range, in KeyRange other) =>
        range.Start.Span.SequenceEqual(other.Start.Span);

    /// <summary>Whether a range has keys behind the end of another one.</summary>
    public static bool EndsAfter(this in KeyRange range, in KeyRange other) =>
        !other.IsUnbounded && (range.IsUnbounded || range.End.Span.SequenceCompareTo(other.End.Span) > 0);

    /// <summary>Whether a range has keys before the start of another one.</summary>
    public static bool BeginsBefore(this in KeyRange range, in KeyRange other) =>
        range.Start.Span.SequenceCompareTo(other.Start.Span) < 0;

    /// <summary>Returns the common part of two ranges that overlap.</summary>
    public static KeyRange Within(this in KeyRange range, in KeyRange other)
    {
        var start = range.BeginsBefore(other) ? other.Start : range.Start;
        var shorter = range.EndsAfter(other) ? other : range;
        return shorter.IsUnbounded ? KeyRange.From(start) : KeyRange.Between(start, shorter.End);
    }

    /// <summary>
    /// Returns the last key that a client could store in a range. The region that has it also has the last key that is
    /// stored, or the range is empty there.
    /// </summary>
    public static ReadOnlyMemory<byte> LastKey(this in KeyRange range)
    {
        var end = range.IsUnbounded ? default : range.End;
        if (end.Length > RegionLimits.KeyBytesMax)
        {
            return end[..RegionLimits.KeyBytesMax];
        }

        if (end.Span is [.., 0])
        {
            return end[..^1];
        }

        var last = new byte[RegionLimits.KeyBytesMax];
        last.AsSpan(end.Length).Fill(byte.MaxValue);
        end.CopyTo(last);
        if (!end.IsEmpty)
        {
            last[end.Length - 1]--;
        }

        return last;
    }

    /// <summary>Returns the keys from the start of a range to the end of a later one.</summary>
    public static KeyRange Join(this in KeyRange range, in KeyRange next) =>
        next.IsUnbounded ? KeyRange.From(range.Start) : KeyRange.Between(range.Start, next.End);

    /// <summary>Returns what remains without a chunk at one end; null if nothing remains.</summary>
    public static KeyRange? Without(this in KeyRange range, in KeyRange chunk) =>
        !range.StartsWith(chunk) ? KeyRange.Between(range.Start, chunk.Start)
        : !range.EndsAfter(chunk) ? null
        : range.After(chunk);

    /// <summary>Returns what follows another range, which ends before this one.</summary>
    public static KeyRange After(this in KeyRange range, in KeyRange other) =>
        range.IsUnbounded ? KeyRange.From(other.End) : KeyRange.Between(other.End, range.End);

    /// <summary>Returns a range with bytes of its own, for a state that outlives the command.</summary>
    public static KeyRange Copy(this in KeyRange range) => range.IsUnbounded
        ? KeyRange.From(range.Start.ToArray())
        : KeyRange.Between(range.Start.ToArray(), range.End.ToArray());
}
