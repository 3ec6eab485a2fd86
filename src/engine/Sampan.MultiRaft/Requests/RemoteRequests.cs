using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Requests;

/// <summary>
/// Sends requests for groups without a replica on this store to a store that has one, which executes them like those of
/// its own callers; and executes those of other stores. Any thread.
/// </summary>
/// <remarks>
/// They are queries to group 0, which no store has. The transport loses them only with their stream, so each is
/// answered or reported as lost.
/// </remarks>
internal sealed class RemoteRequests
{
    /// <summary>The group to which these messages are addressed.</summary>
    public static readonly GroupId Address = new(0);

    private const byte Query = 0;
    private const byte Command = 1;
    private const byte ReplicaQuery = 2;
    private const byte StoreQuery = 3;
    private const int HeaderBytes = 1 + 8;

    private readonly StoreWorkers _store;
    private readonly GroupTable _table;
    private readonly PendingRequestPool _pool;
    private readonly OpenRequests _requests;

    // Guards the fields below, and that requests in the list are released only once. Only locks of requests and
    // completions are taken while it is held.
    private readonly Lock _gate = new();

    // By sequence number. Limited by the open requests.
    private readonly Dictionary<ulong, (StoreId Store, PendingRequest Request)> _sent = [];
    private ulong _lastSequence;
    private bool _isClosed;

    /// <summary>Without requests.</summary>
    public RemoteRequests(StoreWorkers store, GroupTable table, PendingRequestPool pool, OpenRequests requests)
    {
        _store = store;
        _table = table;
        _pool = pool;
        _requests = requests;
    }

    /// <summary>Answers questions about the store itself. The transport calls it, so it must not block.</summary>
    public Func<ReadOnlyMemory<byte>, Task<byte[]>>? AnswerQuestionAsync { get; set; }

    /// <summary>Asks another store about itself. This needs no disk and no group, on either store.</summary>
    public ValueTask<ReadResult> AskAsync(
        StoreId store, ReadOnlyMemory<byte> question, CancellationToken cancellation) =>
        SendAsync(store, Address, Encode(StoreQuery, Address, question), isCommand: false, cancellation);

    /// <summary>Sends a request through the first store that does not refuse it.</summary>
    public async ValueTask<ReadResult> SendAsync(
        IReadOnlyList<StoreId> stores,
        GroupId group,
        ReadOnlyMemory<byte> payload,
        bool isCommand,
        CancellationToken cancellation)
    {
        var message = Encode(isCommand ? Command : Query, group, payload);
        var last = new RaftException(
            RaftErrorCode.UnknownGroup,
            RequestOutcome.NotApplied,
            $"no store with a replica of group {group} is known");
        foreach (var store in stores)
        {
            try
            {
                return await SendAsync(store, group, message, isCommand, cancellation).ConfigureAwait(false);
            }
            catch (RaftException exception) when (exception.Outcome == RequestOutcome.NotApplied
                && exception.Code is RaftErrorCode.UnknownGroup or RaftErrorCode.NoLeader
                    or RaftErrorCode.LeaderChanged or RaftErrorCode.Unavailable or RaftErrorCode.ConnectionLost)
            {
                last = exception;
            }
        }

        throw last;
    }

    /// <summary>Reads the replica on one store, without a quorum.</summary>
    public async ValueTask<(Configuration Members, ReadResult Read)> ReadReplicaAsync(
        StoreId store, GroupId group, ReadOnlyMemory<byte> query, CancellationToken cancellation)
    {
        var message = Encode(ReplicaQuery, group, query);
        var read = store == _store.Options.Store
            ? await ExecuteAsync(message, cancellation).ConfigureAwait(false)
            : await SendAsync(store, group, message, isCommand: false, cancellation).ConfigureAwait(false);
        return BinaryPrimitives.TryReadInt32LittleEndian(read.Answer.Span, out var length)
            && (uint)length <= read.Answer.Length - sizeof(int)
            && ConfigurationCodec.TryDecode(read.Answer.Span.Slice(sizeof(int), length), out var members)
            ? (members, read with { Answer = read.Answer[(sizeof(int) + length)..] })
            : throw new RaftException(
                RaftErrorCode.ReadFailed, RequestOutcome.NotApplied, $"the answer of store {store} cannot be read");
    }

