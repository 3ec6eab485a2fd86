using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Npgsql.Tests.Manual;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Purpose: a context of EF Core uses the database of its tenant, wherever that is, and no other.</summary>
[Collection(Site.Name)]
public sealed class ContextTests(Site site)
{
    [PostgresFact]
    public async Task Contexts_of_concurrent_requests_write_to_the_database_of_their_tenant()
    {
        string[] tenants = ["acme", "contoso", "globex"];
        using var service = new TenantService(site, await site.CreateTenantsAsync(tenants));

        var contexts = new List<Books>();
        foreach (var round in new[] { 0, 1 })
        {
            contexts.AddRange(await Task.WhenAll(Enumerable.Range(round, 300).Select(async number =>
            {
                var tenant = tenants[number % tenants.Length];
                await using var request = service.Begin(tenant, out var books);
                await TenantService.WriteAsync(books, tenant);
                return books;
            })));
        }

        Assert.Distinct(contexts);
        var counts = await service.Contexts.ForEachAsync(
            (tenant, books, stop) => books.Invoices.CountAsync(invoice => invoice.Tenant == tenant, stop), default);
        Assert.Equal([200, 200, 200], counts.Select(count => count.Value));
    }

    [PostgresFact]
    public async Task A_context_without_a_tenant_or_with_a_changed_tenant_throws()
    {
        using var service = new TenantService(site, await site.CreateTenantsAsync("acme", "globex"));
        Books first;
        await using (var request = service.Begin("acme", out first))
        {
            // The request leaves its connection open.
            await first.Database.OpenConnectionAsync();
            request.ServiceProvider.GetRequiredService<StrongBox<string?>>().Value = "globex";
            await RefusedAsync(first, "Create a new scope for each tenant");
        }

        await using (service.Begin(tenant: null, out var books))
        {
            Assert.NotSame(first, books);
            Assert.Empty(books.Database.GetDbConnection().ConnectionString);
            Assert.Contains("CREATE TABLE", books.Database.GenerateCreateScript());
            await RefusedAsync(books, "has no tenant");

            // An early disposal must not give the context to a second request.
            await books.DisposeAsync();
            await using var second = service.Begin("acme", out var other);
            Assert.NotSame(books, other);
            other.Database.SetDbConnection(await service.Shards.OpenConnectionAsync("globex", default), true);
            await RefusedAsync(other, "was replaced");
        }

        await using var unbound = new Books(service.Services.GetRequiredService<DbContextOptions<Books>>());
        await RefusedAsync(unbound, "has no tenant");
        await Assert.ThrowsAsync<ShardNotFoundException>(() => service.WriteAsync("initech"));
        Assert.Equal((1, 1), (await service.WriteAsync("acme"), await service.WriteAsync("globex")));
    }

    [PostgresTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_retry_of_a_transaction_follows_a_move(bool followsMap)
    {
        var map = await site.CreateMapAsync(TenantService.Schema);
        using var service = new TenantService(
            site, map, values: followsMap ? null : await map.Run.Document.ReadValuesAsync(default));
        await using var request = service.Begin("ann", out var books);
        books.Database.SetCommandTimeout(777);
        await books.Database.OpenConnectionAsync();
        var attempts = 0;
        await books.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            books.ChangeTracker.Clear();
            await using var transaction = await books.Database.BeginTransactionAsync();
            await TenantService.WriteAsync(books);
            await (++attempts == 1 ? map.MoveAsync("b", isOnline: false) : Task.CompletedTask);
            await TenantService.WriteAsync(books);
            await transaction.CommitAsync();
        });
        Assert.Equal((2, 777), (attempts, books.Database.GetCommandTimeout()));
        Assert.Equal("2", await site.B.SqlAsync(map.Database, """SELECT count(*) FROM "Invoices" """));

