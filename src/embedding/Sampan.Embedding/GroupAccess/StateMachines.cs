using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>Creates the state machine of each group as the program declared it.</summary>
internal sealed class StateMachines(SampanGroups groups)
    : IStateMachineFactory, ICommandCatalog, ICommandShapes, IAttachedFiles
{
    /// <inheritdoc/>
    public IReadOnlyList<CommandNames> Known => [.. groups.Ranges.SelectMany(range => range.Known)];

    /// <inheritdoc/>
    public string? NameOf(GroupId group, ReadOnlyMemory<byte> command) => groups.Find(group)?.NameOf(group, command);

    /// <inheritdoc/>
    public string? ObjectionTo(GroupId group, ReadOnlyMemory<byte> command) =>
        groups.Find(group)?.TypeOf(command.Span) is { } type
            ? groups.Guards?.Shapes.ObjectionTo(group, type, command)
            : null;

    /// <inheritdoc/>
    public IStateMachine Create(GroupId group) => groups.Find(group)?.Machines.Create(group)
        ?? throw new NotSupportedException(
            $"This application does not declare group {group}. Start the store with the same application as the other "
            + "stores.");

    /// <inheritdoc/>
    public void Delete(GroupId group) => groups.Find(group)?.Machines.Delete(group);

    /// <inheritdoc/>
    public bool HasAttached(GroupId group) => AttachedOf(group)?.HasAttached(group) == true;

    /// <inheritdoc/>
    public IAttachedSource? OpenAttached(GroupId group, ISnapshotSource snapshot) =>
        AttachedOf(group)?.OpenAttached(group, snapshot);

    /// <inheritdoc/>
    public IAttachedSink? ReceiveAttached(GroupId group, ISnapshotSource snapshot) =>
        AttachedOf(group)?.ReceiveAttached(group, snapshot);

    private IAttachedFiles? AttachedOf(GroupId group) => groups.Find(group)?.Machines as IAttachedFiles;
}
