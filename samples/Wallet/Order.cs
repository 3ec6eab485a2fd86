// The steps of the saga, a message handler and two jobs. Each of them gets the database of the right tenant.
// Sampan calls a class with [Transactional] in a transaction, saves its changes, and skips duplicate calls.
using Microsoft.EntityFrameworkCore;
using Quartz;
using Sampan;

namespace Wallet;

internal sealed record Order(string Id, string From, string To, long Amount);

[Transactional<Books>]
internal sealed class Withdraw(Books books, Ledger ledger) : IUndoableStep<Order>
{
    public async Task<SagaAnswer> RunAsync(Order order, SagaCall call, CancellationToken stop)
    {
        // The payment exists if the cluster has forgotten an earlier saga for this order.
        if (await books.Payments.FindAsync([order.Id], stop) is { } payment)
        {
            var canContinue = payment.ToOrder() == order && payment.State == SagaState.Running;
            return canContinue ? SagaAnswer.Done : SagaAnswer.Refused($"the number {order.Id} is taken");
        }

        if (order.Amount <= 0)
        {
            return SagaAnswer.Refused("nothing to pay");
        }

        await ledger.BookAsync(order, order.From, -order.Amount, stop);
        books.Payments.Add(new Payment(order.Id, order.From, order.To, order.Amount));
        return SagaAnswer.Done;
    }

    public async Task<SagaAnswer> UndoAsync(Order order, SagaCall call, CancellationToken stop)
    {
        await ledger.EndAsync(order, order.From, SagaState.Undone, stop);
        return SagaAnswer.Done;
    }
}

[Transactional<Books>]
internal sealed class Deposit(Ledger ledger) : ISagaStep<Order>
{
    public async Task<SagaAnswer> RunAsync(Order order, SagaCall call, CancellationToken stop)
    {
        await ledger.EndAsync(order, order.To, SagaState.Succeeded, stop);
        return SagaAnswer.Done;
    }
}

[Transactional<Books>]
internal sealed class AddToStatement(Books books) : IMessageHandler<Line>
{
    public async Task HandleAsync(ReceivedMessage<Line> message, CancellationToken stop) =>
        await books.Lines.AddAsync(message.Value, stop);
}

internal sealed class PayLater(Saga<Order> saga) : IJob<Order>
{
    public async ValueTask Execute(IJobExecutionContext context, Order order, CancellationToken stop = default) =>
        await saga.StartAsync(order, order.Id, stop);
}

// A restore of the cluster loses the sagas that began after the backup, so this job starts them again. Starting a saga
// that is still open changes nothing.
internal sealed class CloseDay(ShardedDbContextFactory<Books> all, Saga<Order> saga) : IJob
{
    public async ValueTask Execute(IJobExecutionContext context, CancellationToken stop = default)
    {
        var outcomes = await all.ForEachAsync((_, books, end) => CloseAsync(books, end), stop);
        if (outcomes.FirstOrDefault(outcome => outcome.Error is not null) is { } failed)
        {
            throw new InvalidOperationException($"The day of {failed.Shard} is not closed.", failed.Error);
        }
    }

    private async Task CloseAsync(Books books, CancellationToken stop)
    {
        foreach (var payment in await books.Payments.Where(one => one.State == SagaState.Running).ToListAsync(stop))
        {
            await saga.StartAsync(payment.ToOrder(), payment.Id, stop);
        }
    }
}
