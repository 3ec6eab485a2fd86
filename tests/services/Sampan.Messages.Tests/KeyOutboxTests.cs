extern alias store;
using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Orders;
using Sampan.TestSupport;
using Sampan.Transactional;
using KeyTransaction = store::Sampan.KeyTransaction;
using KeyValueStore = store::Sampan.KeyValueStore;
using KeyWrite = store::Sampan.KeyWrite;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: the messages and sagas of transactional code commit with its keys.</summary>
[Trait("Level", "Slow")]
public sealed class KeyOutboxTests(SharedQueue queue) : IClassFixture<SharedQueue>, IDisposable
{
    private readonly SampanClient _client = new(new SampanClientOptions
    {
        Addresses = [queue.Server.Endpoint],
        RequestTimeout = MessageApp.Limit,
    });

    private KeyValueStore Store => _client.KeyValues();

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task A_handler_sends_once_for_its_tenant_environment_and_trace()
    {
        await using var app = await StartAsync(
            "live",
            services =>
            {
                services.AddMessageHandler<Order, Withdrawals>("orders");
                services.AddMessageHandler<Order, MessageApp.Handler>("paid");
            });
        await Store.PutAsync("ann", "100");
        using var entered = app.Services.GetRequiredService<CurrentTenant>().Enter("acme");
        using var trace = new Activity("test").Start();

        // The second message is a copy, and the third one is refused.
        foreach (var amount in (int[])[30, 30, 500, 20])
        {
            var options = new MessageOptions { Id = $"{amount}" };
            await app.Sender.SendAsync("orders", new Order("ann", amount), "ann", options, CancellationToken.None);
        }

        var handled = await app.HandledAsync(2);
        Assert.Equal([(30, "acme"), (20, "acme")], handled.Select(one => (one.Value.Number, one.Call?.IdOwner?.Name)));
        Assert.Equal(50, await Store.AddAsync("ann", 0));
        var stored = (await queue.ReadAsync("live-paid", 1))[0];
        var parent = Encoding.UTF8.GetString(stored.Headers.GetLastBytes("traceparent"));
        Assert.Contains($"{trace.TraceId}", parent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Delayed_large_and_empty_messages_arrive()
    {
        await using var app = await StartAsync("large", _ => { });
        var large = new string('x', 999_000);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => RunAsync(
            app, outbox => outbox.SendAsync("t", large, "k", new MessageOptions { IsRaw = true }))));

        await RunAsync(app, async outbox =>
        {
            await outbox.SendAsync("t", 7, "k", new MessageOptions { Delay = TimeSpan.FromMilliseconds(1) });
            await outbox.SendAsync<Order?>("t", null, "k", new MessageOptions());
        });

        var values = (await queue.ReadAsync("large-t", 5)).Select(message => message.Value?.Length);
        Assert.Equal([null, 1, 999_000, 999_000, 999_000], values.Order());
        await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(app, async outbox =>
        {
            await outbox.SendAsync("t", 1, "k", new MessageOptions { Id = "same" });
            await outbox.SendAsync("t", 2, "k", new MessageOptions { Id = "same" });
        }));
    }

    [Fact]
    public async Task A_saga_starts_with_its_commit_also_if_the_instance_dies()
    {
        await using var app = await StartAsync("sagas", AddSaga);
        var saga = app.Services.GetRequiredService<Saga<Order>>();
        await Assert.ThrowsAsync<IOException>(() => RunAsync(app, async outbox =>
        {
            await outbox.StartSagaAsync(new Order("bob", 1), "rolled-back");
            throw new IOException();
        }));
        await RunAsync(app, _ => saga.StartAsync(new Order("bob", 2), "own"));
        await RunAsync(app, outbox => outbox.RefuseSagaAsync<Order>("own", "approval", "no"));

        await using (var dying = await StartAsync("sagas", AddSaga))
        {
            await dying.Services.GetRequiredService<KeyOrders>().StopAsync(CancellationToken.None);
            await RunAsync(dying, async outbox =>
            {
                await outbox.StartSagaAsync(new Order("bob", 3), "left");
                await outbox.SignalSagaAsync<Order>("left", "approval");
            });
        }

        await Poll.UntilAsync(() => saga.FindAsync("own"), result => result?.State == SagaState.Undone);
        await Poll.UntilAsync(() => saga.FindAsync("left"), result => result?.State == SagaState.Succeeded);
        await Poll.UntilAsync(() => Store.CountAsync("sampan-inbox/@sagas/pay/%2F").AsTask(), count => count == 0);
        Assert.Null(await saga.FindAsync("rolled-back"));

        static void AddSaga(IServiceCollection services) =>
            services.AddSaga<Order>("pay", saga => saga.WaitFor("approval", TimeSpan.FromDays(1)));
    }

    private static Task RunAsync(MessageApp app, Func<IOutbox, Task> code) =>
        app.Services.GetRequiredService<Transactions<KeyTransaction>>()
            .RunAsync((KeyTransaction _) => code(app.Services.GetRequiredService<IOutbox>()));

    private Task<MessageApp> StartAsync(string environment, Action<IServiceCollection> add) => MessageApp.StartAsync(
        queue,
        services => add(services.AddMessageSender().AddTransactions(_ => Store)),
        environment: ($"/{environment}", $"{environment}-"));

    [Transactional<KeyTransaction>]
    private sealed class Withdrawals(KeyTransaction keys, IOutbox outbox) : IMessageHandler<Order>
    {
        public Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop)
        {
            var (customer, amount) = message.Value;
            keys.Write(KeyWrite.Add(customer, -amount).IfAtLeast(amount));
            return outbox.SendAsync("paid", message.Value, customer);
        }
    }
}
