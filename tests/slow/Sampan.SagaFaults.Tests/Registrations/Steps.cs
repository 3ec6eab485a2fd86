using Microsoft.EntityFrameworkCore;

namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>The steps of the saga.</summary>
internal static class Steps
{
    /// <summary>A step in code, whose calls conflict with each other.</summary>
    [Transactional<EventContext>]
    public sealed class Ticket(EventContext events, IOutbox outbox) : IUndoableStep<Registration>
    {
        public Task<SagaAnswer> RunAsync(Registration input, SagaCall call, CancellationToken stop) =>
            ChangeAsync(input.Id, tickets: 1, "ticket", stop);

        public Task<SagaAnswer> UndoAsync(Registration input, SagaCall call, CancellationToken stop) =>
            ChangeAsync(input.Id, tickets: -1, "cancellation", stop);

        private async Task<SagaAnswer> ChangeAsync(string id, int tickets, string effect, CancellationToken stop)
        {
            await outbox.SendAsync("letters", new Handlers.Letter(id, effect), key: id);
            (await events.Halls.SingleAsync(stop)).Taken += tickets;
            events.Record(id, effect);
            return SagaAnswer.Done;
        }
    }

    /// <summary>A step behind HTTP, which saves and sends before it decides.</summary>
    [Transactional<EventContext>]
    public sealed class Charge(EventContext events, MessageSender sender) : ISagaStep<Registration>
    {
        public async Task<SagaAnswer> RunAsync(Registration input, SagaCall call, CancellationToken stop)
        {
            events.Record(input.Id, "receipt");
            await events.SaveChangesAsync(stop);
            await sender.SendAsync("letters", new Handlers.Letter(input.Id, "receipt"), key: input.Id, stop);
            return input.Trouble == Trouble.Declined ? SagaAnswer.Refused("The card is declined.") : SagaAnswer.Done;
        }
    }
}
