using System.Threading.Channels;
using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Server;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests;

/// <summary>The cluster that the tests of one class share. Each test has its own topic.</summary>
public sealed class SharedQueue : IAsyncLifetime
{
    private LocalServer? _server;

    public LocalServer Server => _server ?? throw new InvalidOperationException("The cluster has not started.");

    public async Task InitializeAsync() => _server = await LocalServer.StartAsync();

    public async Task DisposeAsync() => await Server.DisposeAsync();

    /// <summary>Waits for the first messages of a topic, which a plain Kafka client reads.</summary>
    public async Task<List<Message<string?, string?>>> ReadAsync(string topic, int count)
    {
        using var consumer = new ConsumerBuilder<string?, string?>(new ConsumerConfig
        {
            BootstrapServers = Server.KafkaAddress,
            GroupId = $"{Guid.NewGuid()}",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AllowAutoCreateTopics = true,
        }).Build();
        consumer.Subscribe(topic);
        using var limit = new CancellationTokenSource(MessageApp.Limit);
        var messages = new List<Message<string?, string?>>();
        while (messages.Count < count)
        {
            // The call blocks its thread, which the other tests need too.
            await Task.Yield();
            limit.Token.ThrowIfCancellationRequested();
            if (consumer.Consume(TimeSpan.FromMilliseconds(20)) is { } received)
            {
                messages.Add(received.Message);
            }
        }

        return messages;
    }
}

internal sealed record Order(string Customer, int Number);

/// <summary>An instance of a service whose handler is a function of the test.</summary>
internal sealed class MessageApp : IAsyncDisposable
{
    /// <summary>Only a test that hangs takes this long.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly Channel<ReceivedMessage<Order>> _handled = Channel.CreateUnbounded<ReceivedMessage<Order>>();
    private readonly Func<ReceivedMessage<Order>, CancellationToken, Task> _handle;
    private readonly IHost _host;

    private MessageApp(
        SharedQueue queue,
        Action<IServiceCollection> add,
        Func<ReceivedMessage<Order>, CancellationToken, Task>? handle)
    {
        _handle = handle ?? ((_, _) => Task.CompletedTask);
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection([new("SampanServices:Kafka", queue.Server.KafkaAddress)]);
        builder.Logging.AddProvider(Log);
        builder.Services.AddEtcdClient(queue.Server.Endpoint).AddSingleton(this).AddSingleton(new ServiceName("shop"));
        add(builder.Services);
        _host = builder.Build();
    }

    public LogLines Log { get; } = new();

    public IServiceProvider Services => _host.Services;

    public MessageSender Sender => Services.GetRequiredService<MessageSender>();

    public static async Task<MessageApp> StartAsync(
        SharedQueue queue,
        Action<IServiceCollection> add,
        Func<ReceivedMessage<Order>, CancellationToken, Task>? handle = null)
    {
        var app = new MessageApp(queue, add, handle);
        await app._host.StartAsync();
        return app;
    }

    public Task SendAsync(string topic, string customer, int number) =>
        Sender.SendAsync(topic, new Order(customer, number), customer, CancellationToken.None);

    /// <summary>Waits for the next messages whose handler has returned.</summary>
    public async Task<List<ReceivedMessage<Order>>> HandledAsync(int count)
    {
        using var limit = new CancellationTokenSource(Limit);
        var messages = new List<ReceivedMessage<Order>>();
        while (messages.Count < count)
        {
            var read = _handled.Reader.ReadAsync(limit.Token).AsTask();
            Assert.True(await Record.ExceptionAsync(() => read) is null, string.Join('\n', Log.All));
            messages.Add(await read);
        }

        return messages;
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    internal sealed class Handler(MessageApp app) : IMessageHandler<Order>
    {
        public async Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop)
        {
            await app._handle(message, stop);
            app._handled.Writer.TryWrite(message);
        }
    }
}
