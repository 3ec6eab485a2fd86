using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.RocksDb.Native;
using Sampan.RocksDb.WriteBack;

namespace Sampan.RocksDb;

/// <summary>
/// The regions of a store in a RocksDB database. A failure throws <see cref="FileSystemException"/>. After
/// <see cref="FileFailure.NoSpace"/> the caller can repeat the call, which succeeds some seconds after there is space
/// again. After <see cref="FileFailure.Device"/> the database refuses all batches, and the store must stop.
/// </summary>
/// <remarks>
/// For regions, RocksDB's own log is off, because their log contains all changes. So a crash loses what was not
/// flushed.
/// </remarks>
internal sealed class RocksDbStorage : IIngestingStorage
{
    /// <summary>
    /// The disk gets its work in parts of this size, so that syncs of the Raft log do not wait for long.
    /// </summary>
    public const int PartBytes = 512 << 10;

    // A scan steps over each deletion until a compaction removes it. So many cost it a few milliseconds.
    private const int AdjacentEntries = 10_000, AdjacentDeletionsMax = 9_000;

    // RocksDB's default for the input of one compaction: 25 files, each as large as two buffers.
    private const int CompactionBuffers = 50;

    // Partitioned indexes and filters are read in parts: whole ones would evict each other from the cache.
    private const string FileFormat =
        "block_size=4096;filter_policy=bloomfilter:10:false;index_type=kTwoLevelIndexSearch;partition_filters=true";

    private readonly string _folder;
    private readonly long _bufferBytes;
    private readonly SortedFile _sorted;

    // The options below keep the database in use during a call, so that another thread can dispose this storage.
    private readonly NativeObject _database;
    private readonly nint _address;
    private readonly NativeObject _reads;
    private readonly NativeObject _writes;
    private readonly NativeObject _flushes;
    private readonly NativeObject _estimates;

    private RocksDbStorage(string folder, nint database, RocksDbOptions options, SortedFile sorted)
    {
        _folder = folder;
        _sorted = sorted;
        _bufferBytes = options.BufferBytes;
        _address = database;
        _database = new NativeObject(database, Database.Close);
        _reads = new NativeObject(Options.CreateForReads(), Options.DestroyForReads, _database);
        _writes = new NativeObject(Options.CreateForWrites(), Options.DestroyForWrites, _database);
        _flushes = new NativeObject(Options.CreateForFlushes(), Options.DestroyForFlushes, _database);
        _estimates = new NativeObject(Options.CreateForEstimates(), Options.DestroyForEstimates, _database);
        Options.DisableLog(_writes, options.SyncsWrites ? 0 : 1);
        Options.SyncLog(_writes, options.SyncsWrites ? (byte)1 : (byte)0);
        Options.IncludeMemory(_estimates, 1);
    }

    /// <summary>
    /// Whether each part waits for the one before. Other systems than Linux would need a sync of the whole file for it.
    /// </summary>
    public static bool AwaitsParts => OperatingSystem.IsLinux();

    /// <inheritdoc/>
    public bool IsThrottled =>
        ReadProperty("rocksdb.actual-delayed-write-rate") > 0 || ReadProperty("rocksdb.is-write-stopped") > 0;

    /// <summary>Opens a database, and creates it if it does not exist. Only one process can open it.</summary>
    /// <exception cref="DllNotFoundException">RocksDB's library cannot be loaded. No file was changed.</exception>
    public static RocksDbStorage Open(RocksDbOptions options)
    {
        options.Validate();
        if (NativeRocksDb.FindProblem() is { } problem)
        {
            throw new DllNotFoundException(problem);
        }

        var folder = Path.GetFullPath(options.Folder);
        var files = new OsFileSystem();
        // RocksDB would let other users read the folder, and does not make its name durable.
        files.CreateDirectory(folder);
        files.SyncDirectory(Path.GetDirectoryName(folder) ?? folder);
        RequireList(files, folder);

        using var settings = Options.Parse(TextOf(options), folder);
        FileDeletions.Limit(settings);
        Compactions.AfterDeletions(settings, AdjacentEntries, AdjacentDeletionsMax);
        var sorted = new SortedFile(folder, $"compression=kNoCompression;block_based_table_factory={{{FileFormat}}}");
        var database = sorted.OpenDatabase(() =>
        {
            nint error = 0;
            var opened = Database.Open(settings, folder, ref error);
            RocksErrors.ThrowIfAny(error, "open", folder);
            return opened;
        });
        return new RocksDbStorage(folder, database, options, sorted);
    }

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
        RocksDbView.TryRead(_address, _reads, _folder, key, out value);

