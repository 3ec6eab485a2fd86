using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan;

namespace Tests;

// These tests use real transactions in a database in memory, and need no cluster.
public sealed class OrderTests
{
    [Fact]
    public async Task OrderSendsItsMessage()
    {
        await using var database = new SqliteConnection("Data Source=:memory:");
        await using var tester = await CreateTesterAsync(database);

        var order = await tester.Services.GetRequiredService<Transactions<ShopContext>>()
            .RunAsync((Checkout checkout) => checkout.PlaceAsync("tea", CancellationToken.None));

        Assert.Equal(new OrderPlaced(order.Id, "tea"), Assert.Single(tester.Sent<OrderPlaced>("orders")).Value);
    }

    [Fact]
    public async Task DuplicateMessageAddsNoSecondParcel()
    {
        await using var database = new SqliteConnection("Data Source=:memory:");
        await using var tester = await CreateTesterAsync(database);
        var sameId = new MessageOptions { Id = "placed-1" };

        await tester.HandleAsync<OrderPlaced, Packing>(new OrderPlaced(1, "tea"), options: sameId);
        await tester.HandleAsync<OrderPlaced, Packing>(new OrderPlaced(1, "tea"), options: sameId);

        await using var scope = tester.Services.CreateAsyncScope();
        Assert.Equal(1, await scope.ServiceProvider.GetRequiredService<ShopContext>().Parcels.CountAsync());
    }

    // A database in memory exists for as long as its connection is open.
    private static async Task<TransactionTester> CreateTesterAsync(SqliteConnection database)
    {
        await database.OpenAsync();
        var tester = new TransactionTester(services => services
            .AddDbContext<ShopContext>(options => options.UseSqlite(database))
            .AddTransactions<ShopContext>());
        await using var scope = tester.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<ShopContext>().Database.EnsureCreatedAsync();
        return tester;
    }
}
