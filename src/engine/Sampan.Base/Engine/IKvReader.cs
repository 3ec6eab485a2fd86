using Sampan.Base;

namespace Sampan.Engine;

/// <summary>Reads an ordered map of byte strings. Keys are compared as unsigned bytes.</summary>
internal interface IKvReader
{
    /// <summary>The number of keys.</summary>
    long Count { get; }

    /// <summary>Finds the value of a key. Its bytes never change.</summary>
    bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value);

    /// <summary>Returns the number of keys in a range, in O(log n).</summary>
    long CountOf(in KeyRange range);

    /// <summary>
    /// Creates a cursor, which is not on a key until its first seek. Not thread-safe. After a write to the engine, the
    /// cursor must seek again.
    /// </summary>
    KvCursor OpenCursor();
}
