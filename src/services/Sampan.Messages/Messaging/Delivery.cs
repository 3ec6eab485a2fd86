using Confluent.Kafka;
using Sampan.Inbox;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>One delivery of a message to its handlers in a consumer group. It is not thread-safe.</summary>
/// <param name="services">The services of the application.</param>
/// <param name="received">The message.</param>
/// <param name="receiver">The topic and the consumer group, under which the inbox records the message.</param>
/// <param name="attempt">The number of this delivery.</param>
internal sealed class Delivery(
    IServiceProvider services, ConsumeResult<byte[]?, byte[]?> received, string receiver, int attempt)
{
    // The inbox has one record for the message, so it would skip the work of a second handler.
    private IHandlerCall? _inboxUser;

    /// <summary>The message.</summary>
    public ConsumeResult<byte[]?, byte[]?> Received => received;

    /// <summary>The topic and the consumer group.</summary>
    public string Receiver => receiver;

    /// <summary>The number of this delivery.</summary>
    public int Attempt => attempt;

    /// <summary>The uses of the inbox by the handler that is running, unless it is transactional.</summary>
    public InboxUses? Uses { get; private set; }

    /// <summary>Calls the transactional handlers in one transaction, and then the others one after the other.</summary>
    public async Task CallAsync(IReadOnlyList<IHandlerCall> handlers, CancellationToken stop)
    {
        // A handler can block its thread. The caller must still be able to stop waiting for it.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var transactional = handlers.Where(one => one.Transaction is not null).ToList();
        if (HandlerChoice.TransactionOf(transactional) is { } transaction)
        {
            _inboxUser = transactional[0];
            await CallInTransactionAsync(transactional, transaction, stop).ConfigureAwait(false);
        }

        foreach (var handler in handlers.Where(one => one.Transaction is null))
        {
            await CallPlainAsync(handler, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Notes that a handler calls the inbox itself. Returns why it must not; null if it may.</summary>
    public string? ClaimInbox(IHandlerCall handler)
    {
        if (handler.Transaction is not null)
        {
            return SagaCall.AlreadyInInbox;
        }

        _inboxUser ??= handler;
        return _inboxUser == handler
            ? null
            : $"{_inboxUser.Handler.Name} has already recorded this message in the inbox, which would skip the work of "
                + $"{handler.Handler.Name}. Mark both with [Transactional], or add .Group(\"NAME\") to one of them.";
    }

    private async Task CallInTransactionAsync(
        List<IHandlerCall> handlers, HandlerTransaction transaction, CancellationToken stop)
    {
        var tenant = MessageHeaders.TenantOf(received.Message);
        var call = new SagaCall(MessageHeaders.IdOf(received), receiver, isFinal: true)
        {
            Tenant = tenant,
            IdOwner = tenant is { IsUser: false } ? tenant : null,
            IsMessage = true,
        };
        var work = new UnitOfWork(call, transaction.Isolation, CallAllAsync) { Name = handlers[0].Handler.Name };
        var answer = await transaction.Loop.RunAsync(work, stop).ConfigureAwait(false);
        if (!answer.IsDone)
        {
            throw new RejectedMessageException(answer.Reason);
        }

        async Task<SagaAnswer> CallAllAsync(AttemptScope scope, CancellationToken end)
        {
            foreach (var handler in handlers)
            {
                await handler.CallAsync(scope, this, end).ConfigureAwait(false);
            }

            return SagaAnswer.Done;
        }
    }

    private async Task CallPlainAsync(IHandlerCall handler, CancellationToken stop)
    {
        for (var count = 1; ; count++)
        {
            var uses = Uses = InboxUses.Repeatable(services);
            var call = CallInNewScopeAsync(handler, stop);
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (uses.Conflict is null)
            {
                await call.ConfigureAwait(false);
                return;
            }

            stop.ThrowIfCancellationRequested();
            if (count == AttemptPlan.AttemptsMax)
            {
                System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(uses.Conflict);
            }
        }
    }

    private async Task CallInNewScopeAsync(IHandlerCall handler, CancellationToken stop)
    {
        var scope = new AttemptScope(services);
        await using var ending = scope.ConfigureAwait(false);
        await handler.CallAsync(scope, this, stop).ConfigureAwait(false);
    }
}
