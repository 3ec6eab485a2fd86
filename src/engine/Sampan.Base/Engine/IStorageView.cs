using Sampan.Base;

namespace Sampan.Engine;

/// <summary>
/// The contents of an <see cref="IRegionStorage"/> at one point in time. Any thread may read it. Dispose it when it is
/// no longer in use, because until then the storage keeps what was deleted.
/// </summary>
internal interface IStorageView : IDisposable
{
    /// <summary>Finds the value of a key.</summary>
    bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value);

    /// <summary>The same without waiting for the disk. Returns null if the memory does not have the answer.</summary>
    bool? TryReadFromMemory(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        value = default;
        return null;
    }

    /// <summary>Creates a cursor over the keys of a range, which is before the first one.</summary>
    IStorageCursor Scan(in KeyRange range);

    /// <summary>The same in descending order. The range must have an end.</summary>
    IStorageCursor ScanBack(in KeyRange range);

    /// <summary>Like <see cref="Scan"/>, for keys that are read only once. They do not fill the cache.</summary>
    IStorageCursor ScanOnce(in KeyRange range) => Scan(range);
}
