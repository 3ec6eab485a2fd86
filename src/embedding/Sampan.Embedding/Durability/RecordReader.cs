namespace Sampan.Durability;

/// <summary>
/// Finds the committed records of one opened state by their keys. If the state cannot do that, this keeps a copy of
/// them. Only the thread that applies commands uses it.
/// </summary>
internal sealed class RecordReader
{
    private const int CopyOverheadBytes = 112;

    private readonly IIndexedState? _indexed;

    // Invariant: both have the same keys.
    private readonly Dictionary<long, byte[]> _values = [];
    private readonly SortedSet<long> _keys = [];

    /// <summary>Reads the records of a state.</summary>
    public RecordReader(IDurableState state)
    {
        _indexed = state as IIndexedState;
        foreach (var (key, value) in _indexed is null ? state.ReadRecords() : [])
        {
            Copy(key, value);
        }
    }

    /// <summary>The memory of the copy.</summary>
    public long CopyBytes { get; private set; }

    /// <summary>Asks a state for one record, without a copy.</summary>
    public static byte[]? ReadStored(IDurableState state, long key) => state is IIndexedState indexed
        ? indexed.ReadRecord(key)
        : state.ReadRecords().Where(record => record.Key == key).Select(record => record.Value).FirstOrDefault();

    /// <inheritdoc cref="IIndexedState.ReadRecord"/>
    public byte[]? Find(long key) => _indexed is null ? _values.GetValueOrDefault(key) : _indexed.ReadRecord(key);

    /// <inheritdoc cref="IIndexedState.ReadRecordsFrom"/>
    public IEnumerable<(long Key, byte[] Value)> From(long firstKey) => _indexed?.ReadRecordsFrom(firstKey)
        ?? _keys.GetViewBetween(firstKey, long.MaxValue).Select(key => (key, _values[key]));

    /// <summary>Follows a commit.</summary>
    public void Committed(IReadOnlyList<(long Key, byte[]? Value)> records)
    {
        foreach (var (key, value) in _indexed is null ? records : [])
        {
            Copy(key, value);
        }
    }

    private void Copy(long key, byte[]? value)
    {
        if (_values.Remove(key, out var old))
        {
            _keys.Remove(key);
            CopyBytes -= CopyOverheadBytes + old.Length;
        }

        if (value is not null)
        {
            _values.Add(key, value);
            _keys.Add(key);
            CopyBytes += CopyOverheadBytes + value.Length;
        }
    }
}
