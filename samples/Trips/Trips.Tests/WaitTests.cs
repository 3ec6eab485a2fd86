using Microsoft.Extensions.DependencyInjection;
using Sampan;
using Xunit;

public sealed class WaitTests
{
    private readonly Bookings _bookings = new();

    [Fact]
    public async Task ALatePayoutRaisesAnAlarmAndStillSettles()
    {
        await using var test = new SagaTester(services => services.AddSingleton(_bookings).AddPayouts());
        var saga = test.Saga<Payout>();
        await saga.RunAsync(new Payout("Ritz", 700), "17");

        await test.AdvanceAsync(TimeSpan.FromDays(3));
        Assert.Equal("sagas.payout.settled", Assert.Single(await test.ReadAlarmsAsync()).Name);

        await saga.SignalAsync("17", "settled", new Settlement("A7"));
        Assert.Equal(SagaState.Succeeded, (await saga.WaitAsync("17"))?.State);
        Assert.Equal(["book: settled as A7", "send: 700 to Ritz"], _bookings.All);
    }

    [Fact]
    public async Task ASubscriptionIsChargedUntilItIsCanceled()
    {
        await using var test = new SagaTester(services => services.AddSingleton(_bookings).AddSubscriptions());
        var saga = test.Saga<Period>();
        await saga.RunAsync(new Period("ann", 1), "ann-1");

        await test.AdvanceAsync(TimeSpan.FromDays(70));
        Assert.Equal(SignalOutcome.Accepted, await saga.SignalAsync("ann-3", "cancel"));
        await test.AdvanceAsync(TimeSpan.FromDays(365));

        Assert.Equal(["charge: ann, period 1", "charge: ann, period 2", "charge: ann, period 3"], _bookings.All);
    }
}
