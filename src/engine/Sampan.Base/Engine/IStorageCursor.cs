namespace Sampan.Engine;

/// <summary>
/// Reads the keys of a range in ascending or descending order. <see cref="Key"/> and <see cref="Value"/> may be read
/// only after <see cref="Next"/> has returned true. Not thread-safe.
/// </summary>
internal interface IStorageCursor : IDisposable
{
    /// <summary>The current key. Its bytes never change.</summary>
    ReadOnlyMemory<byte> Key { get; }

    /// <summary>The current value. Its bytes never change.</summary>
    ReadOnlyMemory<byte> Value { get; }

    /// <summary>Moves to the next key; false if there is none.</summary>
    bool Next();
}
