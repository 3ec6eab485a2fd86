using System.Runtime.InteropServices;

namespace Sampan.RocksDb.Native;

/// <summary>
/// Spreads the disk work of flushes and compactions over time. At full speed, it would delay syncs of the Raft log.
/// </summary>
internal static partial class DiskPace
{
    // The limit follows the demand, between a twentieth of this and all of it. It changes by 5 % in 100 periods.
    private const long WrittenBytesPerSecondMax = 1L << 30;
    private const long PeriodMicroseconds = 5000;

    // Compactions come before flushes in one of this many periods.
    private const int Fairness = 10;

    // Files are deleted at once if the waiting ones exceed a quarter of the database.
    private const long DeletedBytesPerSecond = 64 << 20;

    /// <summary>Adds the limits to the options of a database, which keep them alive.</summary>
    public static void AddTo(NativeObject options)
    {
        using var limiter = new NativeObject(
            CreateLimiter(WrittenBytesPerSecondMax, PeriodMicroseconds, Fairness), DestroyLimiter);
        SetLimiter(options, limiter);

        using var environment = new NativeObject(CreateEnvironment(), DestroyEnvironment);
        using var manager = new NativeObject(CreateFileManager(environment), DestroyFileManager);
        SetDeletionRate(manager, DeletedBytesPerSecond);
        SetFileManager(options, manager);
    }

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_ratelimiter_create_auto_tuned")]
    private static partial nint CreateLimiter(long bytesPerSecondMax, long periodMicroseconds, int fairness);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_ratelimiter_destroy")]
    private static partial void DestroyLimiter(nint limiter);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_options_set_ratelimiter")]
    private static partial void SetLimiter(NativeObject options, NativeObject limiter);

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
