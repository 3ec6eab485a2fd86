using System.Threading.Channels;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests;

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
        Func<ReceivedMessage<Order>, CancellationToken, Task>? handle,
        (string Root, string? Prefix)? environment)
    {
        _handle = handle ?? ((_, _) => Task.CompletedTask);
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection([new("SampanServices:Kafka", queue.Server.KafkaAddress)]);
        builder.Configuration["SampanServices:TopicPrefix"] = environment?.Prefix;
        builder.Logging.AddProvider(Log);
        var root = environment?.Root ?? "/sampan";
        builder.Services.AddPatientEtcdClient(queue.Server.Endpoint, etcd => etcd.Root = root)
            .AddSingleton(this).AddSingleton(new ServiceName("shop"));
        add(builder.Services);
        _host = builder.Build();
    }

    public LogLines Log { get; } = new();

    public IServiceProvider Services => _host.Services;

    public MessageSender Sender => Services.GetRequiredService<MessageSender>();

    public static async Task<MessageApp> StartAsync(
        SharedQueue queue,
        Action<IServiceCollection> add,
        Func<ReceivedMessage<Order>, CancellationToken, Task>? handle = null,
        (string Root, string? Prefix)? environment = null)
    {
        var app = new MessageApp(queue, add, handle, environment);
        try
        {
            await app._host.StartAsync();
            return app;
        }
        catch (InvalidOperationException)
        {
            await ((IAsyncDisposable)app._host).DisposeAsync();
            throw;
        }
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
