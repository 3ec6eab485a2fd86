using Google.Protobuf;
using Sampan.Etcd.Keys;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Backup;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Maintenance;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Grpc.Responses;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd;

/// <summary>
/// Translates between etcd's calls and the requests of the group: encodes commands and queries, checks limits, and
/// converts errors to those of etcd. Any thread.
/// </summary>
internal sealed class EtcdRequests
{
    // etcd limits the size of a request as its log stores it: with a header that contains an ID (14 bytes, on one
    // member in two 13), a tag and the length. A request that passes this check passes it on every etcd member.
    private const int HeaderAndTagBytes = 15;

    // The timeout of a query about this store. An operator needs an answer soon, also from a busy store.
    private static readonly TimeSpan _ownTimeout = TimeSpan.FromSeconds(1);

    private static readonly Action<object?> _cancel = state => (state as CancellationTokenSource)?.Cancel();

    private readonly ViewReads _views = new();
    private readonly IGroupDirectory _groups;
    private readonly TimeProvider _time;
    private readonly GroupClient _client;
    private readonly ActivatedAlarms _alarms;

    /// <summary>Creates a translator for etcd's group in this directory. The group may not exist yet.</summary>
    public EtcdRequests(
        EtcdServiceOptions options,
        IGroupDirectory groups,
        Callers callers,
        ActivatedAlarms alarms,
        TimeProvider time)
    {
        Options = options;
        Callers = callers;
        _groups = groups;
        _alarms = alarms;
        _time = time;
        _client = new GroupClient(EtcdGroup.Id, groups, options.RequestTimeout, time);
    }

    /// <summary>The limits of the service.</summary>
    public EtcdServiceOptions Options { get; }

    /// <summary>Finds out who sends a call.</summary>
    public Callers Callers { get; }

    /// <summary>The group.</summary>
    public GroupClient Group => _client;

    /// <summary>The status of the group; null if it does not exist yet.</summary>
    public GroupStatus? Status => _client.Status;

    /// <summary>The ID of the leader; 0 if none is known.</summary>
    public ulong LeaderId
    {
        get
        {
            var status = Status;
            foreach (var member in status is null ? [] : status.Configuration.Members)
            {
                if (member.Replica == status?.Leader)
                {
                    return member.Store.Value;
                }
            }

            return 0;
        }
    }

    /// <summary>The header of a response that does not depend on data.</summary>
    public ResponseHeader BareHeader => new() { ClusterId = Options.ClusterId, MemberId = Options.MemberId };

    /// <summary>Whether a leader is known.</summary>
    public bool HasLeader => Status is { } status && status.Leader != ReplicaId.None;

    /// <summary>The status of a group on this store; null if it is not here.</summary>
    public GroupStatus? StatusOf(GroupId group) => _groups.TryGet(group, out var found) ? found.Status : null;

    /// <summary>Whether the client does not want to wait for a leader.</summary>
    public static bool NeedsLeader(GrpcCall call) =>
        call.TryGetMetadata("hasleader", out var wanted) && string.Equals(wanted, "true", StringComparison.Ordinal);

    /// <summary>Refuses a request that requires a leader if none is known.</summary>
    public void RequireLeader(GrpcCall call) => RequireLeader(NeedsLeader(call));

    /// <summary>Refuses a request if it requires a leader and none is known.</summary>
    public void RequireLeader(bool isRequired)
    {
        if (isRequired && !HasLeader)
        {
            throw EtcdErrors.NoLeader;
        }
    }

    /// <summary>
    /// Refuses a call without a user or with an invalid token. The state machine checks the user's permissions, because
    /// this store can be behind.
    /// </summary>
    public async ValueTask<object?> RequireCallerAsync(GrpcCall call)
    {
        RequireLeader(call);
        var caller = Callers.Of(call);
        if (caller is { Name: "" } && HasLeader)
        {
            // Authentication may just have been disabled.
            await ReadAsync(EtcdQueryKind.Status, default, ReadConsistency.Linearizable, call).ConfigureAwait(false);
            caller = Callers.Of(call);
        }

        return caller is { Name: "" } ? throw EtcdErrors.Of(EtcdError.UserNameEmpty) : caller;
    }

