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
using Sampan.Tenants;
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

        // The application retries within its HTTP request.
        app.Tester.Services.GetRequiredService<IHttpContextAccessor>().HttpContext = new DefaultHttpContext
        {
            User = new ClaimsPrincipal(new ClaimsIdentity([new Claim("sub", "ann")], "test")),
        };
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
    public async Task Keys_and_names_belong_to_each_kind_of_tenant()
    {
        await using var app = new TestedBank(await databases.CreateAsync(Access.SqliteConnection));
        var tenants = app.Tester.Services.GetRequiredService<CurrentTenant>();
        Tenant?[] owners =
            [null, new("ann"), new("bob", "crm", "1f"), new("cy", "shop", Tenant.User), new("di", "shop", Tenant.User)];

        foreach (var owner in owners.Concat(owners))
        {
            using var entered = tenants.Restore(owner);
            var name = owner?.Name ?? "none";
            var answer = await app.Tester.Services.GetRequiredService<Transactions<DbConnection>>()
                .WithIdempotencyKey("fee", "2027-01", 10)
                .RunAsync(async (IOutbox outbox) =>
                {
                    Assert.False(await outbox.CancelAsync("orders", "reminder"));
                    MessageOptions named = new() { Name = "reminder", Delay = TimeSpan.FromDays(1), IsRaw = true };
                    await outbox.SendAsync("orders", name, key: null, named);
                    return name;
                });
            Assert.Equal(name, answer);
        }

        await app.AssertAsync(100, "none", "ann", "bob", "cy", "di");
    }

    [Theory]
    [InlineData("the same services", false)]
    [InlineData("the services of the request", false)]
    [InlineData("a scope of its own", true)]
    [InlineData("the next request", true)]
    public async Task A_key_in_the_same_HTTP_request_is_no_retry(string second, bool isRetry)
    {
        await using var app = new TestedBank(await databases.CreateAsync(Access.SqliteConnection));
        await using var request = app.Tester.Services.CreateAsyncScope();
        await using var own = app.Tester.Services.CreateAsyncScope();
        var accessor = app.Tester.Services.GetRequiredService<IHttpContextAccessor>();
        accessor.HttpContext = new DefaultHttpContext { RequestServices = request.ServiceProvider };
        await AddAsync(app.Tester.Services, -7);

        if (second is "the next request")
        {
            accessor.HttpContext = new DefaultHttpContext();
        }

        var services = second switch
        {
            "the services of the request" => request.ServiceProvider,
            "a scope of its own" => own.ServiceProvider,
            _ => app.Tester.Services,
        };
        var failure = await Record.ExceptionAsync(() => AddAsync(services, 7));

        Assert.Equal(isRetry ? null : typeof(InvalidOperationException), failure?.GetType());
        await app.AssertAsync(93);

        static Task AddAsync(IServiceProvider services, int amount) => services
            .GetRequiredService<Transactions<DbConnection>>().WithIdempotencyKey("transfer", "17", 7, "ann")
            .RunAsync((Scripted one) => one.AddAsync(amount));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_key_value_store_keeps_keys_for_each_operation()
    {
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = [queue.Server.Endpoint], RequestTimeout = MessageApp.Limit });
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
            .WithIdempotencyHeader()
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
}
