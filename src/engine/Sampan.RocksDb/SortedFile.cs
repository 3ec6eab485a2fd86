using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.RocksDb.Native;

namespace Sampan.RocksDb;

/// <summary>The file in which sorted changes enter a database. One thread at a time.</summary>
/// <param name="folder">The folder of the database.</param>
/// <param name="settings">RocksDB's options for the format of the file.</param>
internal sealed class SortedFile(string folder, string settings)
{
    /// <summary>The name of the file until it belongs to the database.</summary>
    public const string Name = "sorted.new";

    private readonly string _path = Path.Combine(folder, Name);

    /// <summary>Writes the file, and moves it into the database.</summary>
    public void Ingest(NativeObject database, IEnumerable<StorageChange> sorted)
    {
        // After a crash, the name can be a second link to a table of the database, which writing would destroy.
        Delete();
        try
        {
            Write(sorted);
            MoveInto(database);
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            // The log needs the space.
            Delete();
            throw;
        }
    }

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

    private void Delete()
    {
        var files = new OsFileSystem();
        if (files.FileExists(_path))
        {
            files.DeleteFile(_path);
        }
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
            Failures.ThrowIfAny(error, "write", folder);
            foreach (var change in sorted)
            {
                Add(writer, change, ref error);
                Failures.ThrowIfAny(error, "write", folder);
            }

            SortedFiles.Finish(writer, ref error);
            Failures.ThrowIfAny(error, "write", folder);
        }
        finally
        {
            SortedFiles.DestroyWriter(writer);
        }
    }

    private void MoveInto(NativeObject database)
    {
        using var options = new NativeObject(SortedFiles.CreateIngestOptions(), SortedFiles.DestroyIngestOptions);
        SortedFiles.MoveFiles(options, 1);

        // This also returns the file to the operating system's cache. Otherwise reads of the keys that were written
        // last would wait for the disk.
        SortedFiles.VerifyFiles(options, 1);
        SortedFiles.SetReadBytes(options, RocksDbStorage.PartBytes);
        nint error = 0;
        SortedFiles.Ingest(database, [_path], 1, options, ref error);
        Failures.ThrowIfAny(error, "write", folder);
    }
}
