using System.Runtime.CompilerServices;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;
using Sampan.Raft;

namespace Sampan.MultiRaft.Requests;

/// <summary>The public handle of a group. Each call becomes a pending request, or joins a batch of reads.</summary>
internal sealed class RaftGroup : IRaftGroup, IRunProposer, IStoppableReplica
{
    private readonly StoreOptions _options;
    private readonly GroupMailbox _mailbox;
    private readonly PendingRequestPool _pool;
    private readonly ProposalClock _stages;
    private readonly GroupLoad _load = new();
    private GroupStatus _status;

    /// <summary>Creates the handle of a group.</summary>
    public RaftGroup(
        GroupId id,
        StoreOptions options,
        GroupMailbox mailbox,
        PendingRequestPool pool,
        ProposalClock stages,
        GroupStatus status)
    {
        Id = id;
        _options = options;
        _mailbox = mailbox;
        _pool = pool;
        _stages = stages;
        _status = status;
    }

    /// <inheritdoc/>
    public GroupId Id { get; }

    /// <summary>The core behind it, only for checkers that run on the same thread.</summary>
    public RaftReplica? Core { get; init; }

    /// <summary>Where its group worker learns of a failure.</summary>
    public required CompletionSlot Slot { get; init; }

    /// <summary>The table that lists it.</summary>
    public GroupTable? Table { get; set; }

    /// <inheritdoc/>
    public GroupStatus Status => Volatile.Read(ref _status);

    /// <summary>Publishes a new status; called by the group worker.</summary>
    public void Publish(GroupStatus status)
    {
        var before = _status;
        Volatile.Write(ref _status, status);
        if (before.Leader != status.Leader || before.IsRemoved != status.IsRemoved
            || !ReferenceEquals(before.Failure, status.Failure)
            || !ReferenceEquals(before.Configuration, status.Configuration))
        {
            Table?.OnChanged();
        }
    }

    /// <inheritdoc/>
    public void Fail(string reason) =>
        _mailbox.Complete(Slot, reason, static (slot, text) => slot.Failed(text, cause: null));

    /// <inheritdoc/>
    public ValueTask<ApplyResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation) =>
        PostProposal(command, null, cancellation);

    /// <inheritdoc/>
    public ValueTask<ApplyResult> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong term, CancellationToken cancellation) =>
        PostProposal(command, term, cancellation);

    /// <inheritdoc/>
    public ValueTask ProposeAsync(CommandRun run)
    {
        for (var i = 0; i < run.Commands.Length; i++)
        {
            if (run.Commands[i].Length > _options.CommandBytesMax)
            {
                run.Refuse(i, RefuseSize(run.Commands[i].Length));
            }
        }

        run.ThrowIfRefused();
        var request = _pool.Rent();
        request.Begin(RequestKind.Propose, Id, ReadOnlyMemory<byte>.Empty);
        request.Run = new PendingRun(run);
        request.Term = run.Term;
        var token = request.Token;
        _stages.Posted(request);
        Post(request, CancellationToken.None);
        return new ValueTask(request, token);
    }

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
        cancellation.IsCancellationRequested
            ? ValueTask.FromCanceled<ReadResult>(cancellation)
            : new(Join(new JoinedRead(query.ToArray(), reader: null), consistency, cancellation), token: 0);

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadFromLeaderAsync(ReadOnlyMemory<byte> query, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<ReadResult>(cancellation);
        }

        var request = _pool.Rent();
        request.Begin(RequestKind.ReadFromLeader, Id, query);
        var token = request.Token;
        Post(request, cancellation);
        return new ValueTask<ReadResult>(request, token);
    }

    /// <inheritdoc/>
    [OverloadResolutionPriority(-1)]
    public ValueTask ReadAsync(IStateReader reader, ReadConsistency consistency, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(reader);
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(cancellation);
        }

        // A reader that freezes a large state may need another thread, for which other reads must not wait.
        if (reader is not IFreezingReader)
        {
            return new ValueTask(Join(new JoinedRead(query: default, reader), consistency, cancellation), token: 0);
        }

        var request = _pool.Rent();
        request.Begin(KindOf(consistency), Id, reader);
        var token = request.Token;
        Post(request, cancellation);
        return new ValueTask(request, token);
    }

    /// <inheritdoc/>
    public async ValueTask<GroupStatus> WaitForChangeAsync(GroupStatus seen, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var request = _pool.Rent();
        request.Begin(Id, seen);
        var token = request.Token;
        Post(request, cancellation);
        await new ValueTask(request, token).ConfigureAwait(false);
        return Status;
    }

    /// <inheritdoc/>
    public ValueTask ChangeMembershipAsync(MembershipChange change, CancellationToken cancellation) =>
        PostControl(RequestKind.ChangeMembership, change, default, cancellation);

    /// <inheritdoc/>
    public ValueTask TransferLeadershipAsync(ReplicaId target, CancellationToken cancellation) =>
        PostControl(RequestKind.Transfer, null, target, cancellation);

    /// <inheritdoc/>
    public ValueTask TakeSnapshotAsync(CancellationToken cancellation) =>
        PostControl(RequestKind.Snapshot, null, default, cancellation);

    private static RequestKind KindOf(ReadConsistency consistency) =>
        consistency == ReadConsistency.Local ? RequestKind.ReadLocal : RequestKind.Read;

    private JoinedRead Join(JoinedRead read, ReadConsistency consistency, CancellationToken cancellation)
    {
        read.ObserveCancellation(cancellation);
        _mailbox.Join(read, KindOf(consistency), Id, _load, _pool);
        return read;
    }

    private ValueTask<ApplyResult> PostProposal(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<ApplyResult>(cancellation);
        }

        var request = _pool.Rent();
        request.Begin(RequestKind.Propose, Id, command);
        request.Term = term;
        var token = request.Token;
        if (command.Length > _options.CommandBytesMax)
        {
            request.Refuse(RefuseSize(command.Length));
        }
        else
        {
            _stages.Posted(request);
            Post(request, cancellation);
        }

        return new ValueTask<ApplyResult>(request, token);
    }

    private RaftException RefuseSize(int bytes) => new(
        RaftErrorCode.TooLarge,
        RequestOutcome.NotApplied,
        $"command of {bytes} bytes; at most {_options.CommandBytesMax} are allowed");

    private ValueTask PostControl(
        RequestKind kind, MembershipChange? change, ReplicaId target, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(cancellation);
        }

        var request = _pool.Rent();
        request.Begin(kind, Id, change, target, null);
        var token = request.Token;
        Post(request, cancellation);
        return new ValueTask(request, token);
    }

    private void Post(PendingRequest request, CancellationToken cancellation)
    {
        // Registered before it is posted, because afterward the object may be settled and reused at any time.
        request.Load = _load;
        request.ObserveCancellation(cancellation);
        _mailbox.Post(request);
    }
}
