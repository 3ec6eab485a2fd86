using System.Text;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.TestClusters;

namespace Sampan.Messages.Tests;

/// <summary>An application with an outbox that is not started, so that its rows stay in the table.</summary>
internal static class OutboxApp
{
    public static ServiceProvider Create(SharedQueue queue, Bank bank) => Add(queue)
        .AddDbContextPool<BankContext>(options => Configure(options, bank)).BuildServiceProvider();

    public static IServiceCollection Add(SharedQueue queue) => new ServiceCollection()
        .AddSingleton<IConfiguration>(new ConfigurationManager { ["SampanServices:Kafka"] = queue.Server.KafkaAddress })
        .AddLogging().AddPatientEtcdClient(queue.Server.Endpoint)
        .AddTransactions<BankContext>();

    public static void Configure(DbContextOptionsBuilder options, Bank bank) => bank.Configure(options, retries: false)
        .ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));

    public static Task SendAsync(this BankContext context, string text, string key = "ann") =>
        context.SendAsync("orders", [(key, text)]);

    /// <summary>Sends with the <see cref="MessageOutbox"/>, in the context's transaction or in a new one.</summary>
    public static async Task SendAsync(this BankContext context, string topic, (string Key, string Text)[] messages)
    {
        await using var own = context.Database.CurrentTransaction is null
            ? await context.Database.BeginTransactionAsync()
            : null;
        var transaction = context.Database.CurrentTransaction!.GetDbTransaction();
        var outbox = context.GetService<MessageOutbox>();
        foreach (var (key, text) in messages)
        {
            await outbox.SendAsync(transaction, topic, text, key, new() { IsRaw = true }, default);
        }

        if (own is not null)
        {
            await own.CommitAsync();
        }
    }

    public static async Task UseAsync(this ServiceProvider app, Func<BankContext, Task> work)
    {
        await using var scope = app.CreateAsyncScope();
        await work(scope.ServiceProvider.GetRequiredService<BankContext>());
    }

    /// <summary>Returns the committed messages, and deletes them.</summary>
    public static async Task<List<(string Id, string Text)>> TakeAsync(Bank bank)
    {
        await using var context = bank.CreateContext();
        await context.Database.OpenConnectionAsync();
        var table = new Outbox.OutboxTable(context.Database.GetDbConnection(), transaction: null, default);
        await table.Sql.ExecuteAsync(table.Dialect.CreateOutboxSql);
        var rows = await context.Database.SqlQueryRaw<string>("select message from sampan_outbox order by id")
            .ToListAsync();
        await context.Database.ExecuteSqlRawAsync("delete from sampan_outbox");
        return
        [
            .. rows.Select(row => JsonSerializer.Deserialize<OutboxEntry>(row, JsonSerializerOptions.Web))
                .OfType<OutboxEntry>().Select(one => (one.Id, Encoding.UTF8.GetString(one.Value ?? []))),
        ];
    }
}