        // EF Core creates this command before it opens the connection.
        await map.MoveAsync("a", isOnline: false);
        Assert.Equal(2, Count(books));
    }

    [PostgresFact]
    public async Task EF_Core_neither_creates_nor_deletes_the_database_of_a_shard()
    {
        var map = await site.CreateMapAsync(TenantService.Schema);
        var values = await map.Run.Document.ReadValuesAsync(default);
        values[$"Shards:{map.Name}:MoveTimeout"] = "0:0:0.001";
        using var service = new TenantService(site, map, values: values);
        await using var books = service.Contexts.CreateDbContext("ann");
        Assert.False(await books.Database.EnsureCreatedAsync());
        await Assert.ThrowsAsync<NotSupportedException>(() => books.Database.EnsureDeletedAsync());

        await map.InterruptAsync("b", isOnline: false, Sharding.Administration.MoveStep.Closed);
        var error = await Assert.ThrowsAsync<RetryLimitExceededException>(() => books.Database.EnsureCreatedAsync());
        Assert.IsType<ShardNotFoundException>(error.GetBaseException());
        Assert.Equal("000_out", await map.DatabasesAsync(site.A));
    }

    [Fact]
    public void A_second_registration_and_a_connection_in_the_options_are_refused()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.AddShardedDbContext<Books>("crm", _ => "acme", options => options.UseNpgsql("Password=secret"));
        Assert.Throws<InvalidOperationException>(() => builder.AddShardedDbContext<Books>("crm", _ => "acme"));
        using var host = builder.Build();
        var error = Assert.Throws<InvalidOperationException>(host.Services.GetService<DbContextOptions<Books>>);
        Assert.Contains("the shard map selects the database", error.Message);
        Assert.DoesNotContain("secret", error.Message);
    }

    [Fact]
    public async Task A_context_with_two_constructors_gets_the_services_of_its_scope()
    {
        using var host = BuildOrders(hasMap: true);
        for (var request = 0; request < 2; request++)
        {
            await using var scope = host.Services.CreateAsyncScope();
            var services = scope.ServiceProvider;
            Assert.Same(services.GetRequiredService<MemoryStream>(), services.GetRequiredService<Orders>().Audit);
        }

        var factory = host.Services.GetRequiredService<ShardedDbContextFactory<Orders>>();
        await using Orders first = factory.CreateDbContext("acme"), second = factory.CreateDbContext("acme");
        await first.DisposeAsync();
        Assert.Equal((false, true), (first.Audit?.CanRead, second.Audit?.CanRead));
    }

    [Fact]
    public void The_tools_of_EF_Core_get_the_model_without_a_map()
    {
        using var host = BuildOrders(hasMap: false);
        using var scope = host.Services.CreateScope();
        Assert.Throws<FormatException>(scope.ServiceProvider.GetService<Orders>);
        EF.IsDesignTime = true;
        try
        {
            var orders = scope.ServiceProvider.GetRequiredService<Orders>();
            Assert.Contains("CREATE TABLE", orders.Database.GenerateCreateScript());
        }
        finally
        {
            EF.IsDesignTime = false;
        }
    }

    private static IHost BuildOrders(bool hasMap)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        if (hasMap)
        {
            builder.Configuration["Shards:crm:Servers:a"] = "Host=127.0.0.1";
            builder.Configuration["Shards:crm:Places:acme"] = "a";
        }

        builder.Services.AddScoped(_ => new MemoryStream());
        builder.AddShardedDbContext<Orders>(
            "crm",
            _ => "acme",
            options => options.ConfigureWarnings(all => all.Log(CoreEventId.ManyServiceProvidersCreatedWarning)));
        return builder.Build();
    }

    private static int Count(Books books) => books.Invoices.Count();

    private static async Task RefusedAsync(Books books, string reason)
    {
        Assert.Contains(reason, Assert.Throws<InvalidOperationException>(() => Count(books)).Message);
        var error = await Assert.ThrowsAnyAsync<Exception>(() => TenantService.WriteAsync(books));
        Assert.Contains(reason, error.GetBaseException().Message);
    }

    private sealed class Orders(DbContextOptions<Orders> options) : DbContext(options)
    {
        public Orders(DbContextOptions<Orders> options, MemoryStream audit)
            : this(options) => Audit = audit;

        public MemoryStream? Audit { get; }

        public DbSet<Invoice> Invoices => Set<Invoice>();
    }
}
