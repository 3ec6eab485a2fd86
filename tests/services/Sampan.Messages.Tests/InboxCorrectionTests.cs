using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Transactional;
using Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: code that calls <c>RunOnceAsync</c> itself stays right when its transactions overlap.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class InboxCorrectionTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private readonly Meeting _meeting = new();
    private readonly ConcurrentQueue<int> _credits = [];

    [Theory]
    [OnDatabases("http", Only = "PostgresContext")]
    [OnDatabases("code", Only = "PostgresContext")]
    [OnDatabases("handler", Only = "PostgresContext")]
    public async Task A_conflict_repeats_the_whole_call_even_if_the_code_catches_it(Access access, string caller)
    {
        var bank = await databases.CreateAsync(access);
        await bank.ExecuteAsync(SagaInbox.CreateTableSql);
        await using var service = await WebProgram.StartAsync(
            builder => AddPayments(builder.Services)
                .AddDbContext<BankContext>(options => bank.Configure(options, true)),
            web => web.MapPost("/", (SagaCall call, Payments payments) => payments.PayAsync(call)));
        await using var app = new ClusterBank(queue, bank);
        await app.StartAsync(services => AddPayments(services)
            .AddSaga<Order>("pay", saga => _ = caller is "http"
                ? saga.Post("pay", service.Address)
                : saga.Step<Payments>("pay"))
            .AddMessageHandler<Order, Payments>("orders").RetryAfter());

        await Task.WhenAll(Enumerable.Range(0, 2).Select(i => caller is "handler"
            ? app.Services.GetRequiredService<MessageSender>().SendAsync("orders", new Order("ann", i), $"{i}", default)
            : app.Services.GetRequiredService<Saga<Order>>().RunAsync(new Order("ann", i))));

        await Poll.UntilAsync(() => _credits.Count == 2);
        Assert.Equal([1, 1], _credits);
        Assert.Equal("40", await bank.ReadBalanceAsync());
    }

    [Theory]
    [OnDatabases(Only = "PostgresContext")]
    public async Task A_ledger_that_locks_its_account_is_not_overdrawn(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await bank.ExecuteAsync(
            $"{SagaInbox.CreateTableSql} create table entries (amount int); insert into entries values (100)");

        await Task.WhenAll(SpendAsync(), SpendAsync());

        Assert.Equal("20", await bank.ReadAsync("select sum(amount) from entries"));

        async Task SpendAsync()
        {
            await using var context = bank.CreateContext();
            await Bank.NewCall().RunOnceAsync(context, async () =>
            {
                await _meeting.JoinAsync();
                await context.Database.ExecuteSqlRawAsync("""select 1 from "Accounts" for update""");
                await context.Database.ExecuteSqlRawAsync(
                    "insert into entries select -80 where (select sum(amount) from entries) >= 80");
            });
        }
    }

    private IServiceCollection AddPayments(IServiceCollection services) =>
        services.AddSingleton(_meeting).AddSingleton(_credits).AddScoped<Payments>();

    private sealed class Payments(BankContext bank, Meeting meeting, ConcurrentQueue<int> credits)
        : ISagaStep<Order>, IMessageHandler<Order>
    {
        // Domain events that a scoped service collects.
        private int _events;

        public Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop) => PayAsync(call);

        public Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop) => PayAsync(message.Inbox);

        public async Task<SagaAnswer> PayAsync(SagaCall call)
        {
            var failure = await Record.ExceptionAsync(() => call.RunOnceAsync(bank, async () =>
            {
                (await bank.Accounts.SingleAsync()).Balance -= 30;
                _events++;
                await meeting.JoinAsync();
            }));
            if (failure is null)
            {
                credits.Enqueue(_events);
            }

            return SagaAnswer.Done;
        }
    }
}
