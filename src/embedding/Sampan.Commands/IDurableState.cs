namespace Sampan;

/// <summary>
/// A replicated state that keeps its data on disk, for example in SQLite or RocksDB, instead of being saved as JSON.
/// Declare it with <c>AddGroup</c> or <c>AddGroups</c>, like any other state. <c>SqliteState</c> and
/// <c>RocksState</c> implement it.
/// </summary>
/// <remarks>
/// <para>
/// Durability: the changes of commands must stay in an open transaction, which reads can see, until
/// <see cref="Commit"/>. A crash or <see cref="IDisposable.Dispose"/> must discard that transaction. The store then
/// applies the commands since the last commit again.
/// </para>
/// <para>
/// Threads: commands, reads and these methods never run at the same time, but not always on the same thread. Only the
/// function from <see cref="BeginCheckpoint"/> runs beside them. It has returned before the state is disposed.
/// </para>
/// <para>
/// Lifetime: the store creates an instance and opens it. It disposes the instance when the store stops or leaves the
/// group, and if <see cref="Open"/> throws. To install a snapshot, it disposes the instance, replaces its directory,
/// and opens a new instance. It verifies each checkpoint with another instance, which it opens in that directory.
/// </para>
/// <para>
/// Failures: after an exception of <see cref="Commit"/>, or one that <see cref="IsStorageFailure"/> accepts, the group
/// pauses on this store. The store disposes the instance, opens a new one, and applies the commands since the last
/// commit again. Other exceptions stop the group on this store, unless they concern only a checkpoint.
/// </para>
/// </remarks>
public interface IDurableState : IDisposable
{
    /// <summary>Opens the data in <see cref="DurableStateContext.Directory"/>, or creates it there.</summary>
    void Open(DurableStateContext context);

    /// <summary>Returns all records that <see cref="Commit"/> has stored, in any order.</summary>
    IEnumerable<(long Key, byte[] Value)> ReadRecords();

    /// <summary>
    /// Stores the records in the open transaction, and commits it. When this returns, the transaction must survive a
    /// loss of power.
    /// </summary>
    /// <param name="records">
    /// What Sampan must know after a restart, such as the position in the log. A value replaces the stored one with
    /// its key, and null deletes it.
    /// </param>
    void Commit(IReadOnlyList<(long Key, byte[]? Value)> records);

    /// <summary>
    /// Freezes the committed data with its records, for another store or a backup. The transaction is empty, and
    /// commands wait during this call.
    /// </summary>
    /// <param name="directory">
    /// A path that does not exist yet. The checkpoint is the files in this directory, from which <see cref="Open"/>
    /// must be able to start. They can be hard links to files that never change. The store syncs and deletes them.
    /// </param>
    /// <returns>
    /// A function that completes the checkpoint. It is called exactly once, and may take minutes while further commands
    /// are applied. Its token is canceled when the checkpoint is no longer needed.
    /// </returns>
    Action<CancellationToken> BeginCheckpoint(string directory);

    /// <summary>
    /// Whether a file with this name never changes once it is complete, such as an <c>.sst</c> file of RocksDB. Such a
    /// file is not copied when a snapshot is installed, and not sent to a store whose state has it. Any thread.
    /// </summary>
    bool IsImmutable(string fileName) => false;

    /// <summary>
    /// Whether an exception of a command or of <see cref="Open"/> comes from the storage of this store, such as a full
    /// disk, and not from the code or the data. It can be called after the instance was disposed.
    /// </summary>
    bool IsStorageFailure(Exception exception) => exception is IOException;
}
