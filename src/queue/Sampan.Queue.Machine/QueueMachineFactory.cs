using System.Globalization;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.State;
using Sampan.Queue.Machine.Transfers;

namespace Sampan.Queue.Machine;

/// <summary>
/// Creates the state machines of a store's queue regions, and moves their files between stores. It uses the disk only
/// when the first region is created or received. Any thread can use it.
/// </summary>
internal sealed class QueueMachineFactory : IStateMachineFactory, IAttachedFiles, ICommandCatalog, IDisposable
{
    // Region qN is this group plus N.
    private const ulong GroupBase = 1UL << 33;

    private readonly IFileSystem _fileSystem;
    private readonly string _folder;
    private readonly QueueOptions _options;
    private readonly Action<PartitionId> _changed;
    private readonly Action<Exception> _failed;
    private readonly FileCache _cache;

    // Guards the two dictionaries. No call of the file system happens under it.
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, RegionFolder> _folders = [];
    private readonly Dictionary<GroupId, QueueMachine> _machines = [];

    /// <summary>Creates a factory without regions.</summary>
    /// <param name="fileSystem">The files.</param>
    /// <param name="folder">Gets a folder for each region. Its own parent must exist at the first use.</param>
    /// <param name="options">The sizes and limits.</param>
    /// <param name="changed">
    /// Called by the apply worker after a partition has changed, when reads already see the change. It must not wait.
    /// </param>
    /// <param name="failed">
    /// Called on any thread, possibly repeatedly, after a failed call of the file system. It must make the store stop,
    /// and must not wait for that.
    /// </param>
    public QueueMachineFactory(
        IFileSystem fileSystem,
        string folder,
        QueueOptions options,
        Action<PartitionId> changed,
        Action<Exception> failed)
    {
        options.Validate();
        (_fileSystem, _folder, _options, _changed, _failed) = (fileSystem, folder, options, changed, failed);
        _cache = new FileCache(fileSystem, options.OpenFilesMax);
    }

    /// <summary>
    /// Called by the apply worker when a write has failed because the disk is full, or for a similar reason. It waits
    /// for some time, and returns whether to retry. By default, and after false, the write counts as a failure.
    /// </summary>
    public Func<FileSystemException, bool> WaitForDisk { get; init; } = static _ => false;

    /// <summary>Called on any thread, once for each file that is found damaged. The replica continues.</summary>
    public Action<StorageDamagedException> OnDamage { get; init; } = static _ => { };

    /// <summary>Called on any thread. While it returns true, obsolete files stay, for a backup.</summary>
    public Func<bool> KeepsFiles { get; init; } = static () => false;

    /// <summary>The number of state machines.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _machines.Count;
            }
        }
    }

    /// <summary>The current state machines, ordered by group.</summary>
    public IReadOnlyList<QueueMachine> Machines
    {
        get
        {
            lock (_gate)
            {
                return [.. _machines.Values.OrderBy(machine => machine.Group)];
            }
        }
    }

    /// <summary>None: the leader asks the members before it proposes a command that some of them may lack.</summary>
    public IReadOnlyList<CommandNames> Known => [];

    /// <inheritdoc/>
    public string? NameOf(GroupId group, ReadOnlyMemory<byte> command) => QueueCommands.NameOf(command.Span);

    /// <summary>Returns the state machine of a region; null if this store has no replica of it.</summary>
    public QueueMachine? Find(GroupId group)
    {
        lock (_gate)
        {
            return _machines.GetValueOrDefault(group);
        }
    }

    /// <inheritdoc/>
    public IStateMachine Create(GroupId group)
    {
        CloseMachine(group);
        var folder = FolderOf(group);
        try
        {
            var machine = new QueueMachine(group, folder, _options, _changed);
            lock (_gate)
            {
                return _machines[group] = machine;
            }
        }
        catch (FileSystemException thrown)
        {
            folder.ReportFailure(thrown);
            throw;
        }
    }

    /// <inheritdoc/>
    public void Delete(GroupId group)
    {
        CloseMachine(group);
        var folder = FolderOf(group);
        lock (_gate)
        {
            _folders.Remove(group);
        }

        folder.Delete();
    }

    /// <inheritdoc/>
    public IAttachedSource? OpenAttached(GroupId group, ISnapshotSource snapshot) =>
        AttachedSource.Open(FolderOf(group), QueueState.Read(snapshot), Find(group)?.State);

    /// <inheritdoc/>
    public IAttachedSink? ReceiveAttached(GroupId group, ISnapshotSource snapshot) =>
        new AttachedSink(FolderOf(group), QueueState.Read(snapshot), Find(group)?.State);

    /// <summary>
    /// Returns a part of a file for the repair on another store, which checks the bytes. So even a replica without a
    /// state can help. The result is empty if this store cannot read the file.
    /// </summary>
    public byte[] ReadCopy(GroupId group, string name, int positionBytes)
    {
        try
        {
            return positionBytes >= 0 && PartitionFile.IsName(name) && Find(group) is not null
                ? FolderOf(group).ReadBatches(name, positionBytes)
                : [];
        }
        catch (FileSystemException)
        {
            return [];
        }
    }

    /// <summary>Makes <see cref="Delete"/> move the files of a replica aside, also after a restart.</summary>
    public void Keep(GroupId group) => FolderOf(group).Keep();

    /// <summary>Closes all regions and their files, after the engine has stopped. It writes no checkpoint.</summary>
    public void Dispose()
    {
        List<KeyValuePair<GroupId, RegionFolder>> folders;
        lock (_gate)
        {
            folders = [.. _folders];
        }

        foreach (var (group, folder) in folders)
        {
            CloseMachine(group);
            folder.CloseFiles();
        }
    }

    private void CloseMachine(GroupId group)
    {
        QueueMachine? machine;
        lock (_gate)
        {
            _machines.Remove(group, out machine);
        }

        machine?.Close();
    }

    /// <summary>Returns the folder of a region, which need not exist.</summary>
    public RegionFolder FolderOf(GroupId group)
    {
        lock (_gate)
        {
            if (!_folders.TryGetValue(group, out var folder))
            {
                // The simulator also gives small IDs to queue regions.
                var name = group.Value > GroupBase
                    ? string.Create(CultureInfo.InvariantCulture, $"q{group.Value - GroupBase}")
                    : group.ToString();
                _folders[group] = folder = new RegionFolder(_fileSystem, _cache, Path.Combine(_folder, name), _failed)
                {
                    WaitForDisk = WaitForDisk,
                    OnDamage = OnDamage,
                    KeepsFiles = KeepsFiles,
                };
            }

            return folder;
        }
    }
}
