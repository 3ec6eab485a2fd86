using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Machine.Watches;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Etcd.Runtime.Tests.Fixture;

/// <summary>
/// A group of three members with a real state machine. It applies each proposal immediately, unless a test changes
/// that.
/// </summary>
internal sealed class FakeGroup : IRaftGroup
{
    /// <summary>The ID of the cluster.</summary>
    public const ulong ClusterId = 77;

    /// <summary>The ID of this member.</summary>
    public const ulong MemberId = 1;

    // Guards the state machine. Watches read it on another thread than the test.
    private readonly Lock _gate = new();
    private readonly IStateMachine _machine;
    private ulong _index;

    /// <summary>Creates a group without keys.</summary>
    public FakeGroup(
        IRevisionObserver? observer = null,
        ILeaseClock? leases = null,
        IAuthObserver? users = null,
        IHashObserver? hashes = null,
        IAlarmObserver? alarms = null)
    {
        var options = new EtcdMachineOptions
        {
            ClusterId = ClusterId,
            MemberId = MemberId,
            PageKeysMax = 4,
            CompactionStepVersions = 2,
        };
        _machine = new EtcdMachineFactory(options, observer, leases, users, hashes, alarms).Create(EtcdGroup.Id);
    }

    /// <inheritdoc/>
    public GroupId Id => EtcdGroup.Id;

    /// <summary>The leader. The IDs of replicas differ from those of their stores here.</summary>
    public ReplicaId Leader { get; set; } = new(101);

    /// <summary>Returns the exception for the next request; null if it succeeds.</summary>
    public Func<RaftException?>? Failure { get; set; }

    /// <summary>If set, every local read throws this exception.</summary>
    public RaftException? Lack { get; set; }

    /// <summary>Whether requests are never answered.</summary>
    public bool IsStuck { get; set; }

    /// <summary>The term.</summary>
    public ulong Term { get; set; } = 5;

    /// <summary>The number of proposed commands.</summary>
    public int Proposals { get; private set; }

    /// <summary>The requested consistency of all reads.</summary>
    public List<ReadConsistency> Reads { get; } = [];

    /// <summary>The target of the last leadership transfer.</summary>
    public ReplicaId TransferredTo { get; private set; }

    /// <summary>Whether the store's disk is full.</summary>
    public bool IsOutOfSpace { get; set; }

    /// <summary>The members. Changes update them.</summary>
    public Configuration Configuration { get; set; } = Configuration.Of(
        new ulong[] { 1, 2, 3 }.Select(id => new Member(new ReplicaId(100 + id), new StoreId(id))), []);

    /// <summary>The number of executed membership changes.</summary>
    public int Changes { get; private set; }

    /// <summary>Called for each membership change, which fails if this throws.</summary>
    public Action? OnChange { get; set; }

    /// <inheritdoc/>
    public GroupStatus Status => new()
    {
        Group = Id,
        Replica = new ReplicaId(101),
        Leader = Leader,
        IsLeader = Leader == new ReplicaId(101),
        Term = Term,
        CommitIndex = _index + 2,
        AppliedIndex = _index,
        FirstIndex = 1,
        LastIndex = _index + 2,
        Configuration = Configuration,
        IsConfigurationCommitted = true,
        IsOutOfSpace = IsOutOfSpace,
        Failure = null,
    };

    /// <summary>Applies a command as if another store had proposed it.</summary>
    public ReadOnlyMemory<byte> Apply(byte[] command)
    {
        lock (_gate)
        {
            var context = new ApplyContext();
            context.Begin(++_index, 0);
            context.Add(isResultWanted: true);
            _machine.Apply(context, [new Command(new LogId(4, _index), 0, command)]);
            return context.ResultOf(0);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ApplyResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        Proposals++;
        await AnswerAsync(cancellation);
        return new ApplyResult(new LogId(4, _index), Apply(command.ToArray()));
    }

    /// <inheritdoc/>
    public ValueTask<ApplyResult> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong term, CancellationToken cancellation) => term == Term
        ? ProposeAsync(command, cancellation)
        : throw new RaftException(RaftErrorCode.LeaderChanged, RequestOutcome.NotApplied, "another term");

    /// <inheritdoc/>
    public async ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        Reads.Add(consistency);
        if (consistency == ReadConsistency.Linearizable)
        {
            await AnswerAsync(cancellation);
        }
        else if (Lack is not null)
        {
            throw Lack;
        }

        lock (_gate)
        {
            var context = new ReadContext();
            context.Begin(new LogId(4, _index));
            _machine.Read(context, query);
            return new ReadResult(context.Applied, context.Answer, context.View);
        }
    }

    /// <summary>The number of queries for the leader.</summary>
    public int LeaderReads { get; private set; }

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadFromLeaderAsync(ReadOnlyMemory<byte> query, CancellationToken cancellation)
    {
        LeaderReads++;
        return ReadAsync(query, ReadConsistency.Linearizable, cancellation);
    }

    /// <inheritdoc/>
    public ValueTask ChangeMembershipAsync(MembershipChange change, CancellationToken cancellation)
    {
        OnChange?.Invoke();
        Assert.All(change.Steps, step => Assert.Equal(MemberChangeKind.Update, step.Kind));
        var updated = change.Steps.ToDictionary(step => step.Member.Replica, step => step.Member);
        Configuration = Configuration.Of(
            Configuration.Members.ToArray().Select(one => updated.GetValueOrDefault(one.Replica, one)), []);
        Changes++;
        return default;
    }

    /// <inheritdoc/>
    public async ValueTask TransferLeadershipAsync(ReplicaId target, CancellationToken cancellation)
    {
        await AnswerAsync(cancellation);
        TransferredTo = target;
    }

    /// <inheritdoc/>
    public ValueTask TakeSnapshotAsync(CancellationToken cancellation) =>
        throw new InvalidOperationException("no service takes snapshots");

    private async Task AnswerAsync(CancellationToken cancellation)
    {
        if (Failure?.Invoke() is { } failure)
        {
            throw failure;
        }

        if (IsStuck)
        {
            await new TaskCompletionSource().Task.WaitAsync(cancellation);
        }
    }
}