    /// <inheritdoc/>
    public void Write(StorageBatch batch)
    {
        nint error = 0;
        var changes = Batch.Create();
        try
        {
            for (var i = 0; i < batch.Count; i++)
            {
                Add(changes, batch[i]);
            }

            Database.Write(_address, _writes, changes, ref error);
        }
        finally
        {
            Batch.Destroy(changes);
        }

        RocksErrors.ThrowIfAny(error, "write", _folder);
    }

    /// <inheritdoc/>
    public void Ingest(IEnumerable<StorageChange> sorted)
    {
        // RocksDB would flush only buffers whose keys overlap the file, so a crash could keep the file without them.
        // An ordinary flush would wait for compactions just before the storage counts as throttled.
        using var atOnce = new NativeObject(Options.CreateForFlushes(), Options.DestroyForFlushes, _database);
        Options.AllowStall(atOnce, 1);
        Flush(atOnce);
        _sorted.Ingest(_database, sorted);
    }

    /// <inheritdoc/>
    public IStorageView Freeze()
    {
        // A view that is still open keeps the database usable.
        ObjectDisposedException.ThrowIf(_reads.IsClosed, this);
        return new RocksDbView(_database, _folder);
    }

    /// <inheritdoc/>
    public unsafe long EstimateBytes(in KeyRange range)
    {
        Invariant.Holds(!range.IsUnbounded);
        if (range.IsEmpty)
        {
            return 0;
        }

        nint error = 0;
        ulong size;
        fixed (byte* start = range.Start.Span, end = range.End.Span)
        {
            Database.EstimateSizes(
                _address,
                _estimates,
                1,
                (nint)start,
                range.Start.Length,
                (nint)end,
                range.End.Length,
                out size,
                ref error);
        }

        RocksErrors.ThrowIfAny(error, "estimate", _folder);
        return (long)size;
    }

    /// <inheritdoc/>
    public void Flush() => Flush(_flushes);

    /// <summary>Flushes, and creates a folder with a copy of the database.</summary>
    public void SaveCheckpoint(string folder)
    {
        nint error = 0;
        var created = Checkpoints.Create(_database, ref error);
        RocksErrors.ThrowIfAny(error, "checkpoint", _folder);
        using var checkpoint = new NativeObject(created, Checkpoints.Destroy, _database);
        Checkpoints.Save(checkpoint, folder, logBytesForFlush: 0, ref error);
        RocksErrors.ThrowIfAny(error, "checkpoint", folder);
    }

    /// <summary>
    /// Closes the database together with its last view and cursor, which can still be read. It tries to flush, so that
    /// the next start has less to apply.
    /// </summary>
    public void Dispose()
    {
        _reads.Dispose();
        _writes.Dispose();
        _flushes.Dispose();
        _estimates.Dispose();
        _database.Dispose();
    }

    /// <inheritdoc/>
    public void Compact(CancellationToken cancellation)
    {
        // The files of a step are deleted only after their replacements are written.
        LimitCompactions(buffers: 4);
        var isCanceled = false;
        using (cancellation.Register(Cancel))
        {
            Compactions.Run(_database, 0, 0, 0, 0);
        }

        if (isCanceled)
        {
            Compactions.Allow(_database);
        }

        LimitCompactions(CompactionBuffers);

        void Cancel()
        {
            isCanceled = true;
            Compactions.Cancel(_database);
        }
    }

    private void Flush(NativeObject options)
    {
        nint error = 0;
        Database.Flush(_address, options, ref error);
        RocksErrors.ThrowIfAny(error, "flush", _folder);
    }

    private ulong ReadProperty(string name)
    {
        Invariant.Holds(Database.ReadProperty(_database, name, out var value) == 0);
        return value;
    }