    /// <summary>Refuses a caller without the role <c>root</c>, also on a store that has no majority.</summary>
    public ValueTask<object?> RequireRootAsync(GrpcCall call)
    {
        Callers.RequireRoot(call);
        return default;
    }

    /// <summary>Refuses a command that is too large. Reads are limited only by the transport.</summary>
    public void CheckSize(ReadOnlyMemory<byte> message)
    {
        var envelopeBytes = HeaderAndTagBytes + CodedOutputStream.ComputeLengthSize(message.Length);
        if (message.Length + envelopeBytes > Options.RequestBytesMax)
        {
            throw EtcdErrors.TooLarge;
        }
    }

    /// <summary>Proposes a command; returns the response's bytes. A ticket ends before they wait for memory.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        EtcdCommandKind kind, ReadOnlyMemory<byte> message, GrpcCall call, WriteTicket? ticket = null)
    {
        _alarms.Check(kind);
        Divert(isWrite: true);
        var command = kind == EtcdCommandKind.BoundedTxn
            ? EtcdCodec.EncodeTxn(Options.TxnKeysMax, message.Span)
            : EtcdCodec.Encode(kind, message.Span);
        try
        {
            var caller = Callers.Of(call);
            var applied = await _client.ProposeAsync(Wrap(command, caller), call.Cancellation).ConfigureAwait(false);
            if (caller is null && IsError(applied.Result, EtcdError.UserNameEmpty))
            {
                // This store did not know yet that requests need a user.
                applied = await _client.ProposeAsync(Wrap(command, Callers.Of(call)), call.Cancellation)
                    .ConfigureAwait(false);
            }

            ticket?.Succeed();
            if (applied.Result.Length > ResponseLease.SmallBytes)
            {
                await ReserveAsync(applied.Result.Length, ResponseKind.AppliedWrite, call).ConfigureAwait(false);
            }

            return Response(applied.Result);
        }
        catch (GrpcException exception) when (exception.Code == GrpcStatusCode.PermissionDenied)
        {
            Callers.AuditDenial(call);
            throw;
        }
        catch (RaftException exception)
        {
            throw EtcdErrors.Of(exception);
        }
    }

    /// <summary>Changes the members of the group.</summary>
    public async ValueTask ChangeAsync(MembershipChange change, GrpcCall call)
    {
        try
        {
            await _client.ChangeMembershipAsync(change, call.Cancellation).ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            throw EtcdErrors.Of(exception);
        }
    }

    /// <summary>
    /// Executes a transaction that has the same effect if it is applied several times. Repeats it after the loss of a
    /// leader. The caller cannot cancel it.
    /// </summary>
    public async Task<TxnResponse> ExecuteAsync(TxnRequest txn, Caller? caller)
    {
        try
        {
            var command = Wrap(EtcdCodec.EncodeTxn(Options.TxnKeysMax, txn.ToByteArray()), caller);
            var applied = await _client.ProposeRepeatedlyAsync(command, CancellationToken.None).ConfigureAwait(false);
            return Parse(TxnResponse.Parser, Response(applied.Result));
        }
        catch (RaftException exception)
        {
            throw EtcdErrors.Of(exception);
        }
    }

