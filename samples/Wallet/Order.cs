// The steps of the saga, a message handler and two jobs. Each of them gets the database of the right tenant.
using Microsoft.EntityFrameworkCore;
using Quartz;
using Sampan;

namespace Wallet;

internal sealed record Order(string Id, string From, string To, long Amount);

internal sealed class Withdraw(Books books) : IUndoableStep<Order>
{
    public Task<SagaAnswer> RunAsync(Order order, SagaCall call, CancellationToken stop) =>
        call.RunOnceAsync(books, async () =>
        {
            // The payment exists if the cluster has forgotten an earlier saga for this order.
            var payment = await books.Payments.FindAsync([order.Id], stop);
            if (payment is null)
            {
                var amount = order.Amount > 0 ? order.Amount : throw new SagaRefusedException("nothing to pay");
                await books.BookAsync(order, order.From, -amount, stop);
                books.Payments.Add(new Payment(order.Id, order.From, order.To, amount));
            }
            else if (payment.ToOrder() != order || payment.State != SagaState.Running)
            {
                throw new SagaRefusedException($"the number {order.Id} is taken");
            }
        });

    public Task<SagaAnswer> UndoAsync(Order order, SagaCall call, CancellationToken stop) =>
        call.UndoOnceAsync(books, () => books.EndAsync(order, order.From, SagaState.Undone, stop));
}

internal sealed class Deposit(Books books) : ISagaStep<Order>
{
    public Task<SagaAnswer> RunAsync(Order order, SagaCall call, CancellationToken stop) =>
        call.RunOnceAsync(books, () => books.EndAsync(order, order.To, SagaState.Succeeded, stop));
}

internal sealed class AddToStatement(Books books) : IMessageHandler<Line>
{
    public Task HandleAsync(ReceivedMessage<Line> message, CancellationToken stop) =>
        message.Inbox.RunOnceAsync(books, async () => await books.Lines.AddAsync(message.Value, stop));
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

        await books.Database.OpenConnectionAsync(stop);
        await SagaInbox.DeleteOldAsync(books.Database.GetDbConnection(), stop);
    }
}
