using System.Runtime.InteropServices;

namespace Sampan.RocksDb.Native;

/// <summary>RocksDB's functions that remove deleted keys from its files.</summary>
internal static partial class Compactions
{
    /// <summary>Compacts each new file that has so many deletions among so many adjacent entries.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_options_add_compact_on_deletion_collector_factory")]
    public static partial void AfterDeletions(NativeObject options, nint entries, nint deletions);

    /// <summary>Flushes, and moves all keys to the last level. An address of 0 leaves the range open.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_compact_range")]
    public static partial void Run(NativeObject database, nint start, nint startLength, nint end, nint endLength);

    /// <summary>Ends <see cref="Run"/>, also if it begins later, until <see cref="Allow"/> is called.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_disable_manual_compaction")]
    public static partial void Cancel(NativeObject database);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_enable_manual_compaction")]
    public static partial void Allow(NativeObject database);

    /// <summary>Changes options of an open database. Names and values are arrays of this length.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_set_options", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void SetOptions(
        NativeObject database, int count, [In] string[] names, [In] string[] values, ref nint error);
}