    // The limit also applies if RocksDB cannot write its file of options, so an error is of no interest.
    private void LimitCompactions(int buffers)
    {
        nint error = 0;
        Compactions.SetOptions(_database, 1, ["max_compaction_bytes"], [$"{_bufferBytes * buffers}"], ref error);
        Database.Free(error);
    }

    // CURRENT names the MANIFEST, which lists the tables. Without the first, RocksDB would begin a new database and
    // delete the tables.
    private static void RequireList(OsFileSystem files, string folder)
    {
        var names = files.List(folder);
        var hasList = names.Contains("CURRENT", StringComparer.Ordinal)
            && names.Any(name => name.StartsWith("MANIFEST-", StringComparison.Ordinal));
        if (!hasList && names.Any(name => name.EndsWith(".sst", StringComparison.Ordinal)))
        {
            throw new FileSystemException(
                FileFailure.Device, "open", folder, "Corruption: the file CURRENT or MANIFEST is missing");
        }
    }

    // As in RocksDB's own options files.
    private static string TextOf(RocksDbOptions options) => string.Join(
        ';',
        "create_if_missing=true",
        // Without a log, only this promises that a crash leaves a prefix of the batches.
        "atomic_flush=true",
        // Writes wait when all buffers are full.
        $"write_buffer_size={options.BufferBytes}",
        $"max_write_buffer_number={options.Buffers}",

        // Each compaction of flushed buffers writes the next level again, so it waits until they are about as large.
        // The number of files allows for flushes of buffers that are not full. Larger files have more versions of the
        // same keys, over which each scan steps.
        $"level0_file_num_compaction_trigger={(options.TableRowBytes > options.BufferBytes ? 8 : 12)}",
        $"max_bytes_for_level_base={Math.Max(options.BufferBytes, options.TableRowBytes) * 8}",
        $"target_file_size_base={options.BufferBytes * 2}",
        // A read sorts the deletions of ranges that are in memory.
        "memtable_max_range_deletions=100",
        // A filter saves the search in buffers that lack a key.
        "memtable_whole_key_filtering=true",
        "memtable_prefix_bloom_size_ratio=0.02",

        // Most keys of a batch are next to the previous ones of their region and kind, which are the first 9 bytes.
        // RocksDB remembers these places only if one thread inserts at a time.
        "memtable_insert_with_hint_prefix_extractor=fixed:9",
        "allow_concurrent_memtable_write=false",
        "enable_write_thread_adaptive_yield=false",

        // One flush and one compaction, or three while compactions are behind. One alone would let writes stop.
        "max_background_jobs=4",

        // Most data is in the last level. Data in the others is soon written again.
        "compression=kNoCompression",
        "bottommost_compression=kLZ4Compression",
        $"bytes_per_sync={PartBytes}",
        $"writable_file_max_buffer_size={PartBytes}",
        $"strict_bytes_per_sync={(AwaitsParts ? "true" : "false")}",
        // The unused rest of a preallocated file would be freed, which is also work for the disk.
        "allow_fallocate=false",
        // By default all tables stay open, and a flush that finds no free descriptor fails the database. The limit is
        // divided among the parts of the cache, so there are only four.
        $"max_open_files={options.OpenFilesMax}",
        "table_cache_numshardbits=2",
        // RocksDB's messages, not data.
        "max_log_file_size=1048576",
        "keep_log_file_num=4",
        "block_based_table_factory={"
        + $"{FileFormat};block_cache={options.BlockCacheBytes};cache_index_and_filter_blocks=true;"

        // The read of an absent key asks the filter of each new file.
        + "pin_l0_filter_and_index_blocks_in_cache=true}");

    private static void Add(nint changes, in StorageChange change)
    {
        var key = change.Key.Span;
        var value = change.Value.Span;
        switch (change.Kind)
        {
            case StorageChangeKind.Put:
                Batch.Put(changes, key, key.Length, value, value.Length);
                break;
            case StorageChangeKind.Delete:
                Batch.Delete(changes, key, key.Length);
                break;
            case StorageChangeKind.DeleteRange:
                Batch.DeleteRange(changes, key, key.Length, value, value.Length);
                break;
            default:
                Invariant.Unreachable("unknown change");
                break;
        }
    }
}
