using System.Net.Http.Json;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Cli.Commands;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Server;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Purpose: tenants, a saga, the outbox, a handler and the cache work together, as one user.</summary>
[Collection(Site.Name)]
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class ApplicationTests(Site site) : IDisposable
{
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(3);

    private readonly Channel<string> _booked = Channel.CreateUnbounded<string>();
    private readonly LogLines _log = new();

    [PostgresFact]
    public async Task Each_tenant_gets_its_own_payments_and_none_of_a_removed_tenant()
    {
        await using var cluster = await LocalServer.StartAsync();
        var map = await PrepareAsync(cluster);
        await using var app = await StartAsync(cluster, map);
        var all = app.Services.GetRequiredService<ShardedDbContextFactory<Ledger>>();
        var shards = app.Services.GetRequiredService<ShardedDataSource>();
        await AddAsync("acme");
        await AddAsync("globex");

        // Both tenants use the same order number. The saga continues after the request has ended.
        await Task.WhenAll(PostAsync("acme", "pay/17/30"), PostAsync("globex", "pay/17/40"));
        await PostAsync("acme", "approve/17");
        Assert.Equal("acme 30", await NextAsync());

        // The message of a suspended tenant waits.
        await shards.SuspendTenantAsync("acme", default);
        await PostAsync("acme", "send/5");
        await PostAsync("globex", "approve/17");
        Assert.Equal("globex 40", await NextAsync());
        await SeenAsync(_log.WhenAsync("its tenant is suspended"));
        await shards.ResumeTenantAsync("acme", default);
        Assert.Equal("acme 5", await NextAsync());

        await PostAsync("globex", "pay/18/50");
        await shards.RemoveTenantAsync("globex", default);
        await AddAsync("globex");
        await PostAsync("globex", "pay/18/60");
        await PostAsync("globex", "approve/18");
        Assert.Equal("globex 60", await NextAsync());
        Assert.Equal(1, await SampanAsync(cluster, "sagas", "signal", "pay", "18", "approval", "--user=root:pw"));
        Assert.Equal(
            0, await SampanAsync(cluster, "sagas", "signal", "--name=pay", "--step=approval", "--user=root:pw"));
        await SeenAsync(_log.WhenAsync("belongs to a removed tenant"));

        // With an entered tenant and the database of another one, the code must say whose message it is.
        using (app.Services.GetRequiredService<CurrentTenant>().Enter("globex"))
        {
            await using var books = all.CreateDbContext("acme");
            await Assert.ThrowsAsync<InvalidOperationException>(() => SendAsync(app, books, 7, new()));
            await SendAsync(app, books, 7, new() { Tenant = "acme" });
            Assert.Equal("acme 7", await NextAsync());
            var current = app.Services.GetRequiredService<CurrentTenant>();
            var visited = await all.ForEachAsync((_, _, _) => Task.FromResult(current.Name), default);
            Assert.Equal(["acme", "globex"], visited.Select(one => one.Value));
        }

        var sums = await all.ForEachAsync((_, books, stop) => books.Entries.SumAsync(one => one.Amount, stop), default);
        Assert.Equal([42, 60], sums.Select(sum => sum.Value));
        var cache = app.Services.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync(new string('k', 5000), "long");
        Assert.Equal("long", await cache.GetStringAsync(new string('k', 5000)));
        Assert.Null(await cache.GetStringAsync(new string('k', 5001)));
        Assert.DoesNotContain(_log.All, line => line.Contains("permission", StringComparison.OrdinalIgnoreCase));
        await app.StopAsync();

        Task AddAsync(string tenant) =>
            all.AddTenantAsync(tenant, (books, stop) => books.Database.EnsureCreatedAsync(stop), default);

        async Task PostAsync(string tenant, string path)
        {
            using var http = new HttpClient { BaseAddress = new(app.Urls.Single()), Timeout = _limit };
            http.DefaultRequestHeaders.Add("Tenant", tenant);
            using var answer = await http.PostAsJsonAsync(path, 0);
            Assert.True(answer.IsSuccessStatusCode, string.Join('\n', _log.All));
        }
    }

    [PostgresFact]
    public async Task The_messages_of_a_migration_and_of_a_tenant_that_is_being_removed_are_sent()
    {
        await using var cluster = await LocalServer.StartAsync();
        await using var app = await StartAsync(cluster, await PrepareAsync(cluster));
        var all = app.Services.GetRequiredService<ShardedDbContextFactory<Ledger>>();

        await all.AddTenantAsync("acme", MigrateAsync, default);
        Assert.Equal("acme 3", await NextAsync());

        // Only a sweep finds this row, as if its instance had crashed.
        const string Stored = """{"topic":"payments","id":"17","value":"MzA=","headers":{}}""";
        await using var last = all.CreateDbContext("acme");
        await last.Database.ExecuteSqlAsync($"insert into sampan_outbox values (9, 'payments', {Stored})");
        await app.Services.GetRequiredService<ShardedDataSource>().RemoveTenantAsync("acme", default);
        await SeenAsync(_log.WhenAsync("message 17 "));
        await app.StopAsync();

        async Task MigrateAsync(Ledger books, CancellationToken stop)
        {
            await books.Database.EnsureCreatedAsync(stop);
            await SendAsync(app, books, 3, new());
        }
    }

    public void Dispose() => _log.Dispose();

    private static Task<int> SampanAsync(LocalServer cluster, params string[] arguments) => SampanCommand.RunAsync(
        [.. arguments, "--endpoints", cluster.Endpoint], new() { Output = TextWriter.Null }, default);

    private static Task SendAsync(WebApplication app, Ledger books, int amount, MessageOptions options) =>
        books.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await books.Database.BeginTransactionAsync();
            await app.Services.GetRequiredService<MessageOutbox>()
                .SendAsync(transaction.GetDbTransaction(), "payments", amount, key: null, options, default);
            await transaction.CommitAsync();
        });

    private static async Task EnableUsersAsync(LocalServer cluster)
    {
        (string Path, string Json)[] calls =
        [
            ("user/add", """{"name":"root","password":"pw"}"""), ("user/add", """{"name":"wallet","password":"pw"}"""),
            ("user/grant", """{"user":"root","role":"root"}"""), ("enable", "{}"),
        ];
        using var http = new HttpClient { BaseAddress = new(cluster.Endpoint), Timeout = _limit };
        foreach (var (path, json) in calls)
        {
            using var content = new StringContent(json);
            using var answer = await http.PostAsync(new Uri($"/v3/auth/{path}", UriKind.Relative), content);
            answer.EnsureSuccessStatusCode();
        }
    }

    private Task<string> NextAsync() => SeenAsync(_booked.Reader.ReadAsync().AsTask());

    private async Task<string> SeenAsync(Task<string> expected)
    {
        var next = expected.WaitAsync(_limit);
        Assert.True(await Record.ExceptionAsync(() => next) is null, string.Join('\n', _log.All));
        return await next;
    }

    private async Task<string> PrepareAsync(LocalServer cluster)
    {
        var map = site.NewMap().Name;
        using var connection = new EtcdConnection(new() { Endpoints = [cluster.Endpoint], RequestTimeout = _limit });
        Dictionary<string, string> servers = new() { ["a"] = site.A.ConnectionString, ["b"] = site.B.ConnectionString };
        await ShardedDataSource.CreateMapAsync(connection, map, servers, default);
        await ShardedDataSource.CreateMapAsync(connection, map, servers, default);
        servers["c"] = site.B.ConnectionString;
        await Assert.ThrowsAsync<ShardsException>(
            () => ShardedDataSource.CreateMapAsync(connection, map, servers, default));
        Assert.Equal(1, await SampanAsync(cluster, "grant", "wallet"));

        // The first topic creates the queue, which can exceed the time limit of the command on a busy disk.
        await Poll.UntilAsync(async () => await SampanAsync(cluster, "topics", "create", "payments") == 0
            || await SampanAsync(cluster, "topics", "read", "payments") == 0);
        await EnableUsersAsync(cluster);
        string[][] commands =
        [
            ["topics", "create", "sampan.delayed"],
            ["grant", "wallet", "--send=payments"],
            ["grant", "wallet", "--handle=payments", $"--tenants={map}"],
        ];
        foreach (var command in commands)
        {
            Assert.Equal(0, await SampanAsync(cluster, [.. command, "--user=root:pw"]));
        }

        return map;
    }

    private async Task<WebApplication> StartAsync(LocalServer cluster, string map)
    {
        var builder = WebApplication.CreateBuilder(
        [
            "--urls=http://127.0.0.1:0", "--environment=Development", // It checks the scopes.
            $"--SampanServices:Endpoints={cluster.Endpoint}", $"--SampanServices:Kafka={cluster.KafkaAddress}",
            "--SampanServices:UserName=wallet", "--SampanServices:Password=pw", "--SampanServices:DrainTime=0s",
            $"--SampanServices:LastGoodFile={site.Folder}/wallet.json", "--SampanServices:StartTimeout=2m",
            "--SampanServices:SessionTtl=2m",
        ]);
        builder.Logging.ClearProviders().AddProvider(_log);
        builder.AddSampanServices("wallet");
        builder.AddShardedDbContext<Ledger>(
            map,
            services => services.GetRequiredService<IHttpContextAccessor>().HttpContext?.Request.Headers["Tenant"],
            options => options.UseNpgsql(npgsql => npgsql.EnableRetryOnFailure())
                .ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning)));
        builder.Services.AddTransactions<Ledger>().AddSampanCache().AddSingleton(_booked)
            .AddSaga<int>("pay", saga => saga.WaitFor("approval", TimeSpan.FromDays(1))
                .Step<Announce>("announce").WithRetryDelays(TimeSpan.FromMilliseconds(50)))
            .AddMessageHandler<int, Booking>("payments").RetryAfter(TimeSpan.FromMilliseconds(200));
        var app = builder.Build();
        app.MapPost("/pay/{id}/{amount}", (string id, int amount, Saga<int> saga) => saga.RunAsync(amount, id));
        app.MapPost("/approve/{id}", (string id, Saga<int> saga) => saga.SignalAsync(id, "approval"));
        app.MapPost("/send/{amount}", (int amount, MessageSender sender) =>
            sender.SendAsync("payments", amount, key: null, default));
        await app.StartAsync();
        return app;
    }

    private sealed class Entry
    {
        public int Id { get; set; }

        public int Amount { get; set; }
    }

    private sealed class Ledger(DbContextOptions<Ledger> options) : DbContext(options)
    {
        public DbSet<Entry> Entries => Set<Entry>();
    }

    [Transactional<Ledger>]
    private sealed class Announce(IOutbox outbox) : ISagaStep<int>
    {
        public async Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop)
        {
            await outbox.SendAsync("payments", input, key: null);
            return SagaAnswer.Done;
        }
    }

    private sealed class Booking(Transactions<Ledger> transactions, CurrentTenant tenant, Channel<string> booked)
        : IMessageHandler<int>
    {
        public async Task HandleAsync(ReceivedMessage<int> message, CancellationToken stop)
        {
            var isNew = false;
            await transactions.RunAsync(message.Inbox, (Ledger books) => BookAsync(books), stop);
            if (isNew)
            {
                booked.Writer.TryWrite($"{tenant.Name} {message.Value}");
            }

            async Task<SagaAnswer> BookAsync(Ledger books)
            {
                await books.AddAsync(new Entry { Amount = message.Value }, stop);
                isNew = true;
                return SagaAnswer.Done;
            }
        }
    }
}
