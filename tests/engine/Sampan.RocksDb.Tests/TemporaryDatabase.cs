using Sampan.RocksDb.WriteBack;

namespace Sampan.RocksDb.Tests;

/// <summary>The folder of a database, which is deleted after the test.</summary>
internal sealed class TemporaryDatabase : IDisposable
{
    private readonly string _parent = Directory.CreateTempSubdirectory("sampan-rocksdb-").FullName;

    /// <summary>The folder, which the first <see cref="Open()"/> creates.</summary>
    public string Folder => Path.Combine(_parent, "regions");

    /// <summary>Opens a database with the least memory, so that it often writes to disk.</summary>
    public static RocksDbStorage Open(string folder) => RocksDbStorage.Open(OptionsOf(folder));

    /// <summary>Opens it as the key-value store does.</summary>
    public static WriteBackStorage OpenWithTables(string folder) => WriteBackStorage.Open(OptionsOf(folder));

    /// <summary>Opens the database.</summary>
    public RocksDbStorage Open() => Open(Folder);

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(_parent, recursive: true);

    private static RocksDbOptions OptionsOf(string folder) => new() { Folder = folder, MemoryBytes = 16 << 20 };
}
