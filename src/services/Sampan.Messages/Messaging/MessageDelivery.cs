using System.Diagnostics;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Sampan.Tenants;

namespace Sampan.Messaging;

/// <summary>Passes messages to a handler, and turns those that fail into retries or dead letters. Any thread.</summary>
internal sealed class MessageDelivery(
    QueueClient client,
    HandlerSettings settings,
    SkippedMessages skipped,
    Func<ConsumeResult<byte[]?, byte[]?>, int, CancellationToken, Task> handle) : IDisposable
{
    private const int ErrorLengthMax = 1000;
    private static readonly TimeSpan _storeInterval = TimeSpan.FromSeconds(1);

    private readonly CallSlots _calls = new(settings.Concurrency);
    private readonly CancellationTokenSource _aborted = new();

    /// <summary>
    /// Returns when the message is done. After <paramref name="leaving"/> is canceled, a call that has begun can still
    /// complete the message. Otherwise, the task is canceled, and the next owner of the partition gets the message.
    /// </summary>
    public async Task DeliverAsync(ConsumeResult<byte[]?, byte[]?> received, CancellationToken leaving)
    {
        var attempt = string.Equals(received.Topic, settings.RetryTopic, StringComparison.Ordinal)
            ? MessageHeaders.AttemptOf(received.Message)
            : 1;
        if (await CallAsync(received, attempt, leaving).ConfigureAwait(false) is not { } failure)
        {
            return;
        }

        try
        {
            await RetryAsync(received, attempt, failure, leaving).ConfigureAwait(false);
        }
        finally
        {
            SetStall(received, text: null);
        }
    }

    /// <summary>Cancels the calls that are running, and stops waiting for them. Their messages are not done.</summary>
    public void Abort() => _ = _aborted.CancelAsync();

    /// <inheritdoc/>
    public void Dispose() => _aborted.Dispose();

    private async Task RetryAsync(
        ConsumeResult<byte[]?, byte[]?> received, int attempt, Exception? failure, CancellationToken leaving)
    {
        var (id, tenant) = (MessageHeaders.IdOf(received), MessageHeaders.TenantOf(received.Message));
        for (; failure is not null; failure = await CallAsync(received, attempt, leaving).ConfigureAwait(false))
        {
            // A suspension can outlast all retries, so the failures during it do not count.
            var isHeld = tenant is not null && client.Tenants.IsSuspended(tenant);
            if (failure is RejectedMessageException
                || (isHeld ? settings.HoldDelay : settings.DelayAfter(attempt)) is not { } delay)
            {
                Log.Dead(client.Logger, attempt, id, settings.Topic, settings.DeadTopic, failure);
                await StoreAsync(received, failure, retry: null, leaving).ConfigureAwait(false);
                await skipped.ConfirmAsync(received, _aborted.Token).ConfigureAwait(false);
                return;
            }

            if (isHeld)
            {
                Log.Held(client.Logger, id, settings.Topic);
            }
            else
            {
                Log.Retrying(client.Logger, attempt++, id, settings.Topic, delay, failure);
            }

            if (!settings.IsInOrder && MessageHeaders.CanCopy(received.Message))
            {
                await StoreAsync(received, failure, (attempt, delay), leaving).ConfigureAwait(false);
                return;
            }

            SetStall(received, isHeld ? null : "holds back its key (see `sampan consumers skip`), because it keeps "
                + $"failing: {failure.Message}");
            await skipped.WaitAsync(received, delay, leaving).ConfigureAwait(false);
        }
    }

    private void SetStall(ConsumeResult<byte[]?, byte[]?> received, string? text) => client.Stalls.Set(
        settings.Alarm,
        received.TopicPartitionOffset.ToString(),
        text is null ? null : $"The message {MessageHeaders.IdOf(received)} of {settings.Topic} {text}");

    private async Task<Exception?> CallAsync(
        ConsumeResult<byte[]?, byte[]?> received, int attempt, CancellationToken leaving)
    {
        var tenant = MessageHeaders.TenantOf(received.Message);
        var caller = tenant is null ? (received.TopicPartition.ToString(), false) : (tenant.Name, !tenant.IsUser);
        await _calls.EnterAsync(caller, leaving).ConfigureAwait(false);
        try
        {
            var isSkipped = await skipped.ContainsAsync(received).ConfigureAwait(false);
            leaving.ThrowIfCancellationRequested();
            if (isSkipped)
            {
                return new RejectedMessageException("An administrator has skipped the message.");
            }

            if (client.Logger.IsEnabled(LogLevel.Debug))
            {
                var id = MessageHeaders.IdOf(received);
                Log.Calling(client.Logger, attempt, id, settings.Topic);
            }

            using var entered = client.Tenants.Restore(tenant);
            using var activity = Baggage.StartSpan(
                client.Activities,
                $"process {settings.Topic}",
                ActivityKind.Consumer,
                MessageHeaders.Find(received.Message, MessageHeaders.TraceParent),
                MessageHeaders.Find(received.Message, MessageHeaders.Baggage));
            activity?.SetTag("messaging.system", "kafka").SetTag("messaging.destination.name", settings.Topic);
            var begun = client.Time.GetTimestamp();
            var failure = await CallWithinLimitAsync(received, attempt).ConfigureAwait(false);
            activity?.SetStatus(failure is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error);
            client.Durations.Record(
                client.Time.GetElapsedTime(begun).TotalSeconds,
                new KeyValuePair<string, object?>("messaging.destination.name", settings.Topic),
                new KeyValuePair<string, object?>("sampan.message.result", failure is null ? "done" : "failed"));
            return failure;
        }
        finally
        {
            _calls.Leave(caller);
        }
    }

    private async Task<Exception?> CallWithinLimitAsync(ConsumeResult<byte[]?, byte[]?> received, int attempt)
    {
        var stop = new CancellationTokenSource();
        var call = Failures.OfAsync(handle(received, attempt, stop.Token));
        var limited = call.WaitAsync(settings.TimeLimit, client.Time, _aborted.Token);
        await Failures.OfAsync(limited).ConfigureAwait(false);
        if (call.IsCompleted)
        {
            stop.Dispose();
            return await call.ConfigureAwait(false);
        }

        // The handler still uses the token, and its callbacks can block.
        _ = stop.CancelAsync();
        _aborted.Token.ThrowIfCancellationRequested();
        return new TimeoutException($"The handler did not return within {settings.TimeLimit}.");
    }

    // The message is done only when its copy is stored, so this never gives up while the instance has the partition.
    private async Task StoreAsync(
        ConsumeResult<byte[]?, byte[]?> received,
        Exception failure,
        (int Attempt, TimeSpan Delay)? retry,
        CancellationToken leaving)
    {
        var topic = retry is null ? settings.DeadTopic : settings.RetryTopic;
        var error = PlainText.Line($"{failure.GetType().Name}: {failure.Message}", ErrorLengthMax);
        while (true)
        {
            try
            {
                var copy = MessageHeaders.Copy(received, error, retry?.Attempt);
                if (!MessageHeaders.CanCopy(received.Message))
                {
                    if (await client.TrySendLargeAsync(topic, copy, _aborted.Token).ConfigureAwait(false))
                    {
                        return;
                    }

                    throw new KafkaException(
                        new Error(ErrorCode.MsgSizeTooLarge, "raise its max.message.bytes with `sampan topics set`"));
                }

                await client.SendAsync(topic, copy, retry?.Delay, _aborted.Token).ConfigureAwait(false);
                return;
            }
            catch (KafkaException refusal)
            {
                Log.NotStored(client.Logger, topic, refusal.Message);
                SetStall(received, $"has failed, and cannot be stored in {topic}: {refusal.Message}");
            }

            await Task.Delay(_storeInterval, client.Time, leaving).ConfigureAwait(false);
        }
    }
}
