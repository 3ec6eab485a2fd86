namespace Sampan.Model;

/// <summary>Log indexes from <see cref="FirstIndex"/> (inclusive) to <see cref="EndIndex"/> (exclusive).</summary>
public readonly record struct IndexRange(ulong FirstIndex, ulong EndIndex)
{
    /// <summary>Whether the range contains no index.</summary>
    public bool IsEmpty => EndIndex <= FirstIndex;

    /// <summary>The number of indexes in the range.</summary>
    public ulong Count => IsEmpty ? 0 : EndIndex - FirstIndex;

    /// <inheritdoc/>
    public override string ToString() => $"[{FirstIndex}, {EndIndex})";
}
