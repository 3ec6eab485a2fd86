extern alias store;

using System.Data.Common;
using System.Net;
using System.Net.Http.Json;
using System.Security.Claims;
using System.Transactions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Sagas.Tests.Fixture;
using KeyTransaction = store::Sampan.KeyTransaction;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: a request with an idempotency key takes effect once, and only for its own user.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class IdempotencyTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    [Theory]
    [OnDatabases]
    public async Task Concurrent_retries_get_the_first_result_and_another_request_is_refused(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        await Assert.ThrowsAsync<TimeoutException>(() => PayAsync(app, "17", 30, _ => throw new TimeoutException()));

        var receipts = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => PayAsync(app, "17", 30)));
        var refusal = await Assert.ThrowsAsync<IdempotencyKeyException>(() => PayAsync(app, "17", 31));

        Assert.Equal(70, Assert.Single(receipts.Distinct()).Balance);
        Assert.True(refusal.IsReused);
        Assert.Equal(40, (await PayAsync(app, "18", 30)).Balance);
        await app.AssertAsync(40, "paid", "paid");
    }

    [Theory]
    [OnDatabases(false, Only = "PostgresContext")]
    [OnDatabases(true, Only = "PostgresContext")]
    public async Task A_commit_in_doubt_is_safe_to_retry(Access access, bool isCommitted)
    {
        var bank = await databases.CreateAsync(access);
        await bank.ExecuteAsync(SqlDialect.Postgres.CreateInboxSql);
        var failing = new FailingCommit(isCommitted);
        await using var app = new TestedBank(
            bank, services => services.ConfigureDbContext<BankContext>(options => options.AddInterceptors(failing)));

        await Assert.ThrowsAsync<TransactionInDoubtException>(() => PayAsync(app, "17", 30));

        Assert.Equal(70, (await PayAsync(app, "17", 30)).Balance);
        Assert.Equal("70", await bank.ReadBalanceAsync());
    }

    [Fact]
    public async Task The_header_belongs_to_its_user_its_tenant_and_its_URL()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var web = await WebProgram.StartAsync(
            builder => TestedBank.AddDatabase(builder.Services, bank)
                .AddTenants(scope =>
                    scope.GetRequiredService<IHttpContextAccessor>().HttpContext?.Request.Headers["t"]),
            Map);
        using var client = new HttpClient { BaseAddress = new Uri(web.Address) };

        Assert.Equal("70", await PostAsync("/pay/a", "k", "ann"));
        Assert.Equal("70", await PostAsync("/pay/a", "\"k\"", "ann"));
        Assert.Equal("40", await PostAsync("/pay/a", "k", "bob"));
        Assert.Equal("10", await PostAsync("/pay/a", "k", "ann", tenant: "acme"));
        Assert.Equal("422", await PostAsync("/pay/b", "k", "ann"));
        Assert.Equal("422", await PostAsync("/pay/a", "k", "ann", amount: 31));
        Assert.Equal("400", await PostAsync("/pay/a", key: null, "ann"));
        Assert.Equal("400", await PostAsync("/pay/a", new string('k', 256), "ann"));
        Assert.Equal("500", await PostAsync("/pay/a", "k", user: null));
        Assert.Equal("10", await bank.ReadBalanceAsync());

        // The second transaction of one request would otherwise be skipped as its retry.
        Assert.Equal("500", await PostAsync("/twice", "other", "ann"));

        async Task<string> PostAsync(string url, string? key, string? user, string? tenant = null, int amount = 30)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, url);
            request.Content = JsonContent.Create(new Order("ann", amount));
            foreach (var (name, value) in new[] { ("Idempotency-Key", key), ("u", user), ("t", tenant) })
            {
                request.Headers.TryAddWithoutValidation(name, value is null ? [] : [value]);
            }

            using var response = await client.SendAsync(request);
            return response.StatusCode == HttpStatusCode.OK
                ? $"{await response.Content.ReadFromJsonAsync<decimal>():F0}"
                : $"{response.StatusCode:D}";
        }
    }

    [Fact]
    public async Task Requests_are_compared_by_all_their_values()
    {
        await using var app = new TestedBank(await databases.CreateAsync(Access.SqliteConnection));
        var transactions = app.Tester.Services.GetRequiredService<Transactions<DbConnection>>();

        Assert.True(await IsRetryAsync(new { Amount = 5 }, new { Note = (string?)null, Amount = 5, Fee = 0 }));
        Assert.True(await IsRetryAsync(
            new Dictionary<string, int> { ["a"] = 1, ["b"] = 2 },
            new Dictionary<string, int> { ["b"] = 2, ["a"] = 1 }));
        Assert.False(await IsRetryAsync((1, "ann"), (2, "ann")));
        Assert.False(await IsRetryAsync(new { Limit = (int?)0 }, new { Limit = (int?)null }));
        Assert.False(await IsRetryAsync<Method, Method>(new Card("1"), new Card("2")));
        Assert.False(await IsRetryAsync<int[], int[]>([1, 2], [2, 1]));
        await Assert.ThrowsAsync<InvalidOperationException>(() => IsRetryAsync(new { By = (Method)new Card("1") }, 0));

        async Task<bool> IsRetryAsync<TFirst, TSecond>(TFirst first, TSecond second)
        {
            var key = Guid.NewGuid().ToString();
            await transactions.WithIdempotencyKey("pay", key, first).RunAsync((IOutbox _) => Task.CompletedTask);
            var retry = transactions.WithIdempotencyKey("pay", key, second)
                .RunAsync((IOutbox _) => Task.FromException(new TimeoutException()));
            var failure = await Record.ExceptionAsync(() => retry);
            Assert.True(failure is null or IdempotencyKeyException, failure?.ToString());
            return failure is null;
        }
    }

    [Fact]
    public async Task A_result_that_a_retry_could_not_get_commits_nothing()
    {
        await using var app = new TestedBank(await databases.CreateAsync(Access.SqliteConnection));

        await Assert.ThrowsAsync<InvalidOperationException>(() => ReturnAsync(Results.Ok(1)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => ReturnAsync(SagaAnswer.Done));
        await Assert.ThrowsAsync<InvalidOperationException>(() => ReturnAsync(new Hidden(1)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => ReturnAsync<Method>(new Card("1")));
        await Assert.ThrowsAsync<InvalidOperationException>(() => ReturnAsync(new string('x', 70_000)));
        await app.AssertAsync(100);

        Assert.Equal((1, "a"), await ReturnAsync((1, "a")));
        Assert.Equal(new { Id = 1 }, await ReturnAsync(new { Id = 1 }));
        Assert.Null(await ReturnAsync<Card?>(null));

        Task<T> ReturnAsync<T>(T result) => app.Tester.Services.GetRequiredService<Transactions<DbConnection>>()
            .WithIdempotencyKey("return", Guid.NewGuid().ToString(), 0)
            .RunAsync(async (Scripted one) =>
            {
                await one.AddAsync(1);
                return result;
            });
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_key_value_store_keeps_keys_for_each_operation()
    {
        await using var client = new SampanClient(queue.Server.Endpoint);
        await using var tester = new TransactionTester(services => services.AddTransactions(_ => client.KeyValues()));
        var attempts = 0;

        await Assert.ThrowsAsync<SagaRefusedException>(() => AddAsync("pay", 5));
        var results = await Task.WhenAll(AddAsync("pay", 5), AddAsync("pay", 5), AddAsync("refund", -2));
        await Assert.ThrowsAsync<IdempotencyKeyException>(() => AddAsync("pay", 6));

        Assert.Equal(results[0], results[1]);
        Assert.Equal(3, await client.KeyValues().AddAsync("idempotent", 0));

        Task<Guid> AddAsync(string operation, int amount) => tester.Services
            .GetRequiredService<Transactions<KeyTransaction>>()
            .WithIdempotencyKey(operation, "order-17", amount)
            .RunAsync((KeyTransaction keys) =>
            {
                keys.Add("idempotent", amount);
                return Interlocked.Increment(ref attempts) == 1
                    ? throw new SagaRefusedException()
                    : Task.FromResult(Guid.NewGuid());
            });
    }

    private static void Map(WebApplication app)
    {
        app.Use((http, next) =>
        {
            if (http.Request.Headers["u"] is [{ } user])
            {
                http.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim("sub", user)], "test"));
            }

            return next(http);
        });
        app.MapPost("/pay/{shop}", PayAsync);
        app.MapPost("/twice", async (Order order, Transactions<BankContext> transactions) =>
            await PayAsync(order, transactions) + await PayAsync(order, transactions));

        static Task<decimal> PayAsync(Order order, Transactions<BankContext> transactions) => transactions
            .WithIdempotencyHeader(order)
            .RunAsync(async (BankContext bank) => (await bank.Accounts.SingleAsync()).Balance -= order.Number);
    }

    private static Task<Receipt> PayAsync(TestedBank app, string key, int amount, Action<Scripted>? end = null)
    {
        var services = app.Tester.Services;
        return app.Bank.HasContext
            ? services.GetRequiredService<Transactions<BankContext>>().WithIdempotencyKey("pay", key, amount)
                .RunAsync<Scripted, Receipt>(CodeAsync)
            : services.GetRequiredService<Transactions<DbConnection>>().WithIdempotencyKey("pay", key, amount)
                .RunAsync<Scripted, Receipt>(CodeAsync);

        async Task<Receipt> CodeAsync(Scripted one)
        {
            await one.AddAsync(-amount);
            await one.SendAsync("paid");
            end?.Invoke(one);
            return new Receipt(Guid.NewGuid(), await one.ReadAsync());
        }
    }

    private sealed record Receipt(Guid Id, decimal Balance);

    private record Method;

    private sealed record Card(string Number) : Method;

    private sealed class Hidden(int secret)
    {
        public int Value { get; private set; } = secret;
    }
}
