using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Machine;
using Sampan.Regions;

namespace Sampan.Queue.Hosting;

/// <summary>The groups of all queue regions. The placement group decides on them, also on the first one.</summary>
internal sealed class QueueRange : GroupRange
{
    private readonly RegionStore _regions;

    /// <summary>The queue regions of a store.</summary>
    public QueueRange(QueueMachineFactory machines, RegionStore regions)
        : base(
            RegionNumber.ToGroup(RegionNumber.OfQueue(1)).Value,
            RegionNumber.ToGroup(RegionNumber.OfQueue(uint.MaxValue)).Value,
            machines,
            isDynamic: true)
    {
        _regions = regions;
        Shared = machines;
        IsMovable = true;
    }

    /// <inheritdoc/>
    public override IReadOnlyList<StoreId> StoresOf(GroupId group) => _regions.Replicas.Of(group);

    /// <inheritdoc/>
    public override RaftException? ObjectionTo(ReadOnlySpan<byte> request, bool isCommand) =>
        !isCommand ? null
        : QueueCommands.NameOf(request) is null ? ObjectionOfDisk(request)
        : new RaftException(
            RaftErrorCode.InvalidRequest,
            RequestOutcome.NotApplied,
            "the queue region cannot read the command: the caller and the store have different versions of Sampan");

    /// <summary>Returns why the disk has no space for a command; null if it has, or if the command deletes.</summary>
    public RaftException? ObjectionOfDisk(ReadOnlySpan<byte> command) =>
        QueueCommands.KindOf(command) is QueueCommandKind.Trim or QueueCommandKind.Drop
            ? null
            : _regions.Space.Objection();
}
