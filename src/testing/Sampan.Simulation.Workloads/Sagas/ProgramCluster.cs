using System.Collections.Immutable;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Model;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;
using Sampan.Running;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Parts;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Sagas;

/// <summary>
/// The connection of a program to the cluster. Like <see cref="EtcdConnection"/>, it repeats a request at other members
/// if one does not answer.
/// </summary>
internal sealed class ProgramCluster : ISagaCluster
{
    private const int AttemptsMax = 4;
    private const long KeysMax = 1_000;

    // Results are deleted soon, so that their IDs return.
    private const long TtlSeconds = 1;

    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(10);

    // Programs visit keys in the order of their hashes. Those of .NET differ between processes, and so would a history.
    private static readonly EqualityComparer<string> _fixedOrder = EqualityComparer<string>.Create(
        StringComparer.Ordinal.Equals, key => unchecked((int)Fingerprint.Of(Encoding.UTF8.GetBytes(key))));

    private readonly SimulationWorld _world;
    private readonly RegisterClients _clients;
    private readonly GroupId _group;
    private readonly ProgramClock _clock;
    private readonly Prng _prng;

    /// <summary>Creates the connection of a program.</summary>
    public ProgramCluster(
        SimulationWorld world, RegisterClients clients, GroupId group, ProgramClock clock, Prng prng) =>
        (_world, _clients, _group, _clock, _prng) = (world, clients, group, clock, prng);

    /// <inheritdoc/>
    public async Task<EtcdKeys> ReadAsync(EtcdRange range, CancellationToken stop)
    {
        var request = new RangeRequest { Key = range.Begin, RangeEnd = range.End };
        var query = EtcdCodec.Encode(EtcdQueryKind.Range, request.ToByteArray());
        var (answer, _) = await CallAsync(query, isRead: true, stop).ConfigureAwait(false);
        var response = RangeResponse.Parser.ParseFrom(answer.Span);
        return KeysOf(response.Header.Revision, response.Kvs);
    }

    /// <inheritdoc/>
    public async Task<EtcdTransactionResult> WriteAsync(EtcdTransaction transaction, CancellationToken stop)
    {
        var command = EtcdCodec.EncodeTxn(KeysMax, transaction.Request.ToByteArray());
        var isDelayed = MaybeDelayStart(transaction.Request, command);
        var (answer, attempts) = await CallAsync(command, isRead: false, stop).ConfigureAwait(false);
        attempts += isDelayed ? 1 : 0;
        var response = TxnResponse.Parser.ParseFrom(answer.Span);
        var found = KeysOf(
            response.Header.Revision,
            response.Responses.Select(one => one.ResponseRange).OfType<RangeResponse>().SelectMany(one => one.Kvs));
        return new EtcdTransactionResult(
            response.Succeeded || (attempts > 1 && transaction.HasTakenEffect(found)), found, attempts);
    }

    /// <inheritdoc/>
    public async Task<long> GrantLeaseAsync(TimeSpan ttl, CancellationToken stop)
    {
        var request = new LeaseGrantRequest { ID = (long)(_prng.Next() >> 1), TTL = TtlSeconds };
        var command = EtcdCodec.Encode(EtcdCommandKind.LeaseGrant, request.ToByteArray());
        await CallAsync(command, isRead: false, stop).ConfigureAwait(false);
        return request.ID;
    }

    private static EtcdKeys KeysOf(long revision, IEnumerable<Protocol.Mvcc.KeyValue> keys) => new(
        revision,
        keys.Select(key => new EtcdKeyValue(key)).ToImmutableDictionary(key => key.Key, _fixedOrder));

    // The connection breaks during the first attempt of a start, and a proxy delivers that attempt at the worst time:
    // when the result of the saga has expired. The faults of the network rarely delay a request for so long.
    private bool MaybeDelayStart(TxnRequest request, byte[] command)
    {
        var keys = SagaChecker.Keys;
        if (!_world.Options.HasFaults || request.Compare is not [{ ModRevision: 0 } first, ..]
            || !IsBelow(keys.Open, first.Key) || !_prng.Chance(1, 5))
        {
            return false;
        }

        (_world.Part as LeasePart)?.Sagas?.AfterExpiry(
            first.Key.ToStringUtf8()[keys.Open.Length..],
            () => _world.PlanAfter(TimeSpan.Zero, () => Send(command, isRead: false, CountLateStart)));
        return true;
    }

    // Counts only a start that neither another saga nor the end of the session has stopped.
    private void CountLateStart(ReadOnlyMemory<byte>? answer)
    {
        if (answer is { } bytes && EtcdCodec.Decode(bytes, out var response) == EtcdError.None
            && TxnResponse.Parser.ParseFrom(response.Span) is { Succeeded: false } refusal)
        {
            var keys = SagaChecker.Keys;
            var found = refusal.Responses.SelectMany(one => one.ResponseRange.Kvs).Select(one => one.Key).ToList();
            if (found.Exists(key => IsBelow(keys.Instances, key))
                && !found.Exists(key => IsBelow(keys.Open, key) || IsBelow(keys.Ended, key)))
            {
                _world.Situations.Add(RareSituation.LateSagaStart);
            }
        }
    }

    private static bool IsBelow(string prefix, ByteString key) =>
        key.ToStringUtf8().StartsWith(prefix, StringComparison.Ordinal);

    // Returns the answer and the number of attempts.
    private async Task<(ReadOnlyMemory<byte> Answer, int Attempts)> CallAsync(
        byte[] request, bool isRead, CancellationToken stop)
    {
        for (var attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            stop.ThrowIfCancellationRequested();
            var answered = new TaskCompletionSource<ReadOnlyMemory<byte>?>();
            Send(request, isRead, answer => _clock.Run(() => answered.TrySetResult(answer)));
            _world.PlanAfter(
                _world.Options.ElectionTimeout, () => _clock.Run(() => answered.TrySetResult(result: null)));
            if (await answered.Task.WaitAsync(stop).ConfigureAwait(false) is { } bytes)
            {
                var error = EtcdCodec.Decode(bytes, out var response);
                return error switch
                {
                    EtcdError.None => (response, attempt),

                    // The lease was granted by an earlier attempt.
                    EtcdError.LeaseExists when attempt > 1 => (default, attempt),
                    EtcdError.LeaseNotFound => throw new EtcdException("no such lease", StatusCode.NotFound),
                    _ => throw new SimulationFailedException($"a request of a program was refused: {error}"),
                };
            }
        }

        throw new EtcdException("no member answered", StatusCode.Unavailable);
    }

    // The answer is null if there was none, or one that allows another attempt.
    private void Send(byte[] request, bool isRead, Action<ReadOnlyMemory<byte>?> answer)
    {
        var store = _world.Stores[_prng.NextBelow(_world.Stores.Count)];

        // Each member answers a range itself.
        var isSent = isRead
            ? _clients.TryAsk(store, _group, request, isFromLeader: false, call => End(call, call.Seen.Answer))
            : _clients.TrySend(store, _group, request, term: null, call => End(call, call.Written.Result));
        if (!isSent)
        {
            _world.PlanAfter(_pause, () => answer(null));
        }

        void End(ClientCall call, ReadOnlyMemory<byte> bytes)
        {
            if (call.Failure is not null || call.IsCancelled)
            {
                _world.PlanAfter(_pause, () => answer(null));
            }
            else if (!_prng.Chance(1, 40))
            {
                answer(bytes[RegisterCodec.PairBytes..]);
            }
        }
    }
}
