using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Repairs;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Files;

/// <summary>
/// The folder of one queue region. The first write creates it, so a replica can be created on a full disk. It can also
/// exist before the state machine, because a transfer writes into it. Any thread can use it.
/// </summary>
internal sealed class RegionFolder
{
    /// <summary>A file with this name shows that the checkpoint was damaged, until the next one is written.</summary>
    public const string DamageMarker = "damaged";

    /// <summary>The size of the parts in which checks and repairs read a file.</summary>
    public const int PartBytes = 256 * 1024;

    private const string KeepMarker = "keep";
    private const string NewState = "state.new";

    private readonly IFileSystem _fileSystem;
    private readonly FileCache _cache;
    private readonly Action<Exception> _failed;

    // Guards the number of transfers, the marker and the deletion of files.
    private readonly Lock _gate = new();
    private int _senders;

    // Guards each sync and its failure. The operating system reports lost writes to one sync only, so a concurrent or
    // later one would succeed without them. It is taken after _gate.
    private readonly Lock _syncGate = new();
    private FileSystemException? _syncFailure;
    private bool _areParentsSynced;

    /// <summary>Describes a folder that need not exist.</summary>
    public RegionFolder(IFileSystem fileSystem, FileCache cache, string path, Action<Exception> failed) =>
        (_fileSystem, _cache, FolderPath, _failed) = (fileSystem, cache, path, failed);

    /// <summary>The path.</summary>
    public string FolderPath { get; }

    /// <summary>See <see cref="QueueMachineFactory.WaitForDisk"/>.</summary>
    public required Func<FileSystemException, bool> WaitForDisk { get; init; }

    /// <summary>See <see cref="QueueMachineFactory.OnDamage"/>.</summary>
    public required Action<StorageDamagedException> OnDamage { get; init; }

    /// <summary>See <see cref="QueueMachineFactory.KeepsFiles"/>.</summary>
    public required Func<bool> KeepsFiles { get; init; }

    /// <summary>The files that wait for a repair.</summary>
    public DamagedFiles Damaged { get; } = new();

