namespace Sampan.Io;

/// <summary>An open file. One thread writes and syncs. Any number of threads can read at the same time.</summary>
public interface IFile : IDisposable
{
    /// <summary>The length in bytes.</summary>
    long LengthBytes { get; }

    /// <summary>Reads as many bytes as <paramref name="into"/> has; fewer only at the end of the file.</summary>
    int Read(long offsetBytes, Span<byte> into);

    /// <summary>Writes all of <paramref name="from"/>, and extends the file if necessary.</summary>
    void Write(long offsetBytes, ReadOnlySpan<byte> from);

    /// <summary>Truncates the file, or extends it with zeros.</summary>
    void SetLength(long lengthBytes);

    /// <summary>
    /// Extends an empty file with zeros that have their disk space, but are not written (fallocate). Returns false if
    /// the file system cannot do this. The first sync after a write to such a block takes longer.
    /// </summary>
    bool TryReserve(long lengthBytes) => false;

    /// <summary>
    /// Calls fdatasync. All earlier writes are then durable, and the length too if it is needed to read them. After a
    /// failure, the state of all unsynced writes is unknown, and a later success proves nothing, so the store must stop
    /// (F1). Therefore every failure is <see cref="FileFailure.Device"/>, even if the disk is full.
    /// </summary>
    void SyncData();

    /// <summary>Calls fsync: like <see cref="SyncData"/>, but with all metadata.</summary>
    void Sync();
}
