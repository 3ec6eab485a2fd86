using Wolverine;

namespace Payments;

/// <summary>Wolverine's middleware runs this handler in a transaction at PostgreSQL's default level.</summary>
public static class WolverineHandler
{
    public static async Task HandleAsync(Payment payment, Bank bank, IMessageContext context, CancellationToken stop)
    {
        await bank.UpdateAsync(payment, stop);
        await context.PublishAsync(
            new Receipt(payment.Number), new DeliveryOptions { PartitionKey = $"{payment.Account}" });
    }
}