    /// <summary>Whether this process has found a failure of the disk. It writes no checkpoint then.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The checked, durable parts that transfers brought. Only the snapshot worker uses them.</summary>
    public Dictionary<string, (int LengthBytes, uint Crc)> Received { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the state was readable, or a transfer has completed since.</summary>
    public bool IsChecked { get; set; }

    /// <summary>The file that last arrived with a wrong CRC. Only the snapshot worker uses it.</summary>
    public string? WronglyReceived { get; set; }

    /// <summary>Whether a failed call has harmed no data, and can succeed later. No failed sync is like this.</summary>
    public static bool IsTemporary(FileSystemException thrown) =>
        thrown.Failure is FileFailure.NoSpace or FileFailure.TooManyOpen or FileFailure.InUse;

    /// <summary>Writes to a file, which is created if necessary.</summary>
    public void Write(string name, long positionBytes, ReadOnlySpan<byte> bytes)
    {
        using var entry = Reserve(name);
        if (entry.Find() is not { } file)
        {
            Create();
            file = entry.Ensure();
            if (positionBytes > 0)
            {
                ReportDamage(name, "it is missing");
            }
        }

        file.Write(positionBytes, bytes);
    }

    /// <summary>Writes for a command, which cannot be refused anymore. So it waits while the disk is full.</summary>
    public void WriteOrWait(string name, long positionBytes, ReadOnlySpan<byte> bytes)
    {
        while (true)
        {
            try
            {
                Write(name, positionBytes, bytes);
                return;
            }
            catch (FileSystemException thrown) when (IsTemporary(thrown))
            {
                if (!WaitForDisk(thrown))
                {
                    throw;
                }
            }
        }
    }

    /// <summary>Keeps a file from being closed or deleted until the result is disposed.</summary>
    public FileCache.Entry Reserve(string name) => _cache.Reserve(FolderPath, name);

    /// <summary>Returns the names in the folder.</summary>
    public IReadOnlyList<string> List() => _fileSystem.DirectoryExists(FolderPath) ? _fileSystem.List(FolderPath) : [];

    /// <summary>Makes the folder and the names in it durable, if it exists.</summary>
    public void SyncNames() => Sync(() =>
    {
        if (!_areParentsSynced)
        {
            if (!_fileSystem.DirectoryExists(FolderPath))
            {
                return;
            }

            _fileSystem.SyncDirectory(ParentOf(ParentOf(FolderPath)));
            _fileSystem.SyncDirectory(ParentOf(FolderPath));
            _areParentsSynced = true;
        }

        _fileSystem.SyncDirectory(FolderPath);
    });

    /// <summary>Makes the bytes of a file durable, and returns whether the file exists.</summary>
    public bool TrySync(string name)
    {
        using var entry = Reserve(name);
        var file = entry.Find();
        Sync(() => file?.SyncData());
        return file is not null;
    }

    /// <summary>Returns the length of a file on disk; -1 if it does not exist.</summary>
    public long ReadLength(string name)
    {
        var path = PathOf(name);
        using var file = _fileSystem.FileExists(path) ? _fileSystem.Open(path, FileOpenMode.Read) : null;
        return file?.LengthBytes ?? -1;
    }

    /// <summary>Reads without the open files, which would hide that a file was deleted or replaced.</summary>
    public int ReadByName(string name, int positionBytes, Span<byte> into)
    {
        var path = PathOf(name);
        using var file = _fileSystem.FileExists(path) ? _fileSystem.Open(path, FileOpenMode.Read) : null;
        return file?.Read(positionBytes, into) ?? 0;
    }

    /// <summary>Reads a part of a file without checking it. It has up to 1 MiB of a batch that begins there.</summary>
    public byte[] ReadBatches(string name, int positionBytes)
    {
        Span<byte> header = stackalloc byte[RecordBatch.HeaderBytes];
        ReadByName(name, positionBytes, header);
        var wanted = Math.Clamp(RecordBatch.SizeBytes(header), PartBytes, RecordBatch.SizeBytesMax);
        var bytes = new byte[Math.Clamp(ReadLength(name) - positionBytes, 0, wanted)];
        Array.Resize(ref bytes, ReadByName(name, positionBytes, bytes));
        return bytes;
    }

    /// <summary>
    /// Makes later calls use the file that has this name now. A file that was deleted while it was open is written
    /// again, because it can be the last copy. No command is applied during the call.
    /// </summary>
    public void Reopen(string name)
    {
        using var former = Reserve(name);
        var deleted = _fileSystem.FileExists(PathOf(name)) ? null : former.Find();
        _cache.CloseAll(FolderPath, name);
        var part = deleted is null ? [] : new byte[PartBytes];
        for (var position = 0; deleted?.Read(position, part) is > 0 and int length; position += length)
        {
            Change(() => WriteOrWait(name, position, part.AsSpan(0, length)));
        }
    }

    /// <summary>Runs a write or a sync. If the disk fails, it tells the store to stop before it throws.</summary>
    public void Change(Action change)
    {
        try
        {
            change();
        }
        catch (FileSystemException thrown) when (!IsTemporary(thrown))
        {
            ReportFailure(thrown);
            throw;
        }
    }

    /// <summary>
    /// Reports the files of a state that are missing or too short. Throws <see cref="StorageDamagedException"/> if the
    /// replica has never had such a file, because its log or a transfer must then bring the file.
    /// </summary>
    public void CheckLengths(QueueState state, QueueState current)
    {
        foreach (var file in state.Files.Where(file => ReadLength(file.Name) < file.LengthBytes))
        {
            var problem = $"is missing or has fewer than {file.LengthBytes} bytes";
            if (current.FindFile(file.Name) is null)
            {
                throw new StorageDamagedException($"{PathOf(file.Name)} {problem}");
            }

            ReportDamage(file.Name, $"it {problem}");
        }
    }

    /// <summary>Describes the marker of damage, unless a transfer has checked the files since; usually null.</summary>
    public string? FindUncheckedDamage() => !IsChecked && _fileSystem.FileExists(PathOf(DamageMarker))
        ? $"{PathOf(DamageMarker)} shows that a file of the region is damaged"
        : null;

    /// <summary>Reads the last checkpoint. If it is unusable, the state is empty, and the problem says why.</summary>
    public QueueState ReadState(out string? problem)
    {
        IsChecked = false;
        problem = FindUncheckedDamage();
        var path = PathOf(QueueState.FileName);
        if (_fileSystem.FileExists(path))
        {
            using var file = _fileSystem.Open(path, FileOpenMode.Read);
            var bytes = new byte[file.LengthBytes];
            if (QueueState.Decode(bytes.AsSpan(0, file.Read(0, bytes))) is { } state)
            {
                // An earlier release also wrote the marker for damaged batches, which are repaired in place.
                (IsChecked, problem) = (true, null);
                CheckLengths(state, state);
                return state;
            }

            problem = $"{path} is damaged";
            WriteMarker(DamageMarker);
        }

        return new QueueState();
    }

    /// <summary>Replaces the checkpoint. The bytes of its files are durable already.</summary>
    public void WriteState(ReadOnlySpan<byte> state)
    {
        Create();
        _fileSystem.DeleteFile(PathOf(NewState));
        using (var file = _fileSystem.Open(PathOf(NewState), FileOpenMode.CreateNew))
        {
            file.Write(0, state);
            file.Sync();
        }

        // The names of new files must be durable before the rename can be.
        SyncNames();
        _fileSystem.Rename(PathOf(NewState), PathOf(QueueState.FileName));
        SyncNames();
        Damaged.Remove(QueueState.FileName);
        lock (_gate)
        {
            if (!HasFailed && _fileSystem.FileExists(PathOf(DamageMarker)))
            {
                _fileSystem.DeleteFile(PathOf(DamageMarker));
                SyncNames();
            }
        }
    }

    /// <summary>Deletes an obsolete file, unless a read, a transfer, a backup or another program uses it.</summary>
    public bool TryDelete(string name)
    {
        lock (_gate)
        {
            if (_senders > 0 || KeepsFiles() || !_cache.TryClose(FolderPath, name))
            {
                return false;
            }

            try
            {
                _fileSystem.DeleteFile(PathOf(name));
                Damaged.Remove(name);
                return true;
            }
            catch (FileSystemException thrown) when (thrown.Failure is FileFailure.InUse or FileFailure.NoSpace)
            {
                return false;
            }
        }
    }

    /// <summary>Counts an outgoing transfer that begins (1) or ends (-1). No file is deleted during it.</summary>
    public void CountSender(int change)
    {
        lock (_gate)
        {
            _senders += change;
        }
    }

    /// <summary>Closes the open files, each after its last user.</summary>
    public void CloseFiles() => _cache.CloseAll(FolderPath);

    /// <summary>Makes <see cref="Delete"/> rename the folder, if it has files of batches now.</summary>
    public void Keep()
    {
        lock (_gate)
        {
            if (List().Any(PartitionFile.IsName))
            {
                Change(() => WriteMarker(KeepMarker));
            }
        }
    }

    /// <summary>
    /// Deletes the folder durably. The checkpoint goes first, so a crash leaves none without files. A folder with a
    /// marker is only renamed, because it may have the last copy of messages.
    /// </summary>
    public void Delete()
    {
        CloseFiles();
        if (_fileSystem.FileExists(PathOf(DamageMarker)) || _fileSystem.FileExists(PathOf(KeepMarker)))
        {
            var names = Enumerable.Range(1, int.MaxValue).Select(number => $"{FolderPath}-{DamageMarker}-{number}");
            _fileSystem.Rename(FolderPath, names.First(name => !_fileSystem.DirectoryExists(name)));
            _fileSystem.SyncDirectory(ParentOf(FolderPath));
        }
        else if (_fileSystem.DirectoryExists(FolderPath))
        {
            _fileSystem.DeleteFile(PathOf(QueueState.FileName));
            SyncNames();
            _fileSystem.DeleteDirectory(FolderPath);
            _fileSystem.SyncDirectory(ParentOf(FolderPath));
        }
    }

    /// <summary>Records that a file needs a repair, and returns the exception for a read that cannot go on.</summary>
    public StorageDamagedException ReportDamage(string name, string problem, FileSystemException? cause = null)
    {
        var text = $"{PathOf(name)} is damaged: {problem}";
        StorageDamagedException damage = cause is null ? new(text) : new(text, cause);
        if (Damaged.Add(name))
        {
            OnDamage(damage);
        }

        return damage;
    }

    /// <summary>Tells the store to stop, because the disk has failed.</summary>
    public void ReportFailure(FileSystemException failure)
    {
        lock (_gate)
        {
            HasFailed = true;
        }

        _failed(failure);
    }

    private static string ParentOf(string path) => Path.GetDirectoryName(path) is { Length: > 0 } parent ? parent : ".";

    private string PathOf(string name) => Path.Combine(FolderPath, name);

    private void Create()
    {
        if (!_fileSystem.DirectoryExists(FolderPath))
        {
            _fileSystem.CreateDirectory(ParentOf(FolderPath));
            _fileSystem.CreateDirectory(FolderPath);
            lock (_syncGate)
            {
                _areParentsSynced = false;
            }
        }
    }

    private void Sync(Action sync)
    {
        lock (_syncGate)
        {
            if (_syncFailure is not null)
            {
                throw _syncFailure;
            }

            try
            {
                sync();
            }
            catch (FileSystemException thrown) when (!IsTemporary(thrown))
            {
                _syncFailure = thrown;
                throw;
            }
        }
    }

    private void WriteMarker(string name)
    {
        if (!_fileSystem.FileExists(PathOf(name)))
        {
            Create();
            _fileSystem.Open(PathOf(name), FileOpenMode.CreateNew).Dispose();
        }

        SyncNames();
    }
}
