using System.Text;
using Confluent.Kafka;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.TestSupport;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>Handlers and senders with a real cluster.</summary>
[Trait("Level", "Slow")]
public sealed class HandlerTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    private static readonly TimeSpan _soon = TimeSpan.FromMilliseconds(1);

    private readonly string _topic = $"orders-{Guid.NewGuid():N}";

    [Fact]
    public async Task Concurrent_messages_keep_the_order_of_their_key_and_a_restart_continues_after_them()
    {
        await using (var first = await StartAsync(queue, services => Add(services)))
        {
            await Task.WhenAll(Enumerable.Range(0, 300).Select(async customer =>
            {
                for (var number = 0; number < 5; number++)
                {
                    await first.SendAsync(_topic, $"c{customer}", number);
                }
            }));
            Assert.All(
                (await first.HandledAsync(1500)).GroupBy(message => message.Key, StringComparer.Ordinal),
                messages => Assert.Equal([0, 1, 2, 3, 4], messages.Select(message => message.Value.Number)));
        }

        await using var second = await StartAsync(queue, services => Add(services));
        await second.SendAsync(_topic, "c1", 5);
        Assert.Equal(new Order("c1", 5), (await second.HandledAsync(1))[0].Value);
    }

    [Fact]
    public async Task A_metric_counts_each_held_key_once_until_it_continues()
    {
        using var measurements = new Measurements();
        var repaired = new TaskCompletionSource();
        await using var app = await StartAsync(
            queue,
            services => Add(services).RetryAfter(_soon),
            (message, _) => message.Attempt < 3 ? throw new TimeoutException() : repaired.Task);
        await app.SendAsync(_topic, "ann", 1);
        await app.SendAsync(_topic, "bob", 1);

        await Poll.UntilAsync(() => measurements.Read("sampan.message.held_keys", _topic) == 2);
        repaired.SetResult();
        await app.HandledAsync(2);
        await Poll.UntilAsync(() => measurements.Read("sampan.message.held_keys", _topic) == 0);
    }

    [Fact]
    public async Task An_unordered_message_is_retried_with_its_id_and_headers_and_then_becomes_a_dead_letter()
    {
        var attempts = new List<ReceivedMessage<Order>>();
        await using var app = await StartAsync(queue, one => Unordered(one).RetryAfter(_soon, _soon), (message, _) =>
        {
            attempts.Add(message);
            throw new InvalidOperationException("no \u001b[1mboxes");
        });
        await ProduceAsync("""{"customer": "ann", "number": 1}""", new Header("topic", "fruit"u8.ToArray()));

        var dead = (await queue.ReadAsync($"{_topic}.shop.dead", 1))[0];
        Assert.Equal([1, 2, 3], attempts.Select(message => message.Attempt));
        Assert.All(attempts, message => Assert.Equal([new("topic", "fruit")], message.Headers));
        Assert.All(attempts, message => Assert.Equal(HeaderOf(dead, "sampan-id"), message.Id));
        Assert.Equal(["topic", "sampan-id", "sampan-error"], dead.Headers.Select(header => header.Key));
        Assert.Matches(@"^InvalidOperationException: no \P{Cc}+boxes$", HeaderOf(dead, "sampan-error"));
    }

    [Theory]
    [InlineData("""{"customer": "ann", "amount": 1}""")] // another version has renamed the number
    [InlineData("""{"customer": null, "number": 1}""")]
    [InlineData("two apples")]
    [InlineData(null)]
    public async Task A_message_of_another_shape_holds_its_key_and_without_one_is_a_dead_letter(string? value)
    {
        await using var app = await StartAsync(queue, services => Add(services));
        await ProduceAsync(value, key: "bob");
        await app.Log.WhenAsync("failed; retry in 00:00:01");
        await ProduceAsync(value, key: null);
        await ProduceAsync("\uFEFF{\"Customer\": \"ann\", \"Number\": 2, \"New\": true}");
        Assert.Equal(new Order("ann", 2), (await app.HandledAsync(1))[0].Value);
        var dead = (await queue.ReadAsync($"{_topic}.shop.dead", 1))[0];
        Assert.Equal(value, dead.Value);
        Assert.Contains("is not the JSON of Order", HeaderOf(dead, "sampan-error"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_records_in_the_topic_of_retries_become_dead_letters()
    {
        await using var app = await StartAsync(queue, services => Unordered(services));
        using var producer = new ProducerBuilder<byte[], byte[]>(
            new ProducerConfig { BootstrapServers = queue.Server.KafkaAddress }).Build();
        string[] names = ["sampan-id", "sampan-attempt", "sampan-error", "traceparent"];
        var sent = await Task.WhenAll(TestClusters.WrongRecords.Of("* {}").Select(wrong => producer.ProduceAsync(
            $"{_topic}.shop.retry",
            new()
            {
                Key = wrong.Key,
                Value = wrong.Value,
                Headers = [.. names.Select(name => new Header(name, wrong.Key))],
            })));

        await queue.ReadAsync($"{_topic}.shop.dead", sent.Length);
        await app.SendAsync(_topic, "ann", 2);
        Assert.Equal(new Order("ann", 2), (await app.HandledAsync(1))[0].Value);
    }

    [Fact]
    public async Task A_producer_is_replaced_after_a_fatal_error()
    {
        // The cluster refuses transactions, which is fatal for the first producer.
        var ids = new Queue<string?>(["transfer", null]);
        using var producer = new Messaging.SharedProducer(
            () => new ProducerBuilder<byte[]?, byte[]?>(
                new ProducerConfig { BootstrapServers = queue.Server.KafkaAddress, TransactionalId = ids.Dequeue() })
                .SetLogHandler((_, _) => { }),
            new(tls: null, TimeProvider.System, NullLogger.Instance));
        var refusal = producer.Use(first => Assert.Throws<KafkaException>(() => first.InitTransactions(Limit)));
        Assert.True(refusal.Error.IsFatal);

        // The client reports the error on its own thread.
        Assert.True(SpinWait.SpinUntil(() => producer.Use(_ => ids.Count == 0), Limit));
        await producer.SendAsync(_topic, new() { Value = [.. "apples"u8] }, CancellationToken.None);

        Assert.Equal("apples", (await queue.ReadAsync(_topic, 1))[0].Value);
    }

    [Fact]
    public async Task A_handler_that_never_returns_is_canceled_and_its_message_is_kept()
    {
        var canceled = new TaskCompletionSource();
        await using var app = await StartAsync(queue, one => Add(one).TimeLimit(_soon).RetryAfter(), (_, stop) =>
        {
            stop.Register(canceled.SetResult);
            return new TaskCompletionSource().Task;
        });
        await app.SendAsync(_topic, "ann", 1);
        var dead = (await queue.ReadAsync($"{_topic}.shop.dead", 1))[0];
        Assert.Contains("did not return within", HeaderOf(dead, "sampan-error"), StringComparison.Ordinal);
        await canceled.Task;
    }

    [Fact]
    public async Task A_message_that_is_sent_later_arrives()
    {
        await using var app = await StartAsync(queue, services => Add(services));
        await app.Log.WhenAsync("this instance handles");
        await app.Sender.SendLaterAsync(_topic, new Order("ann", 1), "ann", _soon, CancellationToken.None);
        var message = (await app.HandledAsync(1))[0];
        Assert.Equal((new Order("ann", 1), "ann", 0), (message.Value, message.Key, message.Headers.Count));
    }

    [Fact]
    public async Task A_saga_sends_its_message_exactly_if_its_transaction_has_committed()
    {
        await using var database = await OpenAsync();
        await using var app = await StartAsync(queue, services =>
        {
            Add(services);
            AddDatabase(services, database).AddSaga<Order>(
                "order", saga => saga.Step<SaveOrder>("save").Send(_topic, order => order.Customer));
        });
        var saga = app.Services.GetRequiredService<Saga<Order>>();
        Assert.Equal(SagaState.Undone, (await saga.RunAsync(new Order("ann", 0), CancellationToken.None)).State);
        Assert.Equal(SagaState.Succeeded, (await saga.RunAsync(new Order("ann", 1), CancellationToken.None)).State);

        // The first order has the same key, so it would have arrived first.
        Assert.Equal(new Order("ann", 1), (await app.HandledAsync(1))[0].Value);
        Assert.Equal(1L, await ExecuteAsync(database, "select count(*) from orders"));
    }

    [Fact]
    public async Task After_a_crash_between_commit_and_send_the_next_instance_sends_the_message()
    {
        await using var database = await OpenAsync();
        var committed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (var first = await StartAsync(queue, services => AddDatabase(services, database)
            .AddSingleton(committed)
            .Configure<HostOptions>(host => host.ShutdownTimeout = _soon)
            .AddSaga<Order>(_topic, saga => saga.Step<SaveOrderAndHang>("save").Send(_topic))))
        {
            await first.Services.GetRequiredService<Saga<Order>>().StartAsync(new Order("ann", 1));
            await committed.Task.WaitAsync(Limit);
        }

        await using var second = await StartAsync(queue, services =>
        {
            Add(services);
            AddDatabase(services, database).AddSaga<Order>(
                _topic, saga => saga.Step<SaveOrder>("save").Send(_topic));
        });
        Assert.Equal(new Order("ann", 1), (await second.HandledAsync(1))[0].Value);
        Assert.Equal(1L, await ExecuteAsync(database, "select count(*) from orders"));
    }

    [Fact]
    public async Task A_delayed_message_for_a_missing_topic_fails_alone()
    {
        await using var app = await StartAsync(queue, services => Add(services));
        await app.Log.WhenAsync("this instance handles");
        var failures = await Task.WhenAll(Enumerable.Range(0, 20).Select(number => Record.ExceptionAsync(
            () => app.Sender.SendLaterAsync(
                number == 7 ? "missing" : _topic, new Order("ann", number), "ann", _soon, CancellationToken.None))));
        Assert.Equal(7, Assert.Single(failures.Index(), one => one.Item is not null).Index);
        Assert.Contains("missing was refused", failures[7]?.Message, StringComparison.Ordinal);
        Assert.Distinct((await app.HandledAsync(19)).Select(message => message.Value.Number));
    }

    [Fact]
    public async Task A_failed_message_that_is_too_large_to_copy_waits_and_harms_no_other_key()
    {
        await using var app = await StartAsync(queue, one => Unordered(one).RetryAfter(_soon), (message, _) =>
            message.Value.Number == 1 ? throw new IOException("no boxes") : Task.CompletedTask);
        await ProduceAsync($$"""{"customer": "{{new string('a', 2_000_000)}}", "number": 1}""");
        await ProduceAsync("""{"customer": "ann", "number": 2}""", key: "bob");
        Assert.Equal(2, (await app.HandledAsync(1))[0].Value.Number);
        await app.Log.WhenAsync("raise its max.message.bytes").WaitAsync(Limit);
    }

    [Theory]
    [InlineData(".other")]
    [InlineData(".shop.dead")]
    public async Task A_large_message_becomes_a_whole_dead_letter_and_cannot_be_delayed(string earlierTopic)
    {
        var address = new AdminClientConfig { BootstrapServers = queue.Server.KafkaAddress };
        using var admin = new AdminClientBuilder(address).Build();
        await admin.CreateTopicsAsync([new() { Name = _topic + earlierTopic }]);
        await admin.CreateTopicsAsync(
            [new() { Name = _topic, NumPartitions = 1, Configs = new() { ["max.message.bytes"] = "2100000" } }]);
        await using var app = await StartAsync(
            queue,
            one => Unordered(one.ConfigureMessageSender(config => config.MessageMaxBytes = 2_100_000))
                .RetryAfter(_soon),
            (_, _) => throw new IOException("no boxes"));
        var order = new Order(new string('a', 2_000_000), 1);

        await app.Sender.SendAsync(_topic, order, "ann", CancellationToken.None);

        Assert.True((await queue.ReadAsync($"{_topic}.shop.dead", 1))[0].Value?.Length > order.Customer.Length);
        await Assert.ThrowsAsync<ArgumentException>(
            () => app.Sender.SendLaterAsync(_topic, order, "ann", _soon, CancellationToken.None));
    }

    [Fact]
    public async Task Mistakes_name_the_value_and_what_is_allowed()
    {
        await using var app = await StartAsync(queue, services => services.AddMessageSender());
        Assert.Contains("\"my orders\"; it must have", await MessageOfAsync(() => app.SendAsync("my orders", "a", 1)));
        Assert.Contains("the limit is", await MessageOfAsync(() => app.SendAsync(_topic, new('a', 600_000), 1)));
        Assert.Contains("1 to 256", await MessageOfAsync(() => StartAsync(queue, one => Add(one).Concurrency(0))));
        Assert.Contains("Two handlers", await MessageOfAsync(() => StartAsync(queue, services =>
        {
            Add(services);
            Add(services).Group("shop");
        })));

        static async Task<string?> MessageOfAsync(Func<Task> call) => (await Record.ExceptionAsync(call))?.Message;
    }

    private static string HeaderOf(Message<string?, string?> message, string name) =>
        Encoding.UTF8.GetString(message.Headers.GetLastBytes(name));

    private static async Task<SqliteConnection> OpenAsync()
    {
        var database = new SqliteConnection($"Data Source={Guid.NewGuid():N};Mode=Memory;Cache=Shared");
        await database.OpenAsync();
        await ExecuteAsync(database, "create table orders (number int)");
        return database;
    }

    private static IServiceCollection AddDatabase(IServiceCollection services, SqliteConnection database) =>
        services.AddTransactions(_ => new SqliteConnection(database.ConnectionString));

    private static async Task<object?> ExecuteAsync(SqliteConnection database, string sql)
    {
        await using var command = database.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    private MessageHandlerBuilder Add(IServiceCollection services) =>
        services.AddMessageHandler<Order, Handler>(_topic);

    private MessageHandlerBuilder Unordered(IServiceCollection services) => Add(services).Unordered();

    private Task ProduceAsync(string? value, params Header[] headers) => ProduceAsync(value, "ann", headers);

    private async Task ProduceAsync(string? value, string? key, params Header[] headers)
    {
        using var producer = new ProducerBuilder<string?, string?>(new ProducerConfig
        {
            BootstrapServers = queue.Server.KafkaAddress,
            CompressionType = CompressionType.Lz4,
            MessageMaxBytes = 4 << 20,
        }).Build();
        await producer.ProduceAsync(_topic, new() { Key = key, Value = value, Headers = [.. headers] });
    }

    // The cluster never learns the result of the step, as if the process had crashed after the commit.
    private sealed class SaveOrderAndHang(Transactions<SqliteConnection> transactions, TaskCompletionSource committed)
        : ISagaStep<Order>
    {
        public async Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop)
        {
            await transactions.RunAsync(call, (SaveOrder step) => step.RunAsync(input, call, stop), stop);
            committed.TrySetResult();
            return await new TaskCompletionSource<SagaAnswer>().Task.WaitAsync(stop);
        }
    }

    [Transactional<SqliteConnection>]
    private sealed class SaveOrder(SqliteConnection database) : ISagaStep<Order>
    {
        public async Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop)
        {
            await ExecuteAsync(database, "insert into orders values (1)");
            return input.Number == 0 ? SagaAnswer.Refused("The order is empty.") : SagaAnswer.Done;
        }
    }
}
