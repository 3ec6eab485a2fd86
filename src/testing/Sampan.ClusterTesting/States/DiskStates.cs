using System.Globalization;
using System.Text.Json.Nodes;
using Sampan.Durability;
using Sampan.Machine;
using Sampan.Model;

namespace Sampan.States;

/// <summary>
/// The states on disk of one simulation, which use real files in a temporary directory. A simulated snapshot only names
/// a checkpoint, because the bytes of its files would differ from run to run. One thread.
/// </summary>
internal sealed class DiskStates<TState> : IDisposable
    where TState : class, new()
{
    private readonly string _root = Directory.CreateTempSubdirectory("sampan-simulation-").FullName;
    private readonly Dictionary<(StoreId, GroupId), IDurableState> _open = [];
    private int _opened;

    /// <summary>Returns the digest of a state as JSON, which is empty if the state has none.</summary>
    public static string Describe(TState state)
    {
        var columns = new JsonObject();
        if (state is IColumnDigests ready)
        {
            foreach (var column in ready.TryDigest()?.Columns ?? [])
            {
                columns[column.Path] = $"the hash {column.Sum:x16}";
            }
        }
        else if (state is IComparableState comparable)
        {
            comparable.Commit([]);
            columns["digest"] = Convert.ToHexString(comparable.BeginDigest()(CancellationToken.None));
        }

        return columns.ToJsonString();
    }

    /// <summary>Replaces the state of a replica with the checkpoint at an index. The index 0 is a new state.</summary>
    public TState Open(StoreId store, GroupId group, ulong index)
    {
        var directory = Directory.CreateDirectory(Path.Combine(_root, $"state-{++_opened}")).FullName;
        foreach (var file in index == 0 ? [] : Directory.GetFiles(PathOf(group, index)))
        {
            File.Copy(file, Path.Combine(directory, Path.GetFileName(file)));
        }

        _open.GetValueOrDefault((store, group))?.Dispose();
        var state = new TState();
        var durable = _open[(store, group)] = (IDurableState)state;
        durable.Open(new() { Directory = directory, Group = group.Value, Services = new NoServices() });
        return state;
    }

    /// <summary>Saves the state after the command at an index, unless another replica has done that.</summary>
    public void Save(TState state, GroupId group, ulong index)
    {
        if (index > 0 && state is IDurableState durable && !Directory.Exists(PathOf(group, index)))
        {
            durable.Commit([]);
            durable.BeginCheckpoint(PathOf(group, index))(CancellationToken.None);
        }
    }

    /// <summary>Disposes all states, and deletes their files.</summary>
    public void Dispose()
    {
        foreach (var state in _open.Values)
        {
            state.Dispose();
        }

        Directory.Delete(_root, recursive: true);
    }

    private string PathOf(GroupId group, ulong index) =>
        Path.Combine(_root, string.Create(CultureInfo.InvariantCulture, $"checkpoint-{group.Value}-{index}"));
}
