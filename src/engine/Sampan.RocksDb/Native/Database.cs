using System.Runtime.InteropServices;

namespace Sampan.RocksDb.Native;

/// <summary>
/// RocksDB's functions for a database. One that can fail takes the address of an error, which must be 0 before the call
/// (<see cref="RocksErrors"/>). A database that is passed as an address is in use by the options that are passed with
/// it.
/// </summary>
internal static partial class Database
{
    /// <summary>The name of the library; the runtime adds what the operating system needs.</summary>
    public const string Library = "rocksdb";

    [LibraryImport(Library, EntryPoint = "rocksdb_open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint Open(NativeObject settings, string folder, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_close")]
    public static partial void Close(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_write")]
    public static partial void Write(nint database, NativeObject options, nint batch, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_flush")]
    public static partial void Flush(nint database, NativeObject options, ref nint error);

    /// <summary>Returns a value, which must be destroyed, or 0 if the key does not exist.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_get_pinned")]
    public static partial nint Get(
        nint database, NativeObject options, ReadOnlySpan<byte> key, nint keyLength, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_value")]
    public static partial nint ReadValue(nint value, out nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_destroy")]
    public static partial void DestroyValue(nint value);

    /// <summary>Estimates the sizes of ranges, whose number is 1 here. The keys are addresses of their bytes.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_approximate_sizes_with_options")]
    public static partial void EstimateSizes(
        nint database,
        NativeObject options,
        int count,
        in nint start,
        in nint startLength,
        in nint end,
        in nint endLength,
        out ulong size,
        ref nint error);

    /// <summary>Reads a number that describes the database. Returns 0 unless the name is unknown.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_property_int", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int ReadProperty(NativeObject database, string name, out ulong value);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_snapshot")]
    public static partial nint CreateSnapshot(NativeObject database);

    [LibraryImport(Library, EntryPoint = "rocksdb_release_snapshot")]
    public static partial void ReleaseSnapshot(nint database, nint snapshot);

    [LibraryImport(Library, EntryPoint = "rocksdb_free")]
    public static partial void Free(nint memory);
}
