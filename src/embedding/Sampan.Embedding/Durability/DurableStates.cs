using System.Collections.Concurrent;
using Sampan.Composition;
using Sampan.Guarding;
using Sampan.Io;
using Sampan.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>The states on disk of a store, with their directories and jobs. Any thread.</summary>
internal sealed class DurableStates(StoreHost host, IFileSystem files, string dataPath, Log log)
    : IAttachedFiles, IDisposable
{
    private readonly ConcurrentDictionary<GroupId, Lazy<StateFolder>> _folders = new();
    private readonly ConcurrentDictionary<GroupId, (IDiskStorage Storage, GuardedGroup Group)> _open = new();

    /// <summary>Opens the state of a group.</summary>
    public GuardedMachine<TState> Create<TState>(GuardedGroup group, GuardedParts<TState> parts, SampanGroups declared)
        where TState : class, new()
    {
        Close(group.Id);
        var services = declared.Services ?? new NoServices();
        var storage = new DiskStorage<TState>(parts, group, FolderOf(group.Id), host, directory =>
            new() { Directory = directory, Group = group.Id.Value, Services = services });
        _open[group.Id] = (storage, group);
        return new GuardedDiskMachine<TState>(parts, storage);
    }

    /// <summary>Disposes the state of a group, and deletes its files.</summary>
    public void Delete(GroupId group)
    {
        Close(group);
        _folders.TryRemove(group, out _);
        StateFolder.Delete(files, dataPath, group);
    }

    /// <inheritdoc/>
    public IAttachedSource? OpenAttached(GroupId group, ISnapshotSource snapshot)
    {
        if (CheckpointList.HasContents(snapshot))
        {
            // The receiver would keep the whole backup in memory. After this error, the leader takes a snapshot.
            throw new StorageDamagedException("a restored backup is not sent");
        }

        return CheckpointList.Read(snapshot) is { } list
            ? new CheckpointSource(FolderOf(group), snapshot.Meta.Last.Index, list)
            : null;
    }

    /// <inheritdoc/>
    public IAttachedSink? ReceiveAttached(GroupId group, ISnapshotSource snapshot) =>
        CheckpointList.Read(snapshot) is { } list
            ? new CheckpointSink(FolderOf(group), snapshot.Meta.Last.Index, list)
            : null;

    /// <summary>
    /// Wakes the states that have work but no further commands, such as a commit or the end of a pause.
    /// </summary>
    public Task CommitAsync(CancellationToken stopping) => Task.WhenAll(
        _open.Values.Where(one => one.Storage.NeedsStep).OrderBy(one => one.Group.Id)
            .Select(one => one.Group.WakeAsync(stopping)));

    /// <summary>Deletes the checkpoints that are no longer needed.</summary>
    public async Task SweepAsync(CancellationToken stopping)
    {
        foreach (var (group, folder) in _folders.Where(pair => pair.Value.IsValueCreated).OrderBy(pair => pair.Key))
        {
            if (folder.Value.FindUseless(index => host.Store.HasSnapshot(group, index)).Count > 0)
            {
                await host.RunBlockingAsync("checkpoints", () => TrySweep(group, folder.Value)).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Disposes all states, after the store and its jobs have stopped.</summary>
    public void Dispose() => _open.Keys.Order().ToList().ForEach(Close);

    private StateFolder FolderOf(GroupId group) =>
        _folders.GetOrAdd(group, id => new(() => new StateFolder(files, dataPath, id))).Value;

    private void Close(GroupId group)
    {
        if (_open.TryRemove(group, out var open) && UserCode.Try(open.Storage.Dispose) is { } thrown)
        {
            log.StateProblem(group.Value, "The state has failed while it was disposed.", thrown);
        }
    }

    private bool TrySweep(GroupId group, StateFolder folder)
    {
        try
        {
            folder.Sweep(index => host.Store.HasSnapshot(group, index));
            return true;
        }
        catch (FileSystemException failure)
        {
            // The group can be deleted at the same time.
            if (_folders.ContainsKey(group))
            {
                log.StateProblem(group.Value, "An old checkpoint stays until the next start.", failure);
            }

            return false;
        }
    }
}
