using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Machine;
using Sampan.Regions;
using Sampan.Regions.Storage;

namespace Sampan.Queue.Hosting;

/// <summary>The groups of all queue regions. The placement group decides on them, also on the first one.</summary>
internal sealed class QueueRange : GroupRange
{
    private readonly RegionStore _regions;
    private readonly DiskWait _disk;
    private readonly Func<ulong, bool> _isConnected;

    /// <summary>The queue regions of a store.</summary>
    public QueueRange(QueueMachineFactory machines, RegionStore regions, DiskWait disk, Func<ulong, bool> isConnected)
        : base(
            RegionNumber.ToGroup(RegionNumber.OfQueue(1)).Value,
            RegionNumber.ToGroup(RegionNumber.OfQueue(uint.MaxValue)).Value,
            machines,
            isDynamic: true)
    {
        (_regions, _disk, _isConnected) = (regions, disk, isConnected);
        Shared = machines;
        IsMovable = true;
        ServesClientsOn = id => regions.Replicas.State.Stores.GetValueOrDefault(id)?.Report.HasKafkaAddress != false;
    }

    /// <inheritdoc/>
    public override bool IsShortOfSpace => (_disk.Objection() ?? _regions.Space.ObjectionToMessages()) is not null;

    /// <inheritdoc/>
    public override IReadOnlyList<StoreId> StoresOf(GroupId group) => _regions.Replicas.Of(group);

    /// <inheritdoc/>
    public override RaftException? ObjectionTo(ReadOnlySpan<byte> request, bool isCommand)
    {
        if (!isCommand)
        {
            return null;
        }

        var isUpload = QueueCommands.KindOf(request) is QueueCommandKind.BeginUpload or QueueCommandKind.AddPart;
        if (isUpload || QueueCommands.NameOf(request) is null)
        {
            return ObjectionOfDisk(request);
        }

        return new RaftException(
            RaftErrorCode.InvalidRequest,
            RequestOutcome.NotApplied,
            "the queue region cannot read the command: the caller and the store have different versions of Sampan");
    }

    /// <summary>
    /// Returns why a disk has no space for a command; null if there is enough, or if the command deletes. If the region
    /// is known, the disks of its other replicas count too.
    /// </summary>
    public RaftException? ObjectionOfDisk(ReadOnlySpan<byte> command, GroupId? region = null) =>
        QueueCommands.KindOf(command) is QueueCommandKind.Trim or QueueCommandKind.Drop or QueueCommandKind.Replace
            ? null
            : _disk.Objection() ?? _regions.Space.ObjectionToMessages()
                ?? (region is { } id ? ObjectionOfOthers(id) : null);

    // A replica cannot refuse a command. If the disks of a majority filled up, the region could not even delete.
    private RaftException? ObjectionOfOthers(GroupId region)
    {
        var state = _regions.Replicas.State;
        var voters = state.Regions.GetValueOrDefault(RegionNumber.Of(region))?.Report?.Voters ?? [];
        var full = Array.Find(voters, voter => IsNearlyFull(voter) && _isConnected(voter));
        return full == 0 || 2 * voters.Count(voter => !IsNearlyFull(voter) && _isConnected(voter)) > voters.Length
            ? null
            : new RaftException(
                RaftErrorCode.NoSpace,
                RequestOutcome.NotApplied,
                $"less than 7 % of the disk of member {state.NameOf(full)} is free, and the partition has no majority "
                + "without it: free space on that disk, or delete topics");

        bool IsNearlyFull(ulong voter) =>
            state.Stores.GetValueOrDefault(voter) is { } store && DiskSpace.IsNearlyFull(store.Report);
    }
}
