using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: a transaction neither loses nor disturbs the work that goes on beside it.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class NeighborTests(Databases databases)
{
    [Theory]
    [OnDatabases(Only = "SqliteContext")]
    public async Task The_loop_of_a_singleton_does_not_belong_to_the_transaction_that_first_needs_it(Access access)
    {
        await using var app = new TestedBank(
            await databases.CreateAsync(access), services => services.AddSingleton<Batcher>());
        var transactions = app.Tester.Services.GetRequiredService<Transactions<BankContext>>();
        await Assert.ThrowsAsync<TimeoutException>(
            () => transactions.RunAsync((Batcher _) => Task.FromException(new TimeoutException())));

        var batcher = app.Tester.Services.GetRequiredService<Batcher>();
        batcher.Due.SetResult();
        await batcher.Loop;

        await app.AssertAsync(100, "batch");
    }

    [Theory]
    [OnDatabases(Only = "SqliteContext")]
    public async Task Changes_of_another_context_that_nothing_would_save_are_an_error(Access access)
    {
        await using var app = new TestedBank(
            await databases.CreateAsync(access),
            services => services.AddTransactions<Audit>()
                .AddDbContext<Audit>(options => options.UseSqlite("Data Source=:memory:")));
        await app.RequestAsync(one => Task.FromResult(one.Services.GetRequiredService<Audit>()));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.RequestAsync(async one =>
        {
            one.Services.GetRequiredService<Audit>().Add(new Line());
            await one.SendAsync("audited");
        }));

        Assert.Contains("changes a Audit", failure.Message, StringComparison.Ordinal);
        await app.AssertAsync(100);
    }

    [Theory]
    [OnDatabases("reset all", Only = "Postgres")]
    [OnDatabases("commit; begin", Only = "Postgres")]
    public async Task A_statement_that_would_discard_the_messages_is_an_error(Access access, string statement)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        foreach (var sendsAgain in (bool[])[false, true])
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.RequestAsync(async one =>
            {
                await one.SendAsync("first");
                await one.ExecuteAsync(statement);
                await (sendsAgain ? one.SendAsync("second") : Task.CompletedTask);
            }));

            Assert.Matches("^(The code has reset|Transactional code must not commit)", failure.Message);
            await app.AssertAsync(100);
        }
    }

    [Theory]
    [OnDatabases(Only = "SqliteContext")]
    public async Task Two_different_messages_with_one_ID_are_an_error(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));

        await Assert.ThrowsAsync<InvalidOperationException>(() => SendAsync("paid", "packed"));
        await SendAsync("paid", "paid");

        await app.AssertAsync(100, "paid", "paid");

        Task SendAsync(string first, string second) => app.RequestAsync(async one =>
        {
            await one.Outbox.SendAsync("orders", first, key: null, new() { Id = "17" });
            await one.Outbox.SendAsync("orders", second, key: null, new() { Id = "17" });
        });
    }

    private sealed class Batcher
    {
        public Batcher(Transactions<BankContext> transactions) => Loop = RunAsync(transactions);

        public TaskCompletionSource Due { get; } = new();

        public Task Loop { get; }

        private async Task RunAsync(Transactions<BankContext> transactions)
        {
            await Due.Task;
            await transactions.RunAsync((IOutbox outbox) => outbox.SendAsync("orders", "batch", key: null));
        }
    }

    private sealed class Line
    {
        public int Id { get; set; }
    }

    private sealed class Audit(DbContextOptions<Audit> options) : DbContext(options)
    {
        public DbSet<Line> Lines => Set<Line>();
    }
}
