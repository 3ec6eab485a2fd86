using System.Runtime.InteropServices;

namespace Sampan.RocksDb.Native;

/// <summary>RocksDB's functions that write a table file outside of a database, and add it to one.</summary>
internal static partial class SortedFiles
{
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_envoptions_create")]
    public static partial nint CreateFileOptions();

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_envoptions_destroy")]
    public static partial void DestroyFileOptions(nint options);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_envoptions_set_bytes_per_sync")]
    public static partial void SetSyncBytes(NativeObject options, long bytes);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_envoptions_set_strict_bytes_per_sync")]
    public static partial void AwaitSyncs(NativeObject options, byte awaits);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_envoptions_set_writable_file_max_buffer_size")]
    public static partial void SetBufferBytes(NativeObject options, nint bytes);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_envoptions_set_allow_fallocate")]
    public static partial void AllowPreallocation(NativeObject options, byte isAllowed);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_sstfilewriter_create")]
    public static partial nint CreateWriter(NativeObject fileOptions, NativeObject settings);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_sstfilewriter_destroy")]
    public static partial void DestroyWriter(nint writer);

    [LibraryImport(
        Database.Library, EntryPoint = "rocksdb_sstfilewriter_open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void Open(nint writer, string path, ref nint error);

    /// <summary>Fails unless the key is higher than that of the previous put or deletion.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_sstfilewriter_put")]
    public static partial void Put(
        nint writer, ReadOnlySpan<byte> key, nint keyBytes, ReadOnlySpan<byte> value, nint valueBytes, ref nint error);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_sstfilewriter_delete")]
    public static partial void Delete(nint writer, ReadOnlySpan<byte> key, nint keyBytes, ref nint error);

    /// <summary>Deletes the keys of the database in a range, but not those of the same file.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_sstfilewriter_delete_range")]
    public static partial void DeleteRange(
        nint writer, ReadOnlySpan<byte> start, nint startBytes, ReadOnlySpan<byte> end, nint endBytes, ref nint error);

    /// <summary>Completes, syncs and closes the file, and removes it from the operating system's cache.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_sstfilewriter_finish")]
    public static partial void Finish(nint writer, ref nint error);

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_ingestexternalfileoptions_create")]
    public static partial nint CreateIngestOptions();

    [LibraryImport(Database.Library, EntryPoint = "rocksdb_ingestexternalfileoptions_destroy")]
    public static partial void DestroyIngestOptions(nint options);

    /// <summary>The database then gets a hard link instead of a copy, and deletes the first name.</summary>
    [LibraryImport(Database.Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_move_files")]
    public static partial void MoveFiles(NativeObject options, byte moves);

    [LibraryImport(
        Database.Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_verify_checksums_before_ingest")]
    public static partial void VerifyFiles(NativeObject options, byte verifies);

    [LibraryImport(
        Database.Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_verify_checksums_readahead_size")]
    public static partial void SetReadBytes(NativeObject options, nint bytes);

    /// <summary>Adds files to a database in one step, which is durable when the call returns.</summary>
    [LibraryImport(
        Database.Library, EntryPoint = "rocksdb_ingest_external_file", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void Ingest(
        NativeObject database, [In] string[] paths, nint count, NativeObject options, ref nint error);
}
