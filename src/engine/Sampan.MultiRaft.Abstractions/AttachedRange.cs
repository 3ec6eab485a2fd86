namespace Sampan.MultiRaft.Abstractions;

/// <summary>Bytes of an attached file that a replica lacks (<see cref="IAttachedFiles"/>).</summary>
/// <param name="File">The name of the file, with at most 255 characters.</param>
/// <param name="OffsetBytes">The position of the first missing byte.</param>
/// <param name="LengthBytes">The number of missing bytes.</param>
public readonly record struct AttachedRange(string File, long OffsetBytes, long LengthBytes)
{
    /// <summary>An empty range: the sink has more to check before it knows the next one.</summary>
    public static AttachedRange NotYet => new(string.Empty, 0, 0);
}
