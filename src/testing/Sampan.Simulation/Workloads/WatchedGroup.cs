using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Stores;

namespace Sampan.Simulation.Workloads;

/// <summary>A group handle of a process run that tracks its requests.</summary>
internal sealed class WatchedGroup : IRaftGroup
{
    private readonly UnansweredRequests _requests;
    private readonly SimulatedStore _store;
    private readonly ulong _processRun;
    private readonly IRaftGroup _door;

    /// <summary>Wraps a group handle.</summary>
    public WatchedGroup(UnansweredRequests requests, SimulatedStore store, IRaftGroup raftGroup)
    {
        _requests = requests;
        _store = store;
        _processRun = store.ProcessRun;
        _door = raftGroup;
    }

    /// <inheritdoc/>
    public GroupId Id => _door.Id;

    /// <inheritdoc/>
    public GroupStatus Status => _door.Status;

    /// <inheritdoc/>
    public ValueTask<ApplyResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation) =>
        new(Watch("a write", _door.ProposeAsync(command, cancellation).AsTask(), cancellation));

    /// <inheritdoc/>
    public ValueTask<ApplyResult> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong term, CancellationToken cancellation) =>
        new(Watch("a write of a term", _door.ProposeAsync(command, term, cancellation).AsTask(), cancellation));

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
        new(Watch($"a {consistency} read", _door.ReadAsync(query, consistency, cancellation).AsTask(), cancellation));

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadFromLeaderAsync(ReadOnlyMemory<byte> query, CancellationToken cancellation) =>
        new(Watch("a read from the leader", _door.ReadFromLeaderAsync(query, cancellation).AsTask(), cancellation));

    /// <inheritdoc/>
    public ValueTask ChangeMembershipAsync(MembershipChange change, CancellationToken cancellation) =>
        new(Watch(UnansweredRequests.Change, _door.ChangeMembershipAsync(change, cancellation).AsTask(), cancellation));

    /// <inheritdoc/>
    public ValueTask TransferLeadershipAsync(ReplicaId target, CancellationToken cancellation) =>
        new(Watch("a transfer", _door.TransferLeadershipAsync(target, cancellation).AsTask(), cancellation));

    /// <inheritdoc/>
    public ValueTask TakeSnapshotAsync(CancellationToken cancellation) =>
        new(Watch("a snapshot", _door.TakeSnapshotAsync(cancellation).AsTask(), cancellation));

    private TTask Watch<TTask>(string what, TTask task, CancellationToken cancellation)
        where TTask : Task
    {
        _requests.Add(_store, _processRun, $"{what} of group {Id}", task, cancellation);
        return task;
    }
}