    /// <summary>Called by the transport: a request of another store, or its answer.</summary>
    public void Receive(StoreConnection from, ForwardedProposal message)
    {
        if (!message.IsAnswer)
        {
            _ = AnswerAsync(from.Store, message);
            return;
        }

        lock (_gate)
        {
            if (message.Origin.Boot != _store.Options.Boot
                || !_sent.TryGetValue(message.Origin.Sequence, out var sent) || sent.Store != from.Store)
            {
                return;
            }

            _sent.Remove(message.Origin.Sequence);
            if (message.Result?.Answer is { } answer)
            {
                sent.Request.Settle(answer, _store.Completions);
                return;
            }

            var (_, code, outcome, reason) = message.Result
                ?? new ControlResult(IsDone: false, RaftErrorCode.Unavailable, RequestOutcome.Unknown, "no answer");
            sent.Request.Fail(code, outcome, reason, _store.Completions);
        }
    }

    /// <summary>Called by the transport: a connection was closed. Commands may have been applied.</summary>
    public void PeerLost(StoreId store)
    {
        lock (_gate)
        {
            foreach (var (sequence, (_, request)) in _sent.Where(sent => sent.Value.Store == store).ToArray())
            {
                _sent.Remove(sequence);
                request.FailUnserved(
                    RaftErrorCode.ConnectionLost, $"the connection to store {store} was lost", _store.Completions);
            }
        }
    }

