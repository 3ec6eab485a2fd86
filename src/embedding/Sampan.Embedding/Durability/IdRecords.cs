namespace Sampan.Durability;

/// <summary>
/// Finds the committed records with IDs of one opened state. If the state cannot do that, this keeps a copy of them.
/// Only the thread that applies commands uses it.
/// </summary>
internal sealed class IdRecords(IDurableState state)
{
    private readonly Dictionary<long, byte[]> _copies = [];

    /// <summary>The memory of the copy.</summary>
    public long CopyBytes { get; private set; }

    /// <summary>Returns a record that must exist.</summary>
    public byte[] Read(long key) =>
        (state is IIndexedState indexed ? indexed.ReadRecord(key) : _copies.GetValueOrDefault(key))
            ?? throw StateRecords.Damaged(key);

    /// <summary>Follows a record that was loaded, written or deleted.</summary>
    public void Set(long key, byte[]? value)
    {
        if (state is IIndexedState)
        {
            return;
        }

        _copies.Remove(key, out var old);
        CopyBytes += (value?.Length ?? 0) - (old?.Length ?? 0);
        if (value is not null)
        {
            _copies.Add(key, value);
        }
    }
}
