using System.Runtime.InteropServices;

namespace Sampan.RocksDb.Native;

/// <summary>
/// Spreads the deletions of RocksDB's files over time. A file system that discards freed blocks would otherwise delay
/// syncs of the Raft log after each compaction.
/// </summary>
internal static partial class FileDeletions
{
    // Files are deleted at once if the waiting ones exceed a quarter of the database.
    private const long DeletedBytesPerSecond = 64 << 20;

    /// <summary>Adds the limit to the options of a database, which keep it alive.</summary>
    public static void Limit(NativeObject options)
    {
        using var environment = new NativeObject(CreateEnvironment(), DestroyEnvironment);
        using var manager = new NativeObject(CreateFileManager(environment), DestroyFileManager);
        SetDeletionRate(manager, DeletedBytesPerSecond);
        SetFileManager(options, manager);
    }

    /// <summary>Returns a handle of the environment of the process, which outlives the handle.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_create_default_env")]
    private static partial nint CreateEnvironment();

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_env_destroy")]
    private static partial void DestroyEnvironment(nint environment);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_sst_file_manager_create")]
    private static partial nint CreateFileManager(NativeObject environment);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_sst_file_manager_destroy")]
    private static partial void DestroyFileManager(nint manager);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_sst_file_manager_set_delete_rate_bytes_per_second")]
    private static partial void SetDeletionRate(NativeObject manager, long bytesPerSecond);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_options_set_sst_file_manager")]
    private static partial void SetFileManager(NativeObject options, NativeObject manager);
}
