namespace Sampan.Base;

/// <summary>
/// The keys from <see cref="Start"/> (inclusive) to <see cref="End"/> (exclusive), in the order of unsigned bytes. The
/// bytes must not change after the range was created.
/// </summary>
internal readonly record struct KeyRange
{
    private KeyRange(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte> end, bool isUnbounded)
    {
        Start = start;
        End = end;
        IsUnbounded = isUnbounded;
    }

    /// <summary>All keys.</summary>
    public static KeyRange All => new(default, default, isUnbounded: true);

    /// <summary>The first key of the range.</summary>
    public ReadOnlyMemory<byte> Start { get; }

    /// <summary>The first key after the range; meaningless if <see cref="IsUnbounded"/>.</summary>
    public ReadOnlyMemory<byte> End { get; }

    /// <summary>Whether the range has no end.</summary>
    public bool IsUnbounded { get; }

    /// <summary>Whether the range contains no key.</summary>
    public bool IsEmpty => !IsUnbounded && Start.Span.SequenceCompareTo(End.Span) >= 0;

    /// <summary>Creates a range with only this key. Copies the key, because the end is one byte longer.</summary>
    public static KeyRange Of(ReadOnlySpan<byte> key)
    {
        var end = new byte[key.Length + 1];
        key.CopyTo(end);
        return new KeyRange(end.AsMemory(0, key.Length), end, isUnbounded: false);
    }

    /// <summary>Creates a range from a key (inclusive) to another key (exclusive).</summary>
    public static KeyRange Between(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte> end) =>
        new(start, end, isUnbounded: false);

    /// <summary>Creates a range with a key and all keys after it.</summary>
    public static KeyRange From(ReadOnlyMemory<byte> start) => new(start, default, isUnbounded: true);

    /// <summary>Creates a range with all keys that start with these bytes.</summary>
    public static KeyRange Prefix(ReadOnlyMemory<byte> prefix)
    {
        var length = prefix.Length;
        while (length > 0 && prefix.Span[length - 1] == byte.MaxValue)
        {
            length--;
        }

        if (length == 0)
        {
            return From(prefix);
        }

        var end = prefix[..length].ToArray();
        end[^1]++;
        return Between(prefix, end);
    }

    /// <summary>Whether the range contains a key.</summary>
    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Start.Span) >= 0 && IsBeforeEnd(key);

    /// <summary>Whether a key is before the end. An iteration from the start needs only this check.</summary>
    public bool IsBeforeEnd(ReadOnlySpan<byte> key) => IsUnbounded || key.SequenceCompareTo(End.Span) < 0;
}
