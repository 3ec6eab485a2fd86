using System.Runtime.InteropServices;

namespace Sampan.RocksDb.Native;

/// <summary>RocksDB's functions for a copy of a database that shares its tables through hard links.</summary>
internal static partial class Checkpoints
{
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_checkpoint_object_create")]
    public static partial nint Create(NativeObject database, ref nint error);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_checkpoint_object_destroy")]
    public static partial void Destroy(nint checkpoint);

    [LibraryImport(
        Database.Library, EntryPoint = "rocksdb_checkpoint_create", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void Save(NativeObject checkpoint, string folder, ulong logBytesForFlush, ref nint error);
}