    /// <summary>From now on, the <see cref="OpenRequests"/> fail the requests that have no answer.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _sent.Clear();
        }
    }

    private ValueTask<ReadResult> SendAsync(
        StoreId store, GroupId group, byte[] message, bool isCommand, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<ReadResult>(cancellation);
        }

        var request = _pool.Rent();
        request.Begin(isCommand ? RequestKind.ProposeThroughStore : RequestKind.ReadFromLeader, group, message);
        var token = request.Token;
        request.ObserveCancellation(cancellation);
        if (!_store.Membership.View.IsConnected(store))
        {
            request.Fail(
                RaftErrorCode.Unavailable,
                RequestOutcome.NotApplied,
                $"store {store} is not connected",
                _store.Completions);
        }
        else if (_requests.TryAdd(request) is { } refusal)
        {
            request.Fail(refusal.Code, refusal.Outcome, refusal.Message, _store.Completions);
        }
        else if (TryRegister(store, request) is { } sequence)
        {
            _store.Transport.Send(store, StoreMessage.Of(new ForwardedProposal
            {
                Group = Address,
                Replica = ReplicaId.None,
                Origin = new Origin(_store.Options.Store, _store.Options.Boot, sequence),
                Control = new ControlRequest { Query = message },
            }));
        }

        return new ValueTask<ReadResult>(request, token);
    }

    // Returns null if the store has ended, which fails the request.
    private ulong? TryRegister(StoreId store, PendingRequest request)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return null;
            }

            request.IsBegun = true;
            _sent.Add(++_lastSequence, (store, request));
            return _lastSequence;
        }
    }

    private async Task AnswerAsync(StoreId to, ForwardedProposal asked)
    {
        ControlResult result;
        try
        {
            var answer = await ExecuteAsync(asked.Control?.Query ?? default, CancellationToken.None)
                .ConfigureAwait(false);
            result = ControlResult.Done with { Answer = answer };
        }
        catch (RaftException exception)
        {
            // Only this replica has ended, not the caller's store.
            var hasEnded = exception.Code is RaftErrorCode.Stopped or RaftErrorCode.Poisoned;
            var code = hasEnded ? RaftErrorCode.ConnectionLost : exception.Code;
            result = new ControlResult(IsDone: false, code, exception.Outcome, exception.Message);
        }
        catch (Exception exception)
        {
            // No caller awaits this task, and the other store would wait until its time limit.
            var reason = $"store {_store.Options.Store} failed to answer a request of store {to}";
            _store.Observer.OnRemark($"{reason}: {exception}");
            result = new ControlResult(
                IsDone: false, RaftErrorCode.Unavailable, RequestOutcome.Unknown, $"{reason}: {exception.Message}");
        }

        _store.Transport.Send(to, StoreMessage.Of(new ForwardedProposal
        {
            Group = Address,
            Replica = ReplicaId.None,
            Origin = asked.Origin,
            IsAnswer = true,
            Result = result,
        }));
    }

    private static ReadResult AnswerOf(ApplyResult applied) => new(applied.Position, applied.Result, View: null);

    private async ValueTask<ReadResult> ReadAsync(
        IRaftGroup group, ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        var read = await group.ReadAsync(query, consistency, cancellation).ConfigureAwait(false);
        var answer = _store.Views.ReadAsync(read, cancellation).AsTask();
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return answer.Exception?.InnerException is { } thrown
            and not (InvariantViolationException or RaftException { Code: RaftErrorCode.Busy })
            ? throw new RaftException(
                RaftErrorCode.ReadFailed,
                RequestOutcome.NotApplied,
                $"the state machine failed to answer this read: {thrown.Message}",
                thrown)
            : await answer.ConfigureAwait(false);
    }

    private static byte[] Encode(byte kind, GroupId group, ReadOnlyMemory<byte> payload)
    {
        var message = new byte[HeaderBytes + payload.Length];
        message[0] = kind;
        BinaryPrimitives.WriteUInt64LittleEndian(message.AsSpan(1), group.Value);
        payload.CopyTo(message.AsMemory(HeaderBytes));
        return message;
    }

    private async ValueTask<ReadResult> ExecuteAsync(ReadOnlyMemory<byte> message, CancellationToken cancellation)
    {
        if (message.Length >= HeaderBytes && message.Span[0] == StoreQuery && AnswerQuestionAsync is { } answer)
        {
            return new ReadResult(default, await answer(message[HeaderBytes..]).ConfigureAwait(false), View: null);
        }

        if (message.Length < HeaderBytes || message.Span[0] > ReplicaQuery)
        {
            throw new RaftException(
                RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, "this store cannot read the request");
        }

        var id = new GroupId(BinaryPrimitives.ReadUInt64LittleEndian(message.Span[1..]));
        if (!_table.TryGet(id, out var group))
        {
            throw new RaftException(
                RaftErrorCode.UnknownGroup,
                RequestOutcome.NotApplied,
                $"group {id} has no replica on store {_store.Options.Store}");
        }

        var payload = message[HeaderBytes..];
        return message.Span[0] switch
        {
            Command => AnswerOf(await group.ProposeAsync(payload, cancellation).ConfigureAwait(false)),
            Query => await ReadAsync(group, payload, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false),
            _ => await ReadReplicaAsync(group, payload, cancellation).ConfigureAwait(false),
        };
    }

    // The answer begins with the length (4) and the bytes of the configuration.
    private async ValueTask<ReadResult> ReadReplicaAsync(
        IRaftGroup group, ReadOnlyMemory<byte> query, CancellationToken cancellation)
    {
        try
        {
            var read = await ReadAsync(group, query, ReadConsistency.Local, cancellation).ConfigureAwait(false);
            var members = ConfigurationCodec.Encode(group.Status.Configuration);
            byte[] answer = [0, 0, 0, 0, .. members, .. read.Answer.Span];
            BinaryPrimitives.WriteInt32LittleEndian(answer, members.Length);
            return read with { Answer = answer };
        }
        catch (RaftException exception) when (exception.Code == RaftErrorCode.Unavailable)
        {
            // The replica has no state. For the caller, this code would mean that the store is not connected.
            throw new RaftException(RaftErrorCode.UnknownGroup, exception.Outcome, exception.Message, exception);
        }
    }
}
