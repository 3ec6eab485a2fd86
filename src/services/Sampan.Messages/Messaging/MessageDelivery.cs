using System.Diagnostics;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Sampan.Tenants;
using Sampan.Transactional;
using static Sampan.Messaging.FailureRules;

namespace Sampan.Messaging;

/// <summary>Passes messages to a handler, and follows <see cref="FailureRules"/> if they fail. Any thread.</summary>
internal sealed class MessageDelivery(
    HandlerContext context,
    ISkippedMessages skipped,
    Func<ConsumeResult<byte[]?, byte[]?>, int, CancellationToken, Task> handle) : IDisposable
{
    private const int ErrorLengthMax = 1000;
    private static readonly TimeSpan _storeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _skipInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _restartDelay = TimeSpan.FromSeconds(10);

    private readonly HandlerSettings _settings = context.Settings;
    private readonly CallSlots _calls = new(context.Settings.Concurrency);
    private readonly CancellationTokenSource _aborted = new();

    /// <summary>
    /// Returns when the message is done. After <paramref name="leaving"/> is canceled, a call that has begun can still
    /// complete the message. Otherwise, the task is canceled, and the next owner of the partition gets the message.
    /// </summary>
    /// <param name="received">The message.</param>
    /// <param name="hold">Is called when the message has failed, and keeps its key waiting.</param>
    /// <param name="leaving">Is canceled when this instance gives up the partition.</param>
    public async Task DeliverAsync(ConsumeResult<byte[]?, byte[]?> received, Action hold, CancellationToken leaving)
    {
        var message = new OpenMessage(context, received, hold);
        try
        {
            while (await Failures.OfAsync(RetryUntilDoneAsync(message, leaving)).ConfigureAwait(false) is { } failure)
            {
                if (failure is OperationCanceledException)
                {
                    leaving.ThrowIfCancellationRequested();
                    _aborted.Token.ThrowIfCancellationRequested();
                }

                // This is no exception of the handler. Stopping the application would let one message stop all keys.
                Log.NotDelivered(context.Logger, message.Id, _settings.Topic, _restartDelay, failure);
                message.Hold($"cannot be delivered: {failure.Message}");
                await Task.Delay(_restartDelay, context.Time, leaving).ConfigureAwait(false);
            }
        }
        finally
        {
            message.EndStall();
        }
    }

    /// <summary>Cancels the calls that are running, and stops waiting for them. Their messages are not done.</summary>
    public void Abort() => _ = _aborted.CancelAsync();

    /// <inheritdoc/>
    public void Dispose() => _aborted.Dispose();

    private async Task RetryUntilDoneAsync(OpenMessage message, CancellationToken leaving)
    {
        while (await CallAsync(message, leaving).ConfigureAwait(false) is { } failure)
        {
            var stored = message.Received.Message;
            var cause = CauseOf(failure, MessageHeaders.TenantOf(stored));
            var isOrdered = stored.Key is not null && !_settings.IsUnordered;
            var retries = _settings.RetriesAfter(message.Attempt);
            var step = Decide(cause, retries, isOrdered, MessageHeaders.CanCopy(stored));
            if (step is Step.DeadLetter)
            {
                Log.Dead(context.Logger, message.Attempt, message.Id, _settings.Topic, _settings.DeadTopic, failure);
                await StoreAsync(message, failure, delay: null, leaving).ConfigureAwait(false);
                await ConfirmSkipAsync(message).ConfigureAwait(false);
                return;
            }

            var delay = _settings.HoldDelay;
            if (cause is Cause.Suspended)
            {
                Log.Held(context.Logger, message.Id, _settings.Topic, failure);
            }
            else
            {
                delay = _settings.DelayAfter(message.Attempt, isOrdered);
                Log.Retrying(context.Logger, message.Attempt, message.Id, _settings.Topic, delay, failure);
                message.Attempt++;
            }

            if (step is Step.RetryTopic)
            {
                await StoreAsync(message, failure, delay, leaving).ConfigureAwait(false);
                return;
            }

            var skip = $"sampan consumers skip {_settings.Group} {_settings.Topic} {message.Id}";
            var reason = $"holds back its key (to give it up: `{skip}`), because it keeps failing: {failure.Message}";
            message.Hold(cause is Cause.Suspended ? null : reason);
            await WaitUnlessSkippedAsync(message, delay, leaving).ConfigureAwait(false);
        }
    }

    private Cause CauseOf(Exception failure, Tenant? tenant) => failure switch
    {
        RejectedMessageException => Cause.Rejected,
        UnreadableMessageException => Cause.Unreadable,
        _ when tenant is not null && context.Tenants.IsSuspended(tenant) => Cause.Suspended,
        _ => Cause.Thrown,
    };

    private async Task WaitUnlessSkippedAsync(OpenMessage message, TimeSpan delay, CancellationToken leaving)
    {
        for (; delay > _skipInterval; delay -= _skipInterval)
        {
            await Task.Delay(_skipInterval, context.Time, leaving).ConfigureAwait(false);
            if (await skipped.ContainsAsync(message.Received).ConfigureAwait(false))
            {
                return;
            }
        }

        await Task.Delay(delay, context.Time, leaving).ConfigureAwait(false);
    }

    // The dead letter is stored, so the message is done even if the administrator does not learn that.
    private async Task ConfirmSkipAsync(OpenMessage message)
    {
        var confirming = skipped.ConfirmAsync(message.Received, _aborted.Token);
        if (await Failures.OfAsync(confirming).ConfigureAwait(false) is { } failure)
        {
            Log.SkipNotConfirmed(context.Logger, message.Id, _settings.Topic, failure);
        }
    }

    private static (string Name, bool IsTenant) CallerOf(OpenMessage message, Tenant? tenant)
    {
        if (tenant is { IsUser: false })
        {
            return (tenant.Name, true);
        }

        // Held keys count as one tenant, so that they leave slots for the other keys even if all their calls hang.
        if (message.IsHeld)
        {
            return (string.Empty, true);
        }

        return (tenant?.Name ?? message.Received.TopicPartition.ToString(), false);
    }

    private async Task<Exception?> CallAsync(OpenMessage message, CancellationToken leaving)
    {
        var received = message.Received;
        var tenant = MessageHeaders.TenantOf(received.Message);
        var caller = CallerOf(message, tenant);
        await _calls.EnterAsync(caller, leaving).ConfigureAwait(false);
        try
        {
            var isSkipped = await skipped.ContainsAsync(received).ConfigureAwait(false);
            leaving.ThrowIfCancellationRequested();
            if (isSkipped)
            {
                return new RejectedMessageException("An administrator has skipped the message.");
            }

            if (context.Logger.IsEnabled(LogLevel.Debug))
            {
                Log.Calling(context.Logger, message.Attempt, message.Id, _settings.Topic);
            }

            using var entered = context.Tenants.Restore(tenant);
            using var activity = Baggage.StartSpan(
                context.Activities,
                $"process {_settings.Topic}",
                ActivityKind.Consumer,
                MessageHeaders.Find(received.Message, MessageHeaders.TraceParent),
                MessageHeaders.Find(received.Message, MessageHeaders.Baggage));
            activity?.SetTag("messaging.system", "kafka").SetTag("messaging.destination.name", _settings.Topic);
            var begun = context.Time.GetTimestamp();
            var failure = await CallWithinLimitAsync(message).ConfigureAwait(false);
            activity?.SetStatus(failure is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error);
            context.Durations.Record(
                context.Time.GetElapsedTime(begun).TotalSeconds,
                new KeyValuePair<string, object?>("messaging.destination.name", _settings.Topic),
                new KeyValuePair<string, object?>("sampan.message.result", failure is null ? "done" : "failed"));
            return failure;
        }
        finally
        {
            _calls.Leave(caller);
        }
    }

    private async Task<Exception?> CallWithinLimitAsync(OpenMessage message)
    {
        var stop = new CancellationTokenSource();
        var call = Failures.OfAsync(handle(message.Received, message.Attempt, stop.Token));
        Task limited = call.WaitAsync(_settings.TimeLimit, context.Time, _aborted.Token);
        await limited.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (call.IsCompleted)
        {
            stop.Dispose();
            return await call.ConfigureAwait(false);
        }

        // The handler still uses the token, and its callbacks can block.
        _ = ReportLateFailureAsync(Failures.OfAsync(stop.CancelAsync()), message.Id);
        _ = ReportLateFailureAsync(call, message.Id);
        _aborted.Token.ThrowIfCancellationRequested();
        return new TimeoutException($"The handler did not return within {_settings.TimeLimit}.");
    }

    private async Task ReportLateFailureAsync(Task<Exception?> ending, string id)
    {
        if (await ending.ConfigureAwait(false) is { } failure and not OperationCanceledException)
        {
            Log.FailedLate(context.Logger, id, _settings.Topic, failure);
        }
    }

    // The message is done only when its copy is stored, so this never gives up while the instance has the partition.
    // Without a delay, the copy is a dead letter.
    private async Task StoreAsync(OpenMessage message, Exception failure, TimeSpan? delay, CancellationToken leaving)
    {
        var topic = delay is null ? _settings.DeadTopic : _settings.RetryTopic;
        var error = PlainText.Line($"{failure.GetType().Name}: {failure.Message}", ErrorLengthMax);
        while (true)
        {
            try
            {
                var copy = MessageHeaders.Copy(message.Received, error, delay is null ? null : message.Attempt);
                await context.SendCopy(topic, copy, delay, _aborted.Token).ConfigureAwait(false);
                return;
            }
            catch (KafkaException refusal)
            {
                Log.NotStored(context.Logger, topic, refusal.Message);
                message.Hold($"has failed, and cannot be stored in {topic}: {refusal.Message}");
            }

            await Task.Delay(_storeInterval, context.Time, leaving).ConfigureAwait(false);
        }
    }

    // The state of one delivery.
    private sealed class OpenMessage(HandlerContext context, ConsumeResult<byte[]?, byte[]?> received, Action hold)
    {
        public ConsumeResult<byte[]?, byte[]?> Received => received;

        public string Id => field ??= MessageHeaders.IdOf(received);

        public int Attempt { get; set; } =
            string.Equals(received.Topic, context.Settings.Topic, StringComparison.Ordinal)
                ? 1
                : MessageHeaders.AttemptOf(received.Message);

        public bool IsHeld { get; private set; }

        // Without a reason, the wait raises no alarm.
        public void Hold(string? reason)
        {
            if (!IsHeld)
            {
                CountHeld(1);
            }

            IsHeld = true;
            hold();
            SetStall(reason is null ? null : $"The message {Id} of {context.Settings.Topic} {reason}");
        }

        public void EndStall()
        {
            if (IsHeld)
            {
                CountHeld(-1);
                SetStall(text: null);
            }
        }

        private void CountHeld(int change) => context.HeldKeys.Add(
            change,
            new("messaging.destination.name", context.Settings.Topic),
            new("messaging.consumer.group.name", context.Settings.Group));

        private void SetStall(string? text) => context.SetStall(received.TopicPartitionOffset.ToString(), text);
    }
}
