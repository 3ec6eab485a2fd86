using System.Globalization;
using Google.Protobuf;
using Sampan.Backups;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Watches;
using Sampan.Wire;

namespace Sampan.Answers;

/// <summary>
/// Executes the requests of the service <c>Groups</c> in the groups of a store. Programs that embed a store and
/// <c>sampan server</c> use it, and carry its messages in different ways. Failures are <see cref="RaftException"/>s,
/// which <see cref="Explain"/> converts. Any thread.
/// </summary>
/// <param name="host">The store.</param>
/// <param name="store">Its ID.</param>
/// <param name="find">Finds how the program declared a group; null if it did not.</param>
/// <param name="open">Opens a channel to a group through this store.</param>
internal sealed class GroupRequests(
    StoreHost host, ulong store, Func<GroupId, GroupRange?> find, Func<GroupId, IGroupChannel> open)
{
    private const int ItemsMax = 128;

    // Clients limit the size of a message, so large answers do not share one.
    private const int ResponseBytesMax = 64 * 1024;

    // Answers that leave together cost less, and the next requests of their callers arrive together again. The limit
    // keeps a group without a leader from delaying others.
    private static readonly TimeSpan _answerDelayMax = TimeSpan.FromMilliseconds(10);

    // A backup has no time limit. After this wait for a majority, its caller asks another store.
    private static readonly TimeSpan _majorityDelayMax = TimeSpan.FromSeconds(5);

    /// <summary>Sends a backup of the cluster, with all messages of its queue if the flag is set.</summary>
    public Func<bool, Func<ReadOnlyMemory<byte>, Task>, CancellationToken, Task> SendBackupAsync { get; init; } =
        (_, receive, cancellation) => host.SendBackupAsync(receive, cancellation);

    /// <summary>Chooses the state of this store for a group; null if the store is not embedded.</summary>
    public Func<ulong, CancellationToken, Task>? KeepStateAsync { get; init; }

    /// <summary>
    /// Readmits a store to all its groups; null if stores never keep their ID after the loss of a disk.
    /// </summary>
    public Func<ulong, CancellationToken, Task<int>>? ReadmitAsync { get; init; }

    /// <summary>Moves all groups off a store, to another one or to any; null if the stores are not embedded.</summary>
    public Func<ulong, ulong, CancellationToken, Task<int>>? DrainAsync { get; init; }

    /// <summary>Returns the store to which this one forwards the requests for a group; 0 if it does not.</summary>
    public Func<GroupId, StoreId> FindMember { get; init; } = _ => default;

    /// <summary>Opens a channel to a group through this store.</summary>
    public IGroupChannel Open(GroupId group) => open(group);

    /// <summary>Proposes a command once.</summary>
    public Task<ProposeResponse> ProposeAsync(ProposeRequest request, CancellationToken cancellation) =>
        ProposeAsync(request, open, cancellation);

    /// <summary>Proposes a command once, through a channel of the caller.</summary>
    public async Task<ProposeResponse> ProposeAsync(
        ProposeRequest request, Func<GroupId, IGroupChannel> channels, CancellationToken cancellation)
    {
        var group = new GroupId(request.Group);
        Check(group, request.Command, isCommand: true, isLocal: false);
        var result = await channels(group).ProposeAsync(request.Command.Memory, term: null, cancellation)
            .ConfigureAwait(false);
        return new ProposeResponse { Result = UnsafeByteOperations.UnsafeWrap(result) };
    }

    /// <summary>Proposes a run once, and sends its responses.</summary>
    public Task ProposeAsync(RunRequest request, Func<RunResponse, Task> send, CancellationToken cancellation)
    {
        var group = new GroupId(request.Group);
        return new RunAnswer(request, send).RunAsync(
            open(group), command => Check(group, command, isCommand: true, isLocal: false), cancellation);
    }

    /// <summary>Sends a query once.</summary>
    public Task<ReadResponse> ReadAsync(ReadRequest request, CancellationToken cancellation) =>
        ReadAsync(request, open, cancellation);

    /// <summary>Sends a query once, through a channel of the caller.</summary>
    public async Task<ReadResponse> ReadAsync(
        ReadRequest request, Func<GroupId, IGroupChannel> channels, CancellationToken cancellation)
    {
        var group = new GroupId(request.Group);
        Check(group, request.Query, isCommand: false, request.IsLocal);
        var read = await channels(group).ReadAsync(
            request.Query.Memory,
            request.IsLocal ? ReadConsistency.Local : ReadConsistency.Linearizable,
            cancellation).ConfigureAwait(false);
        return new ReadResponse
        {
            Answer = UnsafeByteOperations.UnsafeWrap(read.Answer),
            AppliedTerm = read.Applied.Term,
            AppliedIndex = read.Applied.Index,
        };
    }

    /// <summary>Sends the poll of a watch once.</summary>
    public ValueTask<PollAnswer> PollAsync(ulong group, WatchPoll poll, CancellationToken cancellation) =>
        open(new GroupId(group)).PollAsync(poll, cancellation);

    /// <summary>Reads the poll of a request.</summary>
    public static WatchPoll PollOf(PollRequest request) => WatchPoll.Read(new(request.Poll.Memory));

    /// <summary>Returns the response to a poll.</summary>
    public static PollResponse Encode(in PollAnswer answer) =>
        new() { Answer = UnsafeByteOperations.UnsafeWrap(answer.Encode()) };

    /// <summary>Executes all items at once, and sends the answers that are ready together.</summary>
    /// <param name="request">The items.</param>
    /// <param name="refuse">Returns why the caller may not make a request; null if it may.</param>
    /// <param name="channels">Opens the channel for the item at a position.</param>
    /// <param name="send">Sends some answers. The flag says that they are the last ones.</param>
    /// <param name="cancellation">Ends the call.</param>
    public async Task BatchAsync(
        BatchRequest request,
        Func<BatchItem, string?> refuse,
        Func<int, GroupId, IGroupChannel> channels,
        Func<BatchResponse, bool, Task> send,
        CancellationToken cancellation)
    {
        if (request.Items.Count > ItemsMax)
        {
            throw new RaftException(
                RaftErrorCode.InvalidRequest,
                RequestOutcome.NotApplied,
                $"The batch has {request.Items.Count} items; at most {ItemsMax} are allowed.");
        }

        List<Task<BatchAnswer>> waiting =
        [
            .. request.Items.Select(
                (item, position) => AnswerAsync(item, position, refuse(item), channels, cancellation)),
        ];
        while (waiting.Count > 0)
        {
            await Task.WhenAny(waiting).ConfigureAwait(false);
            Task all = Task.WhenAll(waiting);
            await all.WaitAsync(_answerDelayMax, host.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var (response, bytes, left) = (new BatchResponse(), 0, new List<Task<BatchAnswer>>());
            foreach (var answer in waiting)
            {
                if (!answer.IsCompleted || bytes > ResponseBytesMax)
                {
                    left.Add(answer);
                    continue;
                }

                response.Answers.Add(await answer.ConfigureAwait(false));
                bytes += response.Answers[^1].Result.Length;
            }

            waiting = left;
            await send(response, waiting.Count == 0).ConfigureAwait(false);
        }
    }

    /// <summary>Describes this store's replica.</summary>
    public async Task<StatusResponse> DescribeAsync(StatusRequest request, CancellationToken cancellation)
    {
        var status = Find(request.Group).Status;
        var response = new StatusResponse
        {
            Replica = status.Replica.Value,
            Leader = status.Leader.Value,
            Term = status.Term,
            CommitIndex = status.CommitIndex,
            AppliedIndex = status.AppliedIndex,
            FirstIndex = status.FirstIndex,
            LastIndex = status.LastIndex,
            Configuration = UnsafeByteOperations.UnsafeWrap(ConfigurationCodec.Encode(status.Configuration)),
            IsOutOfSpace = status.IsOutOfSpace,
        };
        if (status.Failure is { } failure)
        {
            response.Failure = failure;
        }

        if (request.AsksMembers)
        {
            var inspected = await host.Replicas.InspectAsync(status, cancellation).ConfigureAwait(false);
            response.Members.AddRange(inspected.Members.Select(Encode));
        }

        return response;

        static MemberContact Encode(MemberStatus member)
        {
            var contact = new MemberContact { Store = member.Store.Value };
            if (member.SinceContact is { } since)
            {
                contact.SinceContactMilliseconds = (long)Math.Ceiling(since.TotalMilliseconds);
            }

            if (member.Lag is { } lag)
            {
                contact.Lag = lag;
            }

            return contact;
        }
    }

    /// <summary>Changes the members or the leader, or takes a snapshot.</summary>
    public async Task<ChangeResponse> ChangeAsync(ChangeRequest request, CancellationToken cancellation)
    {
        if (request.ChangeCase == ChangeRequest.ChangeOneofCase.ReadmittedStore)
        {
            var readmit = ReadmitAsync ?? throw new RaftException(
                RaftErrorCode.InvalidRequest,
                RequestOutcome.NotApplied,
                "Only embedded stores are readmitted. For a member, use `sampan member replace`.");
            return new() { Groups = (uint)await readmit(request.ReadmittedStore, cancellation).ConfigureAwait(false) };
        }

        if (request.Drain is { } drained)
        {
            var drain = DrainAsync ?? throw new RaftException(
                RaftErrorCode.InvalidRequest,
                RequestOutcome.NotApplied,
                "Only embedded stores have groups to move. For a member, use `sampan member drain`.");
            return new() { Groups = (uint)await drain(drained.Store, drained.To, cancellation).ConfigureAwait(false) };
        }

        var group = Find(request.Group);
        if (request.ChangeCase == ChangeRequest.ChangeOneofCase.Snapshot)
        {
            await group.TakeSnapshotAsync(cancellation).ConfigureAwait(false);
            return new ChangeResponse { Store = store };
        }

        if (request.ChangeCase == ChangeRequest.ChangeOneofCase.KeptStore)
        {
            await KeepAsync(request, cancellation).ConfigureAwait(false);
        }
        else if (request.ChangeCase == ChangeRequest.ChangeOneofCase.Transfer)
        {
            var target = Changes.TargetOf(request.Transfer, group.Status.Configuration);
            await group.TransferLeadershipAsync(target, cancellation).ConfigureAwait(false);
        }
        else
        {
            await group.ChangeMembershipAsync(Changes.Decode(request.Members), cancellation).ConfigureAwait(false);
        }

        return new ChangeResponse();
    }

    /// <summary>Sends the state of this store's replica, or for group 0 a backup of the cluster, in parts.</summary>
    public async Task SaveAsync(SaveRequest request, Func<SaveResponse, Task> send, CancellationToken cancellation)
    {
        Divert(host.IsDamaged ? DiskState.Impaired : DiskState.Stopped);
        if (request.Group == 0)
        {
            await SendBackupAsync(request.Messages, SendAsync, cancellation).ConfigureAwait(false);
            return;
        }

        var group = Find(request.Group);
        if (!request.IsLocal)
        {
            await CurrentState.AwaitAsync(group, new RequestRetries(_majorityDelayMax, host.Time), cancellation)
                .ConfigureAwait(false);
        }

        await host.Backups.SendAsync(group, SendAsync, cancellation).ConfigureAwait(false);

        Task SendAsync(ReadOnlyMemory<byte> part) => send(new() { Part = UnsafeByteOperations.UnsafeWrap(part) });
    }

    /// <summary>Sends keys from one point in time, in parts.</summary>
    public Task ExportAsync(ExportRequest request, Func<SaveResponse, Task> send, CancellationToken cancellation)
    {
        Divert(host.IsDamaged ? DiskState.Impaired : DiskState.Stopped);
        return find(new GroupId(request.Group))?.ExportAsync(host, request.Prefix.Memory, SendAsync, cancellation)
            ?? throw new RaftException(RaftErrorCode.UnknownGroup, RequestOutcome.NotApplied, "The group is unknown.");

        Task SendAsync(ReadOnlyMemory<byte> part) => send(new() { Part = UnsafeByteOperations.UnsafeWrap(part) });
    }

    /// <summary>The trailers of each answer, also of a failure: this store, and the one that leads the group.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> TrailersOf(ulong group) =>
    [
        new("sampan-store", store.ToString(CultureInfo.InvariantCulture)),
        new("sampan-leader", LeaderOf(new GroupId(group)).Value.ToString(CultureInfo.InvariantCulture)),
    ];

    /// <summary>Converts a failure of a group.</summary>
    public FailedCall Explain(ulong group, RaftException failure) => new(Clarify(group, failure));

    private RaftException Clarify(ulong group, RaftException failure) =>
        failure.Code != RaftErrorCode.UnknownGroup || find(new GroupId(group)) is not null ? failure
        // Waiting for such a group is useless, because no store creates it.
        : new RaftException(
            RaftErrorCode.UnknownGroup,
            RequestOutcome.NotApplied,
            $"There is no group {new GroupId(group)}: the store's application does not declare it.")
        {
            IsFinal = true,
        };

    private async Task<BatchAnswer> AnswerAsync(
        BatchItem item,
        int position,
        string? refusal,
        Func<int, GroupId, IGroupChannel> channels,
        CancellationToken cancellation)
    {
        var (group, answer) = (new GroupId(item.Group), new BatchAnswer { Item = position, Store = store });
        try
        {
            if (refusal is not null)
            {
                throw new RaftException(RaftErrorCode.AccessDenied, RequestOutcome.NotApplied, refusal);
            }

            Check(group, item.Request, isCommand: !item.IsQuery, isLocal: item.IsQuery && item.IsLocal);
            if (item.IsQuery)
            {
                var consistency = item.IsLocal ? ReadConsistency.Local : ReadConsistency.Linearizable;
                var read = await channels(position, group).ReadAsync(item.Request.Memory, consistency, cancellation)
                    .ConfigureAwait(false);
                answer.Result = UnsafeByteOperations.UnsafeWrap(read.Answer);
                (answer.AppliedTerm, answer.AppliedIndex) = (read.Applied.Term, read.Applied.Index);
            }
            else
            {
                var result = await channels(position, group)
                    .ProposeAsync(item.Request.Memory, term: null, cancellation).ConfigureAwait(false);
                answer.Result = UnsafeByteOperations.UnsafeWrap(result);
            }
        }
        catch (RaftException exception)
        {
            var failure = Clarify(item.Group, exception);
            answer.Failure = new BatchFailure
            {
                Code = (uint)failure.Code,
                Outcome = (uint)failure.Outcome,
                IsFinal = failure.IsFinal,
                Message = failure.Message,
            };
        }

        answer.Leader = LeaderOf(group).Value;
        return answer;
    }

    private IRaftGroup Find(ulong group) => new LocalChannel(new GroupId(group), host).Group;

    // A client that also has the address of a member goes there, and that member names the real leader.
    private StoreId LeaderOf(GroupId group)
    {
        if (host.StatusOf(group) is not { } status)
        {
            return FindMember(group);
        }

        return status.Configuration.TryGetMember(status.Leader, out var leader) ? leader.Store : default;
    }

    // In a group without typed commands, the caller could propose bytes that stop it.
    private void Check(GroupId group, ByteString request, bool isCommand, bool isLocal)
    {
        if (!isLocal)
        {
            // On a full disk, a region cannot apply the writes that a read waits for.
            var isRegion = find(group) is { IsMovable: true };
            var failing = isCommand || isRegion ? DiskState.Full : DiskState.Stopped;
            Divert(isRegion && host.IsDamaged ? DiskState.Impaired : failing);
        }

        if (find(group)?.ObjectionTo(request.Span, isCommand) is { } objection)
        {
            if (objection.Code == RaftErrorCode.NoSpace)
            {
                Divert(DiskState.Impaired);
            }

            throw objection;
        }
    }

    private void Divert(DiskState failing)
    {
        if (host.Disk.FindDiversion(failing) is { } reason)
        {
            // After this code, a client asks its other endpoints, and does not wait for its time limit.
            throw new RaftException(RaftErrorCode.Poisoned, RequestOutcome.NotApplied, reason);
        }
    }

    private Task KeepAsync(ChangeRequest request, CancellationToken cancellation)
    {
        if (KeepStateAsync is { } keep && request.KeptStore == store)
        {
            return keep(request.Group, cancellation);
        }

        throw new RaftException(
            RaftErrorCode.InvalidRequest,
            RequestOutcome.NotApplied,
            KeepStateAsync is null
                ? "Only embedded stores have a state to keep."
                : $"The endpoint is store {store}; it must be store {request.KeptStore}, whose state is kept.");
    }
}
