using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Protocol.Etcd;
using Sampan.Sending;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Programs;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Alarms;

/// <summary>The keys of alarms at a store that leads. Requests fail if it does not lead anymore.</summary>
internal sealed class LeaderAlarms(
    RegisterClients clients, AlarmChecker checker, SimulatedStore store, ProgramClock clock, Prng prng) : IAlarmStore
{
    private long _changes = -1;
    private IReadOnlyList<KeyValuePair<string, string>> _last = [];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> ReadAlarmsAsync(CancellationToken cancellation)
    {
        if (_changes != checker.Changes)
        {
            var changes = checker.Changes;
            _last = await ReadAsync(EtcdRange.Prefix(AlarmChecker.Keys.Items), cancellation).ConfigureAwait(false);
            _changes = changes;
        }

        return _last;
    }

    /// <inheritdoc/>
    public async Task<string?> ReadAsync(string key, CancellationToken cancellation)
    {
        var found = await ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false);
        return found.Count == 0 ? null : found[0].Value;
    }

    /// <inheritdoc/>
    public async Task<bool> TryWriteAsync(string key, string value, CancellationToken cancellation)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
        var command = EtcdCodec.Encode(EtcdCommandKind.Put, put.ToByteArray());
        var answered = new TaskCompletionSource<bool>();
        var isSent = clients.TrySend(store, AlarmChecker.Group, command, term: null, call => clock.Run(
            () => answered.TrySetResult(call.Failure is null && !call.IsCancelled)));
        return isSent && await answered.Task.WaitAsync(cancellation).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<KeyValuePair<string, string>>> ReadAsync(
        EtcdRange range, CancellationToken cancellation)
    {
        var request = new RangeRequest { Key = range.Begin, RangeEnd = range.End };
        var query = EtcdCodec.Encode(EtcdQueryKind.Range, request.ToByteArray());
        var answered = new TaskCompletionSource<ReadOnlyMemory<byte>?>();
        var isSent = clients.TryAskLeader(store, AlarmChecker.Group, query, call =>
        {
            ReadOnlyMemory<byte>? answer = call.Seen.Answer;
            clock.Run(() => answered.TrySetResult(call.Failure is null && !call.IsCancelled ? answer : null));
        });
        if (!isSent || prng.Chance(1, 20)
            || await answered.Task.WaitAsync(cancellation).ConfigureAwait(false) is not { } answer)
        {
            throw new EtcdException("the store has no state of the group");
        }

        EtcdCodec.Decode(answer[RegisterCodec.PairBytes..], out var response);
        return
        [
            .. RangeResponse.Parser.ParseFrom(response.Span).Kvs
                .Select(key => KeyValuePair.Create(key.Key.ToStringUtf8(), key.Value.ToStringUtf8())),
        ];
    }
}
