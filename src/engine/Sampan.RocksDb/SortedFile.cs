using System.Text.RegularExpressions;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.RocksDb.Native;

namespace Sampan.RocksDb;

/// <summary>The file in which sorted changes enter a database. One thread at a time.</summary>
/// <param name="folder">The folder of the database.</param>
/// <param name="settings">RocksDB's options for the format of the file.</param>
internal sealed partial class SortedFile(string folder, string settings)
{
    /// <summary>The name of the file until it belongs to the database.</summary>
    public const string Name = "sorted.new";

    private readonly OsFileSystem _files = new();
    private readonly string _path = Path.Combine(folder, Name);

    // The size that the file had when the disk became full; 0 if the last one has fit.
    private long _refusedBytes;

    /// <summary>Opens the database with a function, and deletes the file that an earlier process has left.</summary>
    /// <remarks>
    /// If the sync of its list of tables fails, RocksDB deletes its link to the new table, although the list may name
    /// that table afterward. The file is then the only copy. RocksDB verifies the size and the ID of each table.
    /// </remarks>
    public nint OpenDatabase(Func<nint> open)
    {
        if (!_files.FileExists(_path))
        {
            return open();
        }

        nint database;
        try
        {
            database = open();
        }
        catch (FileSystemException failure) when (FindMissingTable(failure) is { } table)
        {
            database = OpenWith(table, open);
        }

        Delete(_path);
        return database;
    }

    /// <summary>Writes the file, and moves it into the database.</summary>
    public void Ingest(NativeObject database, IEnumerable<StorageChange> sorted)
    {
        // The name can be a second link to a table of the database, which writing would destroy.
        Delete(_path);
        if (_refusedBytes > 0 && DiskUsage.Read(folder).FreeBytes <= _refusedBytes + RocksDbStorage.PartBytes)
        {
            // Another attempt would take the last space from the log.
            throw new FileSystemException(FileFailure.NoSpace, "write", folder, "the disk is still full");
        }

        try
        {
            Write(sorted);
            _refusedBytes = 0;
        }
        catch (FileSystemException)
        {
            _refusedBytes = new FileInfo(_path) is { Exists: true } partial ? partial.Length : 0;
            Delete(_path);
            throw;
        }

        MoveInto(database);
    }

    [GeneratedRegex(@"[0-9]+\.sst", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex TableName();

    private static void Add(nint writer, in StorageChange change, ref nint error)
    {
        var key = change.Key.Span;
        var value = change.Value.Span;
        switch (change.Kind)
        {
            case StorageChangeKind.Put:
                SortedFiles.Put(writer, key, key.Length, value, value.Length, ref error);
                break;
            case StorageChangeKind.Delete:
                SortedFiles.Delete(writer, key, key.Length, ref error);
                break;
            case StorageChangeKind.DeleteRange:
                SortedFiles.DeleteRange(writer, key, key.Length, value, value.Length, ref error);
                break;
            default:
                Invariant.Unreachable("unknown change");
                break;
        }
    }

    private string? FindMissingTable(FileSystemException failure) => TableName().Matches(failure.Message)
        .Select(name => Path.Combine(folder, name.Value))
        .FirstOrDefault(table => !_files.FileExists(table));

    private nint OpenWith(string table, Func<nint> open)
    {
        _files.Rename(_path, table);
        try
        {
            _files.SyncDirectory(folder);
            return open();
        }
        catch (FileSystemException)
        {
            _files.Rename(table, _path);
            throw;
        }
    }

    private void Delete(string path)
    {
        if (_files.FileExists(path))
        {
            _files.DeleteFile(path);
        }
    }

    // RocksDB copies the file only after some of the errors with which file systems refuse links.
    private bool CanLink()
    {
        var link = $"{_path}.link";
        Delete(link);
        var isLinked = _files.TryLink(_path, link);
        Delete(link);
        return isLinked;
    }

    private void Write(IEnumerable<StorageChange> sorted)
    {
        using var format = Options.Parse(settings, folder);

        // The writer ignores the options of the database for these.
        using var writes = new NativeObject(SortedFiles.CreateFileOptions(), SortedFiles.DestroyFileOptions);
        SortedFiles.SetSyncBytes(writes, RocksDbStorage.PartBytes);
        SortedFiles.SetBufferBytes(writes, RocksDbStorage.PartBytes);
        SortedFiles.AwaitSyncs(writes, RocksDbStorage.AwaitsParts ? (byte)1 : (byte)0);
        SortedFiles.AllowPreallocation(writes, 0);

        nint error = 0;
        var writer = SortedFiles.CreateWriter(writes, format);
        try
        {
            SortedFiles.Open(writer, _path, ref error);
            RocksErrors.ThrowIfAny(error, "write", folder);
            foreach (var change in sorted)
            {
                Add(writer, change, ref error);
                RocksErrors.ThrowIfAny(error, "write", folder);
            }

            SortedFiles.Finish(writer, ref error);
            RocksErrors.ThrowIfAny(error, "write", folder);
        }
        finally
        {
            SortedFiles.DestroyWriter(writer);
        }
    }

    private void MoveInto(NativeObject database)
    {
        using var options = new NativeObject(SortedFiles.CreateIngestOptions(), SortedFiles.DestroyIngestOptions);
        SortedFiles.MoveFiles(options, CanLink() ? (byte)1 : (byte)0);

        // This also returns the file to the operating system's cache. Otherwise reads of the keys that were written
        // last would wait for the disk.
        SortedFiles.VerifyFiles(options, 1);
        SortedFiles.SetReadBytes(options, RocksDbStorage.PartBytes);
        nint error = 0;
        SortedFiles.Ingest(database, [_path], 1, options, ref error);
        RocksErrors.ThrowIfAny(error, "write", folder);

        // It remains if RocksDB has copied it.
        Delete(_path);
    }
}
