using Sampan.Base;
using Sampan.Engine;

namespace Sampan.Regions.Storage;

/// <summary>The contents of a database that does not exist yet.</summary>
internal sealed class EmptyView : IStorageView, IStorageCursor
{
    /// <summary>The only instance.</summary>
    public static readonly EmptyView Instance = new();

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Key => default;

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Value => default;

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        value = default;
        return false;
    }

    /// <inheritdoc/>
    public bool? TryReadFromMemory(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => TryRead(key, out value);

    /// <inheritdoc/>
    public IStorageCursor Scan(in KeyRange range) => this;

    /// <inheritdoc/>
    public IStorageCursor ScanBack(in KeyRange range) => this;

    /// <inheritdoc/>
    public bool Next() => false;

    /// <inheritdoc/>
    public void Dispose()
    {
        // There is nothing to release.
    }
}
