using System.Runtime.InteropServices;

namespace Sampan.RocksDb.Native;

/// <summary>RocksDB's functions for the options of its calls.</summary>
internal static partial class Options
{
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_options_create")]
    public static partial nint CreateForDatabase();

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_options_destroy")]
    public static partial void DestroyForDatabase(nint options);

    /// <summary>Creates options of a database by their names, as in RocksDB's own options files.</summary>
    public static NativeObject Parse(string text, string folder)
    {
        using var initial = new NativeObject(CreateForDatabase(), DestroyForDatabase);
        var parsed = new NativeObject(CreateForDatabase(), DestroyForDatabase);
        nint error = 0;
        Parse(initial, text, parsed, ref error);
        RocksErrors.ThrowIfAny(error, "configuration", folder);
        return parsed;
    }

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_writeoptions_create")]
    public static partial nint CreateForWrites();

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_writeoptions_destroy")]
    public static partial void DestroyForWrites(nint options);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_writeoptions_disable_WAL")]
    public static partial void DisableLog(NativeObject options, int isDisabled);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_writeoptions_set_sync")]
    public static partial void SyncLog(NativeObject options, byte isSynced);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_flushoptions_create")]
    public static partial nint CreateForFlushes();

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_flushoptions_set_allow_write_stall")]
    public static partial void AllowStall(NativeObject options, byte isAllowed);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_flushoptions_destroy")]
    public static partial void DestroyForFlushes(nint options);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_size_approximation_options_create")]
    public static partial nint CreateForEstimates();

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_size_approximation_options_destroy")]
    public static partial void DestroyForEstimates(nint options);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_size_approximation_options_set_include_memtables")]
    public static partial void IncludeMemory(NativeObject options, byte isIncluded);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_readoptions_create")]
    public static partial nint CreateForReads();

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_readoptions_destroy")]
    public static partial void DestroyForReads(nint options);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_readoptions_set_snapshot")]
    public static partial void SetSnapshot(NativeObject options, NativeObject snapshot);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_readoptions_set_fill_cache")]
    public static partial void FillCache(NativeObject options, byte isFilled);

    /// <summary>With the tier 1, a read fails if it needs a block that is not in memory.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_readoptions_set_read_tier")]
    public static partial void SetTier(NativeObject options, int tier);

    /// <summary>Ends iterators at a key. Its bytes are not copied.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_readoptions_set_iterate_upper_bound")]
    public static partial void SetEnd(NativeObject options, NativeObject key, nint keyLength);

    [LibraryImport(
        Database.Library,
        EntryPoint = "rocksdb_get_options_from_string",
        StringMarshalling = StringMarshalling.Utf8)]
    private static partial void Parse(NativeObject initial, string text, NativeObject changed, ref nint error);
}
