using System.Diagnostics.CodeAnalysis;
using Sampan.Base;

namespace Sampan.Mvcc;

/// <summary>
/// Changes that share one revision: the store's next one. They take effect immediately, and the transaction's own reads
/// see them. There is no rollback, so the caller must check all conditions first. The transaction ends with
/// <see cref="Commit"/>; the store cannot start another one before.
/// </summary>
internal sealed class MvccTransaction : IMvccReader
{
    private readonly MvccStore _store;
    private bool _hasChanged;

    internal MvccTransaction(MvccStore store) => _store = store;

    /// <summary>
    /// The revision that reads in the transaction see: the store's revision, plus one after the first change.
    /// </summary>
    public long Revision => _store.Revision + (_hasChanged ? 1 : 0);

    /// <summary>Sets a key. Returns the previous live version, or null. The lease is not checked.</summary>
    public KeyVersion? Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease)
    {
        _hasChanged = true;
        return _store.Put(key, value, lease);
    }

    /// <summary>Deletes the keys of a range. Returns their number and, if requested, their last versions.</summary>
    public long Delete(in KeyRange range, List<KeyVersion>? deleted)
    {
        var count = _store.Delete(range, deleted);
        _hasChanged |= count > 0;
        return count;
    }

    /// <inheritdoc/>
    public MvccStatus Range(in KeyRange range, long revision, long limit, List<KeyVersion> into, out long count) =>
        _store.ReaderAt(Revision).Range(range, revision, limit, into, out count);

    /// <inheritdoc/>
    public MvccStatus Count(in KeyRange range, long revision, out long count) =>
        _store.ReaderAt(Revision).Count(range, revision, out count);

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out KeyVersion? found) =>
        _store.TryGet(key, out found);

    /// <inheritdoc/>
    public MvccStatus Check(long revision) => _store.ReaderAt(Revision).Check(revision);

    /// <summary>Ends the transaction. Returns the store's revision, which is new if anything changed.</summary>
    public long Commit()
    {
        _store.End(_hasChanged);
        _hasChanged = false;
        return _store.Revision;
    }
}
