using System.Threading.Channels;
using Confluent.Kafka;
using JasperFx.CodeGeneration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Server;
using Sampan.TestSupport.Processes;
using Wolverine;
using Wolverine.Kafka;
using Wolverine.Runtime;
using Wolverine.Runtime.Handlers;

namespace Sampan.KafkaFrameworks.Tests;

/// <summary>Purpose: an application with Wolverine's Kafka transport works without any change.</summary>
public sealed class WolverineTests
{
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(3);

    private readonly Channel<Order> _packed = Channel.CreateUnbounded<Order>();

    [Fact]
    public async Task It_creates_its_topics_handles_messages_and_continues_after_a_restart()
    {
        await using var cluster = await LocalServer.StartAsync();
        await RunTwiceAsync(cluster.KafkaAddress, between: () => Task.CompletedTask);
    }

    [Theory]
    [Trait("Level", "Nightly")]
    [Trait("Part", "queue")]
    [MemberData(nameof(AgingMember.Histories), MemberType = typeof(AgingMember))]
    public async Task It_continues_on_a_topic_with_a_history(TopicHistory history)
    {
        using var member = new AgingMember();
        await member.StartAsync();
        await RunTwiceAsync(member.KafkaAddress, between: () => member.PassAsync(history, "orders"));
    }

    private async Task RunTwiceAsync(string address, Func<Task> between)
    {
        var client = new ConsumerConfig
        {
            BootstrapServers = address,
            GroupId = "test",
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        using var limit = new CancellationTokenSource(_limit);
        Order[] orders = [.. Enumerable.Range(1, 40).Select(number => new Order($"c{number % 7}", number))];
        using var reader = new ConsumerBuilder<Ignore, string>(client).Build();
        using (var first = await StartAsync(address))
        {
            // A topic that is created by its first use has 3 partitions.
            using var admin = new DependentAdminClientBuilder(reader.Handle).Build();
            Assert.Equal(5, admin.GetMetadata("orders", _limit).Topics[0].Partitions.Count);
            await SendAsync(first, [new Order("broken", 0), .. orders]);
            var packed = await _packed.Reader.ReadAllAsync(limit.Token).Take(orders.Length).ToListAsync();
            Assert.Equal(orders, packed.OrderBy(order => order.Number));

            reader.Subscribe("dead");
            Assert.Contains("broken", reader.Consume(limit.Token).Message.Value, StringComparison.Ordinal);
            await first.StopAsync();
        }

        await between();

        // An order with the same key would arrive first if its offset were lost.
        using var second = await StartAsync(address);
        await SendAsync(second, [new Order("c1", 41)]);
        Assert.Equal(new Order("c1", 41), await _packed.Reader.ReadAsync(limit.Token));
        await second.StopAsync();
    }

    private static async Task SendAsync(IHost host, Order[] orders)
    {
        using var scope = host.Services.CreateScope();
        foreach (var order in orders)
        {
            await scope.ServiceProvider.GetRequiredService<IMessageBus>()
                .PublishAsync(order, new DeliveryOptions { PartitionKey = order.Customer });
        }
    }

    private Task<IHost> StartAsync(string address) => new HostBuilder()
        .ConfigureLogging(logging => logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning))
        .UseWolverine(options =>
        {
            // A handler that is an object needs no generated code, and so no C# compiler.
            options.CodeGeneration.TypeLoadMode = TypeLoadMode.Static;
            options.Discovery.DisableConventionalDiscovery();
            options.AddMessageHandler(new Packing(_packed.Writer));

            options.ServiceName = "packing";
            options.UseKafka(address).AutoProvision().DeadLetterQueueTopicName("dead")
                .ConfigureConsumers(consumer => consumer.AutoOffsetReset = AutoOffsetReset.Earliest);
            options.PublishMessage<Order>().ToKafkaTopic("orders").Specification(topic => topic.NumPartitions = 5);
            options.ListenToKafkaTopic("orders").ProcessInline().EnableNativeDeadLetterQueue();
        })
        .StartAsync();

    public sealed record Order(string Customer, int Number);

    private sealed class Packing(ChannelWriter<Order> packed) : MessageHandler<Order>
    {
        protected override Task HandleAsync(Order message, MessageContext context, CancellationToken cancellation) =>
            message.Number == 0 ? throw new IOException("no boxes") : packed.WriteAsync(message, cancellation).AsTask();
    }
}
