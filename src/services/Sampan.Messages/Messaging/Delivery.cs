using System.Security.Cryptography;
using System.Text;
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
    /// <summary>The message.</summary>
    public ConsumeResult<byte[]?, byte[]?> Received => received;

    /// <summary>The number of this delivery.</summary>
    public int Attempt => attempt;

    /// <summary>What the inbox records. All handlers share it, because the inbox has one record for them.</summary>
    public InboxCall Call => field ??= CreateCall();

    /// <summary>Calls the transactional handlers in one transaction, and then the others one after the other.</summary>
    public async Task CallAsync(IReadOnlyList<IHandlerCall> handlers, CancellationToken stop)
    {
        // A handler can block its thread. The caller must still be able to stop waiting for it.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        Call.Groups = [.. handlers.Select(one => one.Group).OfType<HandlerGroupName>()];
        var transactional = handlers.Where(one => one.Transaction is not null).ToList();
        if (HandlerTransaction.Of(transactional) is { } transaction)
        {
            // Only a further handler can use the inbox again, and claiming the inbox costs a statement.
            var calling = transactional.Count == handlers.Count
                ? CallInTransactionAsync(transactional, transaction, claim: null, stop)
                : Call.Uses.RunAsync(
                    new InboxPlace(receiver), claim => CallInTransactionAsync(transactional, transaction, claim, stop));
            if (await calling.ConfigureAwait(false) is { Refusal: { } refusal })
            {
                throw new RejectedMessageException(refusal);
            }
        }

        foreach (var handler in handlers.Where(one => one.Transaction is null))
        {
            await CallPlainAsync(handler, stop).ConfigureAwait(false);
        }
    }

    // The inbox stores the name, and other clients can send any header.
    private static string Shorten(string type) =>
        MessageHeaders.IsId(type) ? type : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(type)));

    private InboxCall CreateCall() => InboxCall.OfMessage(
        MessageHeaders.IdOf(received),
        receiver,
        MessageHeaders.TenantOf(received.Message),
        MessageTypes.Read(received.Message) is [var type, ..] ? Shorten(type) : null);

    private Task<WorkResult> CallInTransactionAsync(
        List<IHandlerCall> handlers, HandlerTransaction transaction, Action<InboxPlace>? claim, CancellationToken stop)
    {
        var work = new UnitOfWork(Call, transaction.Isolation, CallAllAsync)
        {
            Name = handlers[0].Handler.Name,
            Claim = claim,
        };
        return transaction.Loop.RunAsync(work, stop);

        async Task<WorkResult> CallAllAsync(AttemptScope scope, CancellationToken end)
        {
            foreach (var handler in handlers)
            {
                await handler.CallAsync(scope, this, end).ConfigureAwait(false);
            }

            return WorkResult.Done;
        }
    }

    private async Task CallPlainAsync(IHandlerCall handler, CancellationToken stop)
    {
        var calling = CallInNewScopeAsync(handler, stop);
        await calling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A handler that runs transactions itself can catch their exceptions.
        var summary = Call.Uses.Summary;
        if (summary.Refusal is { } reason)
        {
            throw new RejectedMessageException(reason);
        }

        await calling.ConfigureAwait(false);
        if (summary.HasDoubt)
        {
            throw new InvalidOperationException(
                $"{handler.Handler.Name} has returned, although a transaction for its message has failed or was not "
                + "awaited. Let the exception pass.");
        }
    }

    private async Task CallInNewScopeAsync(IHandlerCall handler, CancellationToken stop)
    {
        var scope = new AttemptScope(services);
        await using var ending = scope.ConfigureAwait(false);
        await handler.CallAsync(scope, this, stop).ConfigureAwait(false);
    }
}
