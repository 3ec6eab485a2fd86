using System.Text.Json;
using Grpc.Core;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>Stores signals. It needs neither a session nor a running owner. Any thread.</summary>
/// <remarks>
/// The first signal for a step decides, and a signal that was accepted never loses against the timeout:
/// <list type="number">
/// <item>A signal is stored only if its key has no other signal, and the record has not passed the step.</item>
/// <item>The owner leaves the step, also for a timeout, only if the key is as the owner has seen it.</item>
/// <item>That write moves the signal into the record, where a repeated signal finds it.</item>
/// </list>
/// </remarks>
internal sealed class SignalSender(ISagaCluster cluster, SagaKeys keys)
{
    // An attempt fails only if the saga has changed meanwhile, and a saga has at most 200 steps.
    private const int AttemptsMax = 400;

    /// <summary>Sends a signal. If it has a UUID, another saga with the same ID counts as not found.</summary>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it. The signal can be stored.</exception>
    public async Task<SignalOutcome> SendAsync(string id, string step, SagaSignal signal, CancellationToken stop)
    {
        var key = keys.SignalOf(id, step);
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            // A signal moves from its key to the record and then to the result. Reads in that order cannot miss it.
            var pending = await ReadAsync(key, stop).ConfigureAwait(false);
            if (await ReadAsync($"{keys.Open}{id}", stop).ConfigureAwait(false) is not { } open
                || SagaJson.ParseOpen(open) is not { } record)
            {
                var result = await ReadAsync($"{keys.Ended}{id}", stop).ConfigureAwait(false);
                return result is not null && SagaJson.ParseEnded(result) is { } ended && IsFor(signal, ended.Uuid)
                    ? Compare(ended.Signals?.GetValueOrDefault(step), signal)
                    : SignalOutcome.NotFound;
            }

            var index = record.Steps.ToList()
                .FindIndex(one => one.Wait is not null && string.Equals(one.Name, step, StringComparison.Ordinal));
            if (index < 0 || !IsFor(signal, record.Uuid))
            {
                return SignalOutcome.NotFound;
            }

            if (record.State != SagaState.Running || record.Position > index)
            {
                return Compare(record.Signals?.GetValueOrDefault(step), signal);
            }

            if (SagaJson.ParseSignal(pending, record) is { } first)
            {
                return Compare(first, signal);
            }

            signal = signal with { Uuid = record.Uuid };
            var transaction = new EtcdTransaction()
                .Put(key, JsonSerializer.Serialize(signal, SagaJson.Readable.SagaSignal), pending?.ModRevision ?? 0)
                .Require(open.Key, open.ModRevision);
            if ((await cluster.WriteAsync(transaction, stop).ConfigureAwait(false)).IsApplied)
            {
                return SignalOutcome.Accepted;
            }
        }

        throw new EtcdException($"The saga {id} keeps changing. Send the signal again.", StatusCode.Aborted);
    }

    private static bool IsFor(SagaSignal signal, string uuid) =>
        signal.Uuid.Length == 0 || string.Equals(signal.Uuid, uuid, StringComparison.Ordinal);

    private static SignalOutcome Compare(SagaSignal? first, SagaSignal signal) => first is null ? SignalOutcome.TooLate
        : (first.Refusal is null) == (signal.Refusal is null) ? SignalOutcome.Accepted
        : SignalOutcome.Conflict;

    private async Task<EtcdKeyValue?> ReadAsync(string key, CancellationToken stop) =>
        (await cluster.ReadAsync(EtcdRange.Key(key), stop).ConfigureAwait(false)).Find(key);
}
