using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Outbox;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: the database decides between the signal of a transaction and the timeout of its saga.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class SagaWaitTests(Databases databases)
{
    private static readonly TimeSpan _day = TimeSpan.FromDays(1);

    [Theory]
    [OnDatabases(Only = "Context")]
    public async Task A_signal_that_has_committed_in_time_wins_although_its_delivery_is_late(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var test = Create(bank, _day);
        await test.Saga<Order>().RunAsync(new Order("ann", 30), "17");

        Assert.Equal(SignalOutcome.Accepted, await TrySignalAsync(test, bank));
        Assert.Single(test.Services.GetRequiredService<RecordedEntries>().TakeOrders());
        await test.AdvanceAsync(2 * _day);

        Assert.Equal(SagaState.Succeeded, (await test.Saga<Order>().FindAsync("17"))?.State);
        Assert.StartsWith("70", await bank.ReadBalanceAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [OnDatabases(Only = "Context")]
    public async Task A_late_signal_is_refused_in_its_transaction_and_a_second_attempt_can_succeed(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var test = Create(bank, _day);
        await StartAsync(test, bank);
        await test.AdvanceAsync(_day);

        Assert.Equal(SignalOutcome.TooLate, await TrySignalAsync(test, bank));
        Assert.Equal(SagaState.Undone, (await test.Saga<Order>().FindAsync("17"))?.State);

        await StartAsync(test, bank);
        Assert.Equal(SignalOutcome.Accepted, await TrySignalAsync(test, bank));
        await test.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal(SagaState.Succeeded, (await test.Saga<Order>().FindAsync("17"))?.State);
        Assert.StartsWith("70", await bank.ReadBalanceAsync(), StringComparison.Ordinal);
        Assert.Empty(await test.ReadAlarmsAsync());
    }

    [Fact]
    public async Task A_signal_that_rolls_back_decides_nothing_and_one_after_a_cancellation_is_too_late()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var test = Create(bank, _day);
        await test.Saga<Order>().RunAsync(new Order("ann", 30), "17");
        await Assert.ThrowsAsync<TimeoutException>(() => TestedBank.RequestAsync(test.Services, bank, async one =>
        {
            await one.Outbox.SignalSagaAsync<Order>("17", "paid");
            throw new TimeoutException();
        }));

        Assert.True(await test.Saga<Order>().CancelAsync("17", "asked"));
        await test.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal(SignalOutcome.TooLate, await TrySignalAsync(test, bank));
        Assert.Equal("100", await bank.ReadBalanceAsync());
    }

    [Fact]
    public async Task A_signal_is_too_late_after_a_refusal_that_has_passed_the_database_by()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var test = Create(bank, _day);
        await test.Saga<Order>().RunAsync(new Order("ann", 30), "17");

        await test.Saga<Order>().RefuseAsync("17", "paid", "fraud");
        await test.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal(SignalOutcome.TooLate, await TrySignalAsync(test, bank));
    }

    [Fact]
    public async Task A_duplicate_start_does_not_reopen_a_wait_after_which_the_saga_has_continued()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var test = new SagaTester(services => TestedBank.AddDatabase(services, bank)
            .AddSingleton(new Scripted.Script())
            .AddSaga<Order>("pay", saga => saga.WaitFor("paid", _day).ContinueOnTimeout()));

        await StartAsync(test, bank);
        await test.AdvanceAsync(_day);
        await StartAsync(test, bank);

        Assert.Equal(SignalOutcome.TooLate, await TrySignalAsync(test, bank));
    }

    [Theory]
    [InlineData(null, "acme")]
    [InlineData("acme", null)]
    [InlineData("acme", "acme")]
    public async Task The_row_decides_also_if_only_the_saga_or_only_the_signal_has_a_tenant(string? own, string? sender)
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var test = Create(bank, _day);
        var tenants = test.Services.GetRequiredService<CurrentTenant>();
        using (tenants.Enter(own))
        {
            await StartAsync(test, bank);
        }

        await test.AdvanceAsync(TimeSpan.Zero);
        using (tenants.Enter(sender))
        {
            Assert.Equal(SignalOutcome.Accepted, await TrySignalAsync(test, bank));
        }

        Assert.Single(test.Services.GetRequiredService<RecordedEntries>().TakeOrders());
        await test.AdvanceAsync(_day);

        Assert.Equal(SagaState.Succeeded, (await test.Saga<Order>().FindAsync("17"))?.State);
    }

    [Theory]
    [OnDatabases(Only = "Context")]
    public async Task The_inbox_keeps_a_step_as_long_as_its_saga_can_undo_it(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var test = Create(bank, 400 * _day);
        await test.Saga<Order>().RunAsync(new Order("ann", 30), "17");

        var kept = await bank.ReadAsync("select max(time) from sampan_inbox where step like 'debit%'");
        await test.AdvanceAsync(400 * _day);

        var until = DateTimeOffset.Parse(kept!, System.Globalization.CultureInfo.InvariantCulture);
        Assert.True(until > test.Time.GetUtcNow() - (2 * _day), kept);
        Assert.StartsWith("100", await bank.ReadBalanceAsync(), StringComparison.Ordinal);
    }

    private static SagaTester Create(Bank bank, TimeSpan timeout) => new(services => TestedBank
        .AddDatabase(services, bank).AddSingleton(new Scripted.Script()).AddTenants(_ => null)
        .AddSaga<Order>("pay", saga => saga.Step<Scripted.InContext>("debit").WaitFor("paid", timeout)));

    private static Task StartAsync(SagaTester test, Bank bank) =>
        TestedBank.RequestAsync(test.Services, bank, one => one.Outbox.StartSagaAsync(new Order("ann", 30), "17"));

    private static async Task<SignalOutcome?> TrySignalAsync(SagaTester test, Bank bank)
    {
        SignalOutcome? outcome = null;
        await TestedBank.RequestAsync(
            test.Services, bank, async one => outcome = await one.Outbox.TrySignalSagaAsync<Order>("17", "paid"));
        return outcome;
    }
}
