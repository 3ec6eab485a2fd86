using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Machine.Watches;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Etcd.Machine;

/// <summary>Creates etcd's state machine for the group of a store that hosts it.</summary>
internal sealed class EtcdMachineFactory : IStateMachineFactory, ICommandCatalog
{
    private readonly EtcdMachineOptions _options;
    private readonly IRevisionObserver? _observer;
    private readonly ILeaseClock? _leases;
    private readonly IAuthObserver? _users;
    private readonly IHashObserver? _hashes;
    private readonly IAlarmObserver? _alarms;

    /// <summary>
    /// Creates a factory for one store. Without an observer of revisions and without leases, the state machine does not
    /// collect changes.
    /// </summary>
    public EtcdMachineFactory(
        EtcdMachineOptions options,
        IRevisionObserver? observer = null,
        ILeaseClock? leases = null,
        IAuthObserver? users = null,
        IHashObserver? hashes = null,
        IAlarmObserver? alarms = null)
    {
        options.Validate();
        _options = options;
        _observer = observer;
        _leases = leases;
        _users = users;
        _hashes = hashes;
        _alarms = alarms;
    }

    /// <summary>The further groups that this store can host.</summary>
    public IReadOnlyList<GroupId> MoreGroups { get; init; } = [];

    /// <summary>Learns of new records of members and groups, if any observer needs them.</summary>
    public IRecordObserver? Records { get; init; }

    /// <inheritdoc/>
    public IReadOnlyList<CommandNames> Known =>
    [
        new(
            EtcdGroup.Id,
            EtcdGroup.Id,
            [.. Enum.GetNames<EtcdCommandKind>(), .. MoreGroups.Select(GroupRecord.NameOf)]),
    ];

    /// <inheritdoc/>
    public string? NameOf(GroupId group, ReadOnlyMemory<byte> command)
    {
        var isByCaller = !command.IsEmpty && command.Span[0] == (byte)EtcdCommandKind.ByCaller;
        var kind = isByCaller && Caller.TryUnwrap(command[1..], out var unwrapped) ? unwrapped.Request : command;
        return kind.IsEmpty ? null : GroupRecord.NameOf(kind, MoreGroups) ?? ((EtcdCommandKind)kind.Span[0]).ToString();
    }

    /// <inheritdoc/>
    public IStateMachine Create(GroupId group)
    {
        var machine = new EtcdMachine(_options, _observer, _leases, _users)
        {
            Hashes = _hashes,
            Alarms = _alarms,
            Records = Records,
        };
        machine.Reset();
        return machine;
    }

    /// <inheritdoc/>
    public void Delete(GroupId group)
    {
        // The state is only in memory, so there is nothing to delete.
    }
}
