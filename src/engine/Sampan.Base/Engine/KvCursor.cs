namespace Sampan.Engine;

/// <summary>
/// Iterates over a map in key order. <see cref="Key"/> and <see cref="Value"/> may be read only if
/// <see cref="IsOnKey"/>. Not thread-safe.
/// </summary>
/// <remarks>
/// The stamp of a value is its first eight bytes as a little-endian number, or 0 if it is shorter. If stamps grow with
/// every change, a cursor finds recent changes without a look at all others.
/// </remarks>
internal abstract class KvCursor
{
    /// <summary>Whether the cursor is on a key.</summary>
    public abstract bool IsOnKey { get; }

    /// <summary>The current key. Its bytes never change.</summary>
    public abstract ReadOnlyMemory<byte> Key { get; }

    /// <summary>The current value. Its bytes never change.</summary>
    public abstract ReadOnlyMemory<byte> Value { get; }

    /// <summary>Moves to the first key at or after this one; false if there is none.</summary>
    public abstract bool Seek(ReadOnlySpan<byte> key);

    /// <summary>Moves to the key with this many keys before it, in O(log n); false if there is none.</summary>
    public abstract bool SeekRank(long rank);

    /// <summary>Moves to the last key; false if there is none.</summary>
    public abstract bool SeekLast();

    /// <summary>
    /// Moves to the next key; false if there is none, and then the cursor is no longer on a key. Must be on a key
    /// before.
    /// </summary>
    public abstract bool Next();

    /// <summary>
    /// Moves to the first key at or after this one whose value has at least this stamp; false if there is none. Parts
    /// of the map without such a value cost nothing.
    /// </summary>
    public abstract bool SeekStamp(ReadOnlySpan<byte> key, long stamp);

    /// <summary>Moves to the next key whose value has at least this stamp; false if there is none.</summary>
    public abstract bool NextStamp(long stamp);

    /// <summary>
    /// Moves to the previous key; false if there is none, and then the cursor is no longer on a key. Must be on a key
    /// before.
    /// </summary>
    public abstract bool Previous();
}
