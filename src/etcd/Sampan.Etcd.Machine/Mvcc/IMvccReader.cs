using System.Diagnostics.CodeAnalysis;
using Sampan.Base;

namespace Sampan.Mvcc;

/// <summary>Read operations of a store, a transaction or a view.</summary>
internal interface IMvccReader
{
    /// <summary>The newest readable revision.</summary>
    long Revision { get; }

    /// <summary>
    /// Reads a range at a revision (0 or less: the current one). Returns at most <paramref name="limit"/> keys in order
    /// (0 or less: all), and the number of all keys in the range. A read of the current revision takes O(log n) plus
    /// the returned keys; a read of an older one takes time for the whole range.
    /// </summary>
    MvccStatus Range(in KeyRange range, long revision, long limit, List<KeyVersion> into, out long count);

    /// <summary>Counts the keys in a range at a revision (0 or less: the current one).</summary>
    MvccStatus Count(in KeyRange range, long revision, out long count);

    /// <summary>Finds the current version of a key. The result does not contain the key itself.</summary>
    bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out KeyVersion? found);

    /// <summary>Returns whether a revision (0 or less: the current one) is readable.</summary>
    MvccStatus Check(long revision);
}
