// Pays a hotel. The bank reports the settlement days later, when the payout can no longer be undone.
using Sampan;

public static class Payouts
{
    public static IServiceCollection AddPayouts(this IServiceCollection services) =>
        services.AddSaga<Payout>("payout", saga => saga
            .Step<SendPayout>("send")
            .WaitFor<Settlement>("settled", TimeSpan.FromDays(3))
            .Step<BookPayout>("book"));

    public static void MapPayouts(this WebApplication app)
    {
        app.MapPut("/payouts/{id}", (string id, Payout payout, Saga<Payout> saga) => saga.RunAsync(payout, id));
        app.MapPost("/payouts/{id}/settled", async (string id, Settlement settlement, Saga<Payout> saga) =>
            await saga.SignalAsync(id, "settled", settlement) is var outcome and not SignalOutcome.Accepted
                ? Results.Conflict($"{outcome}")
                : Results.Ok(await saga.WaitAsync(id)));
    }
}

sealed class SendPayout(Bookings bookings) : ISagaStep<Payout>
{
    public Task<SagaAnswer> RunAsync(Payout payout, SagaCall call, CancellationToken stop)
    {
        bookings.Book(call, $"{payout.Amount} to {payout.Hotel}");
        return Task.FromResult(SagaAnswer.Done);
    }
}

sealed class BookPayout(Bookings bookings) : ISagaStep<Payout>
{
    public Task<SagaAnswer> RunAsync(Payout payout, SagaCall call, CancellationToken stop)
    {
        bookings.Book(call, $"settled as {call.Results.Get<Settlement>("settled").Reference}");
        return Task.FromResult(SagaAnswer.Done);
    }
}
