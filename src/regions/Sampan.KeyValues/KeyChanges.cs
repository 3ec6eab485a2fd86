namespace Sampan;

/// <summary>
/// A result of <see cref="KeyValueStore.WatchPrefixAsync"/>: either keys that have changed, or a range that the caller
/// must scan.
/// </summary>
public sealed class KeyChanges
{
    private readonly IReadOnlyList<KeyValue> _written = [];
    private readonly IReadOnlyList<Bytes> _deleted = [];
    private readonly Base.KeyRange? _scan;

    internal KeyChanges(IReadOnlyList<KeyValue> written, IReadOnlyList<Bytes> deleted)
    {
        _written = written;
        _deleted = deleted;
    }

    internal KeyChanges(Base.KeyRange scan) => _scan = scan;

    /// <summary>
    /// Whether any key from <see cref="From"/> to <see cref="To"/> may have been written or deleted. Scan this range
    /// before you take the next result. The watch reports all changes that the scan does not include.
    /// </summary>
    public bool NeedsScan => _scan is not null;

    /// <summary>The first key of the range to scan.</summary>
    /// <exception cref="InvalidOperationException"><see cref="NeedsScan"/> is false.</exception>
    public Bytes From => RequireScan().Start;

    /// <summary>The key after the range to scan; empty for all keys that follow.</summary>
    /// <exception cref="InvalidOperationException"><see cref="NeedsScan"/> is false.</exception>
    public Bytes To => RequireScan() is { IsUnbounded: false } range ? range.End : default;

    /// <summary>The changed keys that exist, with their present values. A value can be reported twice.</summary>
    /// <exception cref="InvalidOperationException"><see cref="NeedsScan"/> is true.</exception>
    public IReadOnlyList<KeyValue> Written => RequireKeys(_written);

    /// <summary>The changed keys that are absent now. The caller may never have seen such a key.</summary>
    /// <exception cref="InvalidOperationException"><see cref="NeedsScan"/> is true.</exception>
    public IReadOnlyList<Bytes> Deleted => RequireKeys(_deleted);

    private Base.KeyRange RequireScan() => _scan ?? throw new InvalidOperationException(
        "This result has keys, and no range. Read From and To only if NeedsScan is true.");

    // An empty list would let a caller miss the changes in the range.
    private T RequireKeys<T>(T keys) => !NeedsScan ? keys : throw new InvalidOperationException(
        "This result has a range, and no keys. If NeedsScan is true, scan the keys from From to To.");
}
