using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: the inbox records no call whose code has changed the context of its caller by mistake.</summary>
public sealed class CallerContextTests
{
    [Theory]
    [InlineData("add")]
    [InlineData("remove")]
    [InlineData("value")]
    [InlineData("value again")]
    [InlineData("list")]
    [InlineData("navigation")]
    [InlineData("before a conflict")]
    public async Task A_change_in_the_context_of_the_caller_fails_the_call_and_rolls_it_back(string change)
    {
        await using var request = await Request.BeginAsync();
        var wallet = await request.Outer.Wallets.SingleAsync();
        wallet.Balance -= change == "value again" ? 1 : 0;
        var attempts = 0;

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => request.CallAsync(async own =>
        {
            own.Add(new Wallet { Id = 2 });
            await own.SaveChangesAsync();
            Change(change, request.Outer, wallet);
            if (change == "before a conflict" && attempts++ == 0)
            {
                throw new DbUpdateConcurrencyException();
            }
        }));

        Assert.Matches("Purse .*of its caller", failure.Message);
        Assert.Equal([100], await request.ReadBalancesAsync());
        await request.CallAsync(async own => (await own.Wallets.SingleAsync()).Balance -= 30);
        Assert.Equal([70], await request.ReadBalancesAsync());
    }

    [Fact]
    public async Task The_caller_can_change_its_context_before_a_call_and_save_it_afterward()
    {
        await using var request = await Request.BeginAsync();
        var wallet = await request.Outer.Wallets.SingleAsync();
        wallet.Balance = 90;
        wallet.Tags.Add("seen");
        wallet.Cards.Add(new Card());
        request.Outer.Add(new Wallet { Id = 2, Balance = 2 });

        await request.CallAsync(async own => await own.AddAsync(new Wallet { Id = 3, Balance = wallet.Balance }));
        await request.Outer.SaveChangesAsync();

        Assert.Equal([90, 2, 90], await request.ReadBalancesAsync());
    }

    [Fact]
    public async Task The_code_can_attach_an_entity_of_the_caller_to_its_own_context()
    {
        await using var request = await Request.BeginAsync();
        var wallet = await request.Outer.Wallets.SingleAsync();

        await request.CallAsync(own =>
        {
            own.Attach(wallet).Entity.Balance = 70;
            return Task.CompletedTask;
        });

        Assert.Equal([70], await request.ReadBalancesAsync());
    }

    private static void Change(string change, Purse outer, Wallet wallet)
    {
        switch (change)
        {
            case "add":
                outer.Add(new Wallet { Id = 3 });
                break;
            case "remove":
                outer.Remove(wallet);
                break;
            case "list":
                wallet.Tags.Add("paid");
                break;
            case "navigation":
                wallet.Cards.Add(new Card());
                break;
            default:
                wallet.Balance = 70;
                break;
        }
    }

    internal sealed class Purse(DbContextOptions<Purse> options) : DbContext(options)
    {
        public DbSet<Wallet> Wallets => Set<Wallet>();
    }

    internal sealed class Wallet
    {
        public int Id { get; set; }

        public int Balance { get; set; }

        public List<string> Tags { get; set; } = [];

        public List<Card> Cards { get; } = [];
    }

    internal sealed class Card
    {
        public int Id { get; set; }
    }

    private sealed class Request : IAsyncDisposable
    {
        // The database exists while this connection is open.
        private readonly SqliteConnection _keeper = new($"Data Source={Guid.NewGuid():N};Mode=Memory;Cache=Shared");
        private readonly TransactionTester _tester;
        private readonly AsyncServiceScope _scope;

        private Request()
        {
            _tester = new TransactionTester(services => services.AddTransactions<Purse>()
                .AddDbContext<Purse>(options => options.UseSqlite(_keeper.ConnectionString)));
            _scope = _tester.Services.CreateAsyncScope();
        }

        public Purse Outer => _scope.ServiceProvider.GetRequiredService<Purse>();

        public static async Task<Request> BeginAsync()
        {
            var request = new Request();
            await request._keeper.OpenAsync();
            await request.Outer.Database.EnsureCreatedAsync();
            request.Outer.Add(new Wallet { Id = 1, Balance = 100 });
            await request.Outer.SaveChangesAsync();
            return request;
        }

        public Task<SagaAnswer> CallAsync(Func<Purse, Task> code) =>
            _scope.ServiceProvider.GetRequiredService<Transactions<Purse>>().RunAsync(
                new SagaCall("17", "pay"),
                async (Purse own) =>
                {
                    await code(own);
                    return SagaAnswer.Done;
                });

        public Task<List<int>> ReadBalancesAsync() =>
            Outer.Wallets.OrderBy(wallet => wallet.Id).Select(wallet => wallet.Balance).ToListAsync();

        public async ValueTask DisposeAsync()
        {
            await _scope.DisposeAsync();
            await _tester.DisposeAsync();
            await _keeper.DisposeAsync();
        }
    }
}
