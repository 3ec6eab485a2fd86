namespace Sampan;

/// <summary>
/// A state on disk that finds a record by its key. The store then keeps no copy of the command IDs and their results in
/// memory, but only 8 bytes for each ID.
/// </summary>
public interface IIndexedState : IDurableState
{
    /// <summary>Returns the value of a record that <see cref="IDurableState.Commit"/> has stored, or null.</summary>
    byte[]? ReadRecord(long key);
}