    /// <summary>Executes a query. Returns the response's bytes.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(
        EtcdQueryKind kind,
        ReadOnlyMemory<byte> message,
        ReadConsistency consistency,
        GrpcCall call)
    {
        _alarms.Check(kind);
        if (consistency != ReadConsistency.Local)
        {
            Divert(isWrite: false);
        }

        var query = EtcdCodec.Encode(kind, message.Span);
        var caller = Callers.Of(call);
        query = caller?.Wrap((byte)EtcdQueryKind.ByCaller, query) ?? query;
        try
        {
            var read = await _client.ReadAsync(query, consistency, call.Cancellation).ConfigureAwait(false);
            if (caller is null && IsError(read.Answer, EtcdError.UserNameEmpty))
            {
                // This store did not know yet that requests need a user.
                query = Callers.Of(call)?.Wrap((byte)EtcdQueryKind.ByCaller, query) ?? query;
                read = await _client.ReadAsync(query, consistency, call.Cancellation).ConfigureAwait(false);
            }

            if (IsError(read.Answer, EtcdError.Restored))
            {
                // Without a key, this command only makes the state machine raise its revision.
                await _client.ProposeRepeatedlyAsync(EtcdCodec.Encode(EtcdCommandKind.TokenKey, []), call.Cancellation)
                    .ConfigureAwait(false);
                read = await _client.ReadAsync(query, consistency, call.Cancellation).ConfigureAwait(false);
            }

            if (read.View is DeferredAnswer view)
            {
                return Response(await ReadViewAsync(view, call).ConfigureAwait(false));
            }

            if (read.Answer.Length > ResponseLease.SmallBytes)
            {
                await ReserveAsync(read.Answer.Length, ResponseKind.Read, call).ConfigureAwait(false);
            }

            return Response(read.Answer);
        }
        catch (GrpcException exception) when (exception.Code == GrpcStatusCode.PermissionDenied)
        {
            Callers.AuditDenial(call);
            throw;
        }
        catch (RaftException exception)
        {
            throw EtcdErrors.Of(exception);
        }
    }

    /// <summary>
    /// Queries the state of this store only. Returns the response's bytes, or why the store has no usable state: a
    /// status request must not fail for that reason.
    /// </summary>
    public async ValueTask<(ReadOnlyMemory<byte> Answer, string? Lack)> ReadLocalAsync(
        EtcdQueryKind kind, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(_ownTimeout, _time);
        using var ended = cancellation.UnsafeRegister(_cancel, limit);
        try
        {
            return (Response(await ReadOwnAsync(kind, limit.Token).ConfigureAwait(false)), null);
        }
        catch (GrpcException exception) when (exception.Code == GrpcStatusCode.Unavailable)
        {
            return (default, exception.Message);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (default, "sampan: this store is busy, or replays its log after its start");
        }
    }

    /// <summary>
    /// Returns the whole state. The caller must dispose it. If there is a leader, it contains every acknowledged write;
    /// otherwise what this store knows.
    /// </summary>
    public async ValueTask<EtcdBackup> OpenBackupAsync(CancellationToken cancellation)
    {
        try
        {
            var read = await _client.ReadAsync(
                EtcdCodec.Encode(EtcdQueryKind.Backup, []),
                HasLeader ? ReadConsistency.Linearizable : ReadConsistency.Local,
                cancellation).ConfigureAwait(false);
            return read.View as EtcdBackup ?? throw EtcdErrors.Malformed;
        }
        catch (RaftException exception)
        {
            throw EtcdErrors.Of(exception);
        }
    }

    /// <summary>
    /// Continues a compaction on this store until it is done. Applied commands continue it too, but there may be none.
    /// </summary>
    public async ValueTask FinishCompactionAsync(CancellationToken cancellation)
    {
        var hasMore = true;
        while (hasMore)
        {
            var answer = await ReadOwnAsync(EtcdQueryKind.CompactionStep, cancellation).ConfigureAwait(false);
            hasMore = answer.Span[0] != 0;
        }
    }

    /// <summary>
    /// Transfers the leadership. It never retries, because the first attempt may have changed the leader.
    /// </summary>
    public async ValueTask TransferAsync(ReplicaId target, CancellationToken cancellation)
    {
        if (!_groups.TryGet(EtcdGroup.Id, out var group))
        {
            throw EtcdErrors.NotLeader;
        }

        using var limit = new CancellationTokenSource(Options.RequestTimeout, _time);
        using var ended = cancellation.UnsafeRegister(_cancel, limit);
        try
        {
            await group.TransferLeadershipAsync(target, limit.Token).ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            throw exception.Code == RaftErrorCode.TimedOut ? EtcdErrors.TransferTimedOut : EtcdErrors.Of(exception);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw EtcdErrors.TransferTimedOut;
        }
    }

    /// <summary>Parses a message. Throws <see cref="EtcdErrors.Malformed"/> if it is invalid.</summary>
    public static T Parse<T>(MessageParser<T> parser, ReadOnlyMemory<byte> bytes)
        where T : IMessage<T>, new() =>
        RequestParsers.TryParse(parser, bytes.Span, out var message) ? message : throw EtcdErrors.Malformed;

    /// <summary>Returns the response in a result, or throws the error in it.</summary>
    public static ReadOnlyMemory<byte> Response(ReadOnlyMemory<byte> result)
    {
        var error = EtcdCodec.Decode(result, out var response);
        return error == EtcdError.None ? response : throw EtcdErrors.Of(error);
    }

    private void Divert(bool isWrite)
    {
        if (Options.FindDiversion(isWrite) is { } reason)
        {
            // Only with this exact text does etcd's Go client send a write again, to its next endpoint.
            throw new GrpcException(
                GrpcStatusCode.Unavailable, isWrite ? "there is no connection available" : $"sampan: {reason}");
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> ReadOwnAsync(EtcdQueryKind kind, CancellationToken cancellation)
    {
        try
        {
            var read = await _client.ReadAsync(EtcdCodec.Encode(kind, []), ReadConsistency.Local, cancellation)
                .ConfigureAwait(false);
            return read.Answer;
        }
        catch (RaftException exception)
        {
            throw EtcdErrors.Of(exception);
        }
    }

    // Reading a view has its own timeout, because it may wait for other such reads.
    private async ValueTask<ReadOnlyMemory<byte>> ReadViewAsync(DeferredAnswer view, GrpcCall call)
    {
        using var owned = view;
        using var limit = new CancellationTokenSource(Options.RequestTimeout, _time);
        using var ended = call.Cancellation.UnsafeRegister(_cancel, limit);
        try
        {
            var result = await _views.ReadAsync(view, limit.Token).ConfigureAwait(false);
            var sizeBytes = result.Length;
            if (sizeBytes <= call.Response.SizeBytesMax && call.Response.TryReserve(sizeBytes, ResponseKind.Read))
            {
                return result;
            }

            // The result has an entry for each key, so only the view waits.
            result = default;
            await ReserveAsync(sizeBytes, ResponseKind.Read, call).ConfigureAwait(false);
            return await _views.ReadAsync(view, call.Cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!call.Cancellation.IsCancellationRequested)
        {
            throw EtcdErrors.TooManyAnswers;
        }
    }

    // A large result is a SizedAnswer, which needs its memory only when its bytes are read.
    private static async ValueTask ReserveAsync(int sizeBytes, ResponseKind kind, GrpcCall call)
    {
        if (sizeBytes > call.Response.SizeBytesMax)
        {
            throw EtcdErrors.BeyondMemory(sizeBytes, call.Response.SizeBytesMax, kind == ResponseKind.AppliedWrite);
        }

        if (!await call.Response.ReserveAsync(sizeBytes, kind, call.Cancellation).ConfigureAwait(false))
        {
            throw EtcdErrors.TooManyAnswers;
        }
    }

    // An error is a single byte, so this does not encode a large result.
    private static bool IsError(ReadOnlyMemory<byte> result, EtcdError error) =>
        result.Length == 1 && EtcdCodec.Decode(result, out _) == error;

    private static byte[] Wrap(byte[] command, Caller? caller) =>
        caller is { } user ? user.Wrap((byte)EtcdCommandKind.ByCaller, command) : command;
}
