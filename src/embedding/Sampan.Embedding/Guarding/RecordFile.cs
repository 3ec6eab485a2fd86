using Sampan.Io;
using Sampan.Model;

namespace Sampan.Guarding;

/// <summary>
/// The file with the <see cref="AppliedRecord"/> of a group. The thread that applies commands overwrites it, and
/// one job syncs and closes it.
/// </summary>
internal sealed class RecordFile(IFileSystem files, string dataPath, GroupId group) : IDisposable
{
    /// <summary>The folder of these files in a data directory.</summary>
    public const string Folder = "applied";

    private readonly string _folder = Path.Combine(dataPath, Folder);
    private readonly string _path = Path.Combine(dataPath, Folder, $"{group.Value}");

    // Guards the fields below. It is held during writes, but not during a sync.
    private readonly Lock _gate = new();
    private IFile? _file;
    private bool _isInUse;
    private bool _isUrgent;

    /// <summary>Returns the bytes; null if there is no file.</summary>
    public byte[]? Read()
    {
        if (!files.FileExists(_path))
        {
            return null;
        }

        using var file = files.Open(_path, FileOpenMode.Read);
        var bytes = new byte[file.LengthBytes];
        file.Read(0, bytes);
        return bytes;
    }

    /// <summary>Overwrites the start of the file, or throws a <see cref="FileSystemException"/>.</summary>
    public void Write(ReadOnlySpan<byte> record, bool isUrgent)
    {
        lock (_gate)
        {
            (_isInUse, _isUrgent) = (true, _isUrgent || isUrgent);
            (_file ??= Open()).Write(0, record);
        }
    }

    /// <summary>Whether <see cref="Tend"/> has nothing to do. It never waits for the disk.</summary>
    public bool IsAtRest
    {
        get
        {
            if (!_gate.TryEnter())
            {
                return false;
            }

            var isAtRest = _file is null && !_isUrgent;
            _gate.Exit();
            return isAtRest;
        }
    }

    /// <summary>
    /// Closes the file if nothing was written since the last call. Returns whether <see cref="TrySync"/> must follow.
    /// It never waits for the disk.
    /// </summary>
    public bool Tend()
    {
        if (!_gate.TryEnter())
        {
            return false;
        }

        try
        {
            if (!_isInUse)
            {
                _file?.Dispose();
                _file = null;
            }

            (var isUrgent, _isInUse, _isUrgent) = (_isUrgent, false, false);
            return isUrgent;
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Makes records durable. The log reports a disk that fails.</summary>
    public static bool TrySync(IEnumerable<RecordFile> records, IFileSystem files, string dataPath)
    {
        try
        {
            files.CreateDirectory(Path.Combine(dataPath, Folder));
            foreach (var record in records.Where(record => files.FileExists(record._path)))
            {
                using var file = files.Open(record._path, FileOpenMode.ReadWrite);
                file.Sync();
            }

            files.SyncDirectory(Path.Combine(dataPath, Folder));
            files.SyncDirectory(dataPath);
            return true;
        }
        catch (FileSystemException)
        {
            return false;
        }
    }

    /// <summary>Deletes the file.</summary>
    public void Delete()
    {
        Dispose();
        if (files.FileExists(_path))
        {
            files.DeleteFile(_path);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _file?.Dispose();
            _file = null;
        }
    }

    private IFile Open()
    {
        files.CreateDirectory(_folder);
        return files.Open(_path, files.FileExists(_path) ? FileOpenMode.ReadWrite : FileOpenMode.CreateNew);
    }
}
