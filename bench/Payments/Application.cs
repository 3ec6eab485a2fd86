using Confluent.Kafka;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan;
using Wolverine;
using Wolverine.EntityFrameworkCore;
using Wolverine.Kafka;
using Wolverine.Postgresql;
using Wolverine.Transports;

namespace Payments;

/// <summary>The measured process, which handles the payments of one variant.</summary>
internal static class Application
{
    public const string Command = "application", Ready = "The application has started.";

    private const int Callers = 64;

    /// <summary>Runs until the standard input is closed.</summary>
    public static async Task RunAsync(Variant variant, string database, string endpoints, string kafka)
    {
        var builder = WebApplication.CreateBuilder(
        [
            "--urls=http://127.0.0.1:0", $"--SampanServices:Endpoints={endpoints}", $"--SampanServices:Kafka={kafka}",
        ]);

        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        if (variant == Variant.Wolverine)
        {
            builder.UseWolverine(options => ConfigureWolverine(options, database, kafka));
        }
        else
        {
            builder.AddSampanServices(variant.Name);
            builder.Services.AddDbContext<Bank>(options => options.UseNpgsql(database));
            AddHandler(builder.Services, variant).Concurrency(Callers);
        }

        await using var host = builder.Build();
        await host.StartAsync();
        Console.WriteLine(Ready);
        await Console.OpenStandardInput().CopyToAsync(Stream.Null);
    }

    private static MessageHandlerBuilder AddHandler(IServiceCollection services, Variant variant)
    {
        services.AddTransactions<Bank>();
        return variant == Variant.Serializable
            ? services.AddMessageHandler<Payment, SerializableHandler>(variant.Payments)
            : services.AddMessageHandler<Payment, ReadCommittedHandler>(variant.Payments);
    }

    // These settings follow Wolverine's guides to EF Core and to the performance of its Kafka transport.
    private static void ConfigureWolverine(WolverineOptions options, string database, string kafka)
    {
        options.ServiceName = Variant.Wolverine.Name;
        options.Discovery.DisableConventionalDiscovery().IncludeType(typeof(WolverineHandler));
        options.Durability.Mode = DurabilityMode.Solo;
        options.PersistMessagesWithPostgresql(database, "wolverine");
        options.Services.AddDbContextWithWolverineIntegration<Bank>(bank => bank.UseNpgsql(database), "wolverine");
        options.UseEntityFrameworkCoreTransactions();
        options.Policies.AutoApplyTransactions();

        // Sampan's producer is idempotent too.
        options.UseKafka(kafka).UseIdempotentProducer()
            .ConfigureConsumers(consumer => consumer.AutoOffsetReset = AutoOffsetReset.Earliest);

        // With the default limit of 1,000 waiting messages, the listener would leave its group during each run.
        options.ListenToKafkaTopic(Variant.Wolverine.Payments)
            .UseDurableInbox(new BufferingLimits(1_000_000, 500_000))
            .MaximumParallelMessages(Callers);

        // By default, the last batch of a run would wait for 250 ms.
        options.PublishMessage<Receipt>().ToKafkaTopic(Variant.Wolverine.Receipts)
            .UseDurableOutbox()
            .MessageBatchTimeout(TimeSpan.FromMilliseconds(50))
            .MessageBatchMaxDegreeOfParallelism(4);
    }

    [Transactional<Bank>(Isolation = System.Data.IsolationLevel.ReadCommitted)]
    private sealed class ReadCommittedHandler(Bank bank, IOutbox outbox) : IMessageHandler<Payment>
    {
        public async Task HandleAsync(ReceivedMessage<Payment> message, CancellationToken stop)
        {
            var payment = message.Value;
            await bank.UpdateAsync(payment, stop);
            await outbox.SendAsync(Variant.Sampan.Receipts, new Receipt(payment.Number), $"{payment.Account}");
        }
    }

    [Transactional<Bank>]
    private sealed class SerializableHandler(Bank bank, IOutbox outbox) : IMessageHandler<Payment>
    {
        public async Task HandleAsync(ReceivedMessage<Payment> message, CancellationToken stop)
        {
            var payment = message.Value;
            await bank.ReadAndChangeAsync(payment, stop);
            await outbox.SendAsync(Variant.Serializable.Receipts, new Receipt(payment.Number), $"{payment.Account}");
        }
    }
}
