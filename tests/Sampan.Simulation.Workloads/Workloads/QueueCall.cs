using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Runtime.Locks;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Simulation.Stores;

namespace Sampan.Simulation.Workloads;

/// <summary>
/// A client's call to etcd's services for locks and elections, at one process run of a store. After the end of the
/// process it makes no progress.
/// </summary>
internal sealed class QueueCall : IQueueRequests
{
    private const int AttemptsMax = 10;
    private const long KeysMax = 100;

    private static readonly TimeSpan _delay = TimeSpan.FromMilliseconds(20);

    private readonly SimulationWorld _world;
    private readonly RegisterClients _clients;
    private readonly SimulatedStore _store;
    private readonly ulong _processRun;
    private readonly GroupId _group;
    private readonly Action _cancel;

    /// <summary>Creates a call at a store that runs.</summary>
    public QueueCall(
        SimulationWorld world, RegisterClients clients, SimulatedStore store, GroupId group, KeyWaits waits)
    {
        Waits = waits;
        _world = world;
        _clients = clients;
        _store = store;
        _processRun = store.ProcessRun;
        _group = group;

        // Never disposed: it has neither timer nor wait handle.
        var source = new CancellationTokenSource();
        Cancellation = source.Token;
        _cancel = source.Cancel;
    }

    /// <inheritdoc/>
    public CancellationToken Cancellation { get; }

    /// <summary>Notifies the call of changed keys.</summary>
    public KeyWaits Waits { get; }

    /// <summary>Whether the process that handles the call runs.</summary>
    public bool IsConnected => _store.IsUp && _store.ProcessRun == _processRun;

    /// <summary>Whether that store has a replica that is a member of the group. Others learn of no changes.</summary>
    public bool IsAtMember => IsConnected && _store.Groups is { } groups && groups.TryGet(_group, out var found)
        && _world.TryGetLeader(_group, out var leader)
        && leader.Group.Status.Configuration.Contains(found.Status.Replica);

    /// <summary>The client leaves.</summary>
    public void Cancel() => _cancel();

    /// <summary>Sends a transaction once. Returns null if it may not have been applied.</summary>
    public async Task<TxnResponse?> SendOnceAsync(TxnRequest txn) =>
        await SendAsync(EtcdCodec.EncodeTxn(KeysMax, txn.ToByteArray())).ConfigureAwait(false)
            is { Failure: null, IsCancelled: false } call
            ? TxnResponse.Parser.ParseFrom(Response(call.Written.Result).Span)
            : null;

    /// <inheritdoc/>
    public async Task<TxnResponse> ExecuteAsync(TxnRequest txn)
    {
        for (var attempt = 1; ; attempt++)
        {
            if (await SendOnceAsync(txn).ConfigureAwait(false) is { } response)
            {
                return response;
            }

            await DelayAsync(attempt).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public async Task<bool> TryExecuteAsync(TxnRequest txn)
    {
        try
        {
            await ExecuteAsync(txn).ConfigureAwait(false);
            return true;
        }
        catch (RaftException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<RangeResponse> ReadAsync(RangeRequest range, ReadConsistency consistency)
    {
        byte[] query =
        [
            .. RegisterCodec.Encode(left: 0, right: 0),
            .. EtcdCodec.Encode(EtcdQueryKind.Range, range.ToByteArray()),
        ];
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                if (IsConnected && _store.Groups is { } groups && groups.TryGet(_group, out var found))
                {
                    var read = await _world.Requests.Watch(_store, found)
                        .ReadAsync(query, consistency, CancellationToken.None).ConfigureAwait(false);
                    return RangeResponse.Parser.ParseFrom(Response(read.Answer).Span);
                }
            }
            catch (RaftException exception) when (exception.Code != RaftErrorCode.InvalidRequest)
            {
                // The group has no leader, or the store has no state yet.
            }

            await DelayAsync(attempt).ConfigureAwait(false);
        }
    }

    // Returns null if the store has no replica.
    private Task<ClientCall?> SendAsync(byte[] command)
    {
        var answer = new TaskCompletionSource<ClientCall?>();
        if (IsConnected && !_clients.TrySend(_store, _group, command, term: null, answer.SetResult))
        {
            answer.SetResult(null);
        }

        return answer.Task;
    }

    private Task DelayAsync(int attempt)
    {
        var delay = new TaskCompletionSource();
        _world.PlanAfter(_delay, () =>
        {
            if (!IsConnected)
            {
                return;
            }

            if (attempt < AttemptsMax)
            {
                delay.SetResult();
            }
            else
            {
                delay.SetException(new RaftException(RaftErrorCode.TimedOut, RequestOutcome.Unknown, "no answer"));
            }
        });
        return delay.Task;
    }

    private static ReadOnlyMemory<byte> Response(ReadOnlyMemory<byte> result)
    {
        var error = EtcdCodec.Decode(result[RegisterCodec.PairBytes..], out var response);
        return error == EtcdError.None
            ? response
            : throw new RaftException(RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, $"{error}");
    }
}
