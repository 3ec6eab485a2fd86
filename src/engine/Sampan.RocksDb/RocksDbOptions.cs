using Sampan.RocksDb.WriteBack;

namespace Sampan.RocksDb;

/// <summary>The settings of a <see cref="RocksDbStorage"/>.</summary>
internal sealed record RocksDbOptions
{
    private const long MemoryBytesMin = 16 << 20;
    private const int OpenFilesMin = 32;

    /// <summary>The folder of the database. It is created if it does not exist, but its parent must exist.</summary>
    public required string Folder { get; init; }

    /// <summary>
    /// The memory that regions may use. Three quarters are for caches and for batches that are not on disk yet. The
    /// rest is for compactions and for what .NET needs.
    /// </summary>
    public required long MemoryBytes { get; init; }

    /// <summary>The number of files that it keeps open. It opens others when a read needs them.</summary>
    public int OpenFilesMax { get; init; } = 4096;

    /// <summary>Whether each batch is durable in RocksDB's own log when its write returns.</summary>
    public bool SyncsWrites { get; init; }

    /// <summary>The size of each of RocksDB's buffers for batches. Larger ones would take longer to search.</summary>
    internal long BufferBytes => Math.Min(MemoryBytes / 8, 32 << 20);

    /// <summary>The number of these buffers. Without RocksDB's log, write-back tables take most batches.</summary>
    internal int Buffers => SyncsWrites ? 4 : 2;

    /// <summary>The size of the rows of each write-back table.</summary>
    internal int TableRowBytes => SyncsWrites ? 0 : (int)Math.Min(MemoryBytes / 14, 64 << 20);

    /// <summary>
    /// The cache that is left to the caller, for the values of single keys. It gets what the buffers and tables leave
    /// of their half.
    /// </summary>
    internal long RowCacheBytes => (MemoryBytes / 16) + (MemoryBytes / 2) - (Buffers * BufferBytes)
        - (WriteBackStorage.TablesMax * WriteTable.MemoryOf(TableRowBytes));

    /// <summary>The cache for blocks of files.</summary>
    internal long BlockCacheBytes => MemoryBytes / 16 * 3;

    /// <summary>Throws <see cref="ArgumentException"/> if a setting is invalid.</summary>
    public void Validate()
    {
        Require(Folder.Length > 0, nameof(Folder), "empty", "a path");
        Require(MemoryBytes >= MemoryBytesMin, nameof(MemoryBytes), $"{MemoryBytes}", $"{MemoryBytesMin} or more");
        Require(OpenFilesMax >= OpenFilesMin, nameof(OpenFilesMax), $"{OpenFilesMax}", $"{OpenFilesMin} or more");
    }

    private static void Require(bool condition, string setting, string value, string allowed)
    {
        if (!condition)
        {
            throw new ArgumentException($"{setting} is {value}; it must be {allowed}.", setting);
        }
    }
}
