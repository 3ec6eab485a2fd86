using System.Text.Json.Serialization;
using Sampan.Base;

namespace Sampan.Placement.State;

/// <summary>The range of a region, in a form that JSON contains.</summary>
internal sealed class KeyBounds
{
    /// <summary>The first key of the range.</summary>
    public required byte[] Start { get; init; }

    /// <summary>The first key after the range; null if it has no end.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? End { get; init; }

    /// <summary>The same range.</summary>
    [JsonIgnore]
    public KeyRange Range => End is null ? KeyRange.From(Start) : KeyRange.Between(Start, End);

    /// <summary>Copies a range; null stays null, which is the range of an empty region.</summary>
    public static KeyBounds? Of(KeyRange? range) => range is not { } keys ? null : new KeyBounds
    {
        Start = keys.Start.ToArray(),
        End = keys.IsUnbounded ? null : keys.End.ToArray(),
    };

    /// <summary>Whether both have the same keys.</summary>
    public static bool Equal(KeyBounds? one, KeyBounds? other) => one is null || other is null
        ? one == other
        : one.Start.AsSpan().SequenceEqual(other.Start)
            && (one.End is null) == (other.End is null)
            && one.End.AsSpan().SequenceEqual(other.End);

    /// <summary>Whether another range begins where this one ends.</summary>
    public bool IsFollowedBy(KeyBounds other) => End is not null && End.AsSpan().SequenceEqual(other.Start);

    /// <summary>Whether a region can be divided at a key: the key is in the range, and not its start.</summary>
    public bool CanDivideAt(ReadOnlySpan<byte> key) =>
        key.SequenceCompareTo(Start) > 0 && (End is null || key.SequenceCompareTo(End) < 0);

    /// <inheritdoc/>
    public override string ToString() =>
        $"{(Start.Length == 0 ? "(first)" : KeyText.Of(Start))} .. {(End is null ? "(last)" : KeyText.Of(End))}";
}
