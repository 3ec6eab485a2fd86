using System.Data.Common;
using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Server;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Purpose: transactional code works in the database of its tenant, and can pay another tenant.</summary>
[Collection(Site.Name)]
public sealed class TenantTransactionTests(Site site)
{
    [PostgresFact]
    public async Task Requests_sagas_and_handlers_of_concurrent_tenants_use_their_own_databases()
    {
        await using var cluster = await LocalServer.StartAsync();
        var map = await site.CreateTenantsAsync("ann", "bob", "eve");
        var log = new LogLines();
        await using var app = await StartAsync(cluster, map, log);
        using var http = new HttpClient { BaseAddress = new(app.Urls.Single()) };

        // Both payers use the same IDs for their sagas.
        await Task.WhenAll(Enumerable.Range(0, 60).Select(async i =>
        {
            var payment = new Payment(To: i % 2 == 0 ? "bob" : "eve", Id: $"{i / 2}");
            using var answer = await http.PostAsJsonAsync($"/pay/{(i % 2 == 0 ? "ann" : "bob")}", payment);
            Assert.True(answer.IsSuccessStatusCode, string.Join('\n', log.All));
        }));

        var all = app.Services.GetRequiredService<ShardedDbContextFactory<Journal>>();
        await Poll.UntilAsync(
            async () => string.Join(" | ", (await all.ForEachAsync(ReadAsync, default)).Select(one => one.Value)),
            rows => rows is "30 request of ann, 30 step of ann | 60 credit for bob, 30 request of bob, 30 step of bob "
                + "| 60 credit for eve");
        await app.StopAsync();

        static async Task<string> ReadAsync(string tenant, Journal journal, CancellationToken stop) =>
            string.Join(", ", await journal.Database.SqlQueryRaw<string>(
                """select count(*) || ' ' || "Tenant" from "Invoices" group by "Tenant" order by "Tenant" """)
                .ToListAsync(stop));
    }

    private async Task<WebApplication> StartAsync(LocalServer cluster, TestMap map, LogLines log)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(log).SetMinimumLevel(LogLevel.Warning);
        builder.Configuration["SampanServices:Kafka"] = cluster.KafkaAddress;
        builder.Configuration[$"ConnectionStrings:{map.Name}"] = "Maximum Pool Size=10;Timeout=180";
        builder.Configuration.AddSampanConfiguration(site.Endpoint, ["crm"], options => options.LastGoodFile = "");

        // Middleware stores the tenant in a scoped service, which a new scope does not have.
        builder.Services.AddPatientEtcdClient(cluster.Endpoint).AddScoped(_ => new StrongBox<string?>());
        builder.AddShardedDbContext<Journal>(
            map.Name,
            services => services.GetRequiredService<StrongBox<string?>>().Value,
            options => options.ConfigureWarnings(one => one.Log(CoreEventId.ManyServiceProvidersCreatedWarning)));
        builder.Services.AddTransactions<Journal>().AddShardedTransactions(map.Name)
            .AddSaga<Payment>("pay", saga => saga.Step<Debit>("debit"))
            .AddMessageHandler<Payment, Credit>("credits").Group("bank");
        var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.MapPost("/pay/{tenant}", (string tenant, Payment payment, HttpContext request) =>
        {
            request.RequestServices.GetRequiredService<StrongBox<string?>>().Value = tenant;
            return request.RequestServices.GetRequiredService<Transactions<Journal>>().RunAsync(
                async (Journal journal, IOutbox outbox) =>
                {
                    await journal.NoteAsync($"request of {tenant}");
                    await outbox.StartSagaAsync(payment, payment.Id);
                });
        });
        await app.StartAsync();
        return app;
    }

    private sealed record Payment(string To, string Id);

    private sealed class Journal(DbContextOptions<Journal> options) : DbContext(options)
    {
        public Task<int> NoteAsync(string text) =>
            Database.ExecuteSqlAsync($"""insert into "Invoices" ("Tenant") values ({text})""");
    }

    [Transactional<Journal>]
    private sealed class Debit(Journal journal, CurrentTenant tenant, MessageSender sender) : ISagaStep<Payment>
    {
        public async Task<SagaAnswer> RunAsync(Payment input, SagaCall call, CancellationToken stop)
        {
            await journal.NoteAsync($"step of {tenant.Name}");
            await sender.SendAsync("credits", input, key: null, new() { Tenant = input.To }, stop);
            using (tenant.Enter(input.To))
            {
                await sender.SendAsync("credits", input, key: null, stop);
            }

            return SagaAnswer.Done;
        }
    }

    [Transactional<DbConnection>]
    private sealed class Credit(DbConnection connection, CurrentTenant tenant) : IMessageHandler<Payment>
    {
        public async Task HandleAsync(ReceivedMessage<Payment> message, CancellationToken stop)
        {
            await using var command = connection.CreateCommand();
            command.CommandText = $"""insert into "Invoices" ("Tenant") values ('credit for {tenant.Name}')""";
            await command.ExecuteNonQueryAsync(stop);
        }
    }
}
