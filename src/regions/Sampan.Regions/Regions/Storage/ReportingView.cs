using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;

namespace Sampan.Regions.Storage;

/// <summary>
/// A view that reports failed reads to its database. Otherwise a leader would fail each read of a damaged block, and
/// keep its place until a compaction reads the block.
/// </summary>
internal sealed class ReportingView(IStorageView view, RegionDatabase database) : IStorageView
{
    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        try
        {
            return view.TryRead(key, out value);
        }
        catch (FileSystemException failure)
        {
            throw database.FailRead(failure);
        }
    }

    /// <inheritdoc/>
    public bool? TryReadFromMemory(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
        view.TryReadFromMemory(key, out value);

    /// <inheritdoc/>
    public IStorageCursor Scan(in KeyRange range) => new Cursor(view.Scan(range), database);

    /// <inheritdoc/>
    public IStorageCursor ScanOnce(in KeyRange range) => new Cursor(view.ScanOnce(range), database);

    /// <inheritdoc/>
    public IStorageCursor ScanBack(in KeyRange range) => new Cursor(view.ScanBack(range), database);

    /// <inheritdoc/>
    public void Dispose() => view.Dispose();

    private sealed class Cursor(IStorageCursor cursor, RegionDatabase database) : IStorageCursor
    {
        public ReadOnlyMemory<byte> Key => cursor.Key;

        public ReadOnlyMemory<byte> Value => cursor.Value;

        public bool Next()
        {
            try
            {
                return cursor.Next();
            }
            catch (FileSystemException failure)
            {
                throw database.FailRead(failure);
            }
        }

        public void Dispose() => cursor.Dispose();
    }
}
