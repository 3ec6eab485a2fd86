namespace Sampan;

/// <summary>
/// A state on disk that finds its records by their keys. The store then keeps no copy of them in memory, so only the
/// disk limits the number of command IDs. Both methods return only what <see cref="IDurableState.Commit"/> has stored.
/// </summary>
public interface IIndexedState : IDurableState
{
    /// <summary>Returns the value of a record; null if there is none.</summary>
    byte[]? ReadRecord(long key);

    /// <summary>
    /// Returns the records from a key on, in ascending order of their signed keys. The store often reads only the first
    /// ones.
    /// </summary>
    IEnumerable<(long Key, byte[] Value)> ReadRecordsFrom(long firstKey);

    IEnumerable<(long Key, byte[] Value)> IDurableState.ReadRecords() => ReadRecordsFrom(long.MinValue);
}
