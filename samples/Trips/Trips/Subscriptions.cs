// Charges a member of the travel club every 30 days. Each period is one saga, which starts the next one.
using Sampan;

public static class Subscriptions
{
    public static IServiceCollection AddSubscriptions(this IServiceCollection services) =>
        services.AddSaga<Period>("subscription", saga => saga
            .Step<ChargePeriod>("charge")
            .WaitFor("cancel", TimeSpan.FromDays(30)).ContinueOnTimeout()
            .Step<Renew>("renew"));

    public static void MapSubscriptions(this WebApplication app)
    {
        app.MapPut("/subscriptions/{member}", (string member, Saga<Period> saga) =>
            saga.RunAsync(new Period(member, 1), $"{member}-1"));

        // TooLate means that the next period has been charged, or is about to be.
        app.MapPost("/subscriptions/{id}/cancel", async (string id, Saga<Period> saga) =>
            $"{await saga.SignalAsync(id, "cancel")}");
    }
}

sealed class ChargePeriod(Bookings bookings) : ISagaStep<Period>
{
    public Task<SagaAnswer> RunAsync(Period period, SagaCall call, CancellationToken stop)
    {
        bookings.Book(call, $"{period.Member}, period {period.Number}");
        return Task.FromResult(SagaAnswer.Done);
    }
}

sealed class Renew(Saga<Period> saga) : ISagaStep<Period>
{
    public async Task<SagaAnswer> RunAsync(Period period, SagaCall call, CancellationToken stop)
    {
        if (call.Results.HasTimedOut("cancel"))
        {
            // If this step is repeated, the ID prevents a second saga.
            var next = period with { Number = period.Number + 1 };
            await saga.StartAsync(next, $"{next.Member}-{next.Number}", stop);
        }

        return SagaAnswer.Done;
    }
}
