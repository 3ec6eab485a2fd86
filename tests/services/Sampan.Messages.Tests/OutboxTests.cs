using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messages.Tests.Transactional;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>A message of the outbox is sent exactly if its transaction commits, in the order of the commits.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class OutboxTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private readonly string _topic = $"orders-{Guid.NewGuid():N}";

    [Theory]
    [OnDatabases]
    public async Task Concurrent_transactions_of_two_instances_send_in_the_order_of_their_commits(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var first = await StartAsync(queue, services => AddDatabase(services, bank));
        await using var second = await StartAsync(queue, services => AddDatabase(services, bank));

        // If the first transaction with a key rolls back, InnoDB can abort those that wait for the key's new row.
        await TransactAsync(first, bank, 0, () => true);
        List<int> committed = [0];
        await Parallel.ForAsync(1, 60, new ParallelOptions { MaxDegreeOfParallelism = 6 }, async (number, _) =>
            await TransactAsync(number % 2 == 0 ? first : second, bank, number, () =>
            {
                // The transaction holds its key, so no other one with a message commits before it.
                lock (committed)
                {
                    committed.AddRange(number % 5 == 0 ? [] : [number]);
                    return number % 5 != 0;
                }
            }));
        await TransactAsync(first, bank, 60, () => true);

        await using var receiver = await StartAsync(queue, one => one.AddMessageHandler<Order, Handler>(_topic));
        var numbers = new List<int>();
        while (numbers is not [.., 60])
        {
            numbers.Add((await receiver.HandledAsync(1))[0].Value.Number);
        }

        // Only SQLite has no lock that keeps two relays from sending the same row.
        Assert.Equal([.. committed, 60], access >= Access.SqliteConnection ? numbers.Distinct() : numbers);
    }

    [Theory]
    [OnDatabases]
    public async Task Rows_wait_while_a_topic_is_refused_and_another_instance_sends_them(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using (var first = await StartAsync(queue, services => AddDatabase(services, bank)))
        {
            await using var connection = bank.Connect();
            await connection.OpenAsync();
            await using var transaction = await connection.BeginTransactionAsync();
            var outbox = first.Services.GetRequiredService<MessageOutbox>();
            for (var number = 0; number <= Outbox.OutboxTable.RowsMax; number++)
            {
                // A delayed message needs an existing topic.
                await outbox.SendAsync(transaction, _topic, number, "ann", new() { Delay = TimeSpan.Zero }, default);
            }

            await outbox.SendAsync(transaction, $"{_topic}-other", "free", "ann", default);
            await transaction.CommitAsync();
            await queue.ReadAsync($"{_topic}-other", 1);
            await first.Log.WhenAsync("keeps its messages");
        }

        await queue.ReadAsync(_topic, 0);
        await using var second = await StartAsync(queue, services => AddDatabase(services, bank));
        Assert.Distinct((await queue.ReadAsync(_topic, Outbox.OutboxTable.RowsMax + 1)).Select(one => one.Value));
    }

    [Theory]
    [OnDatabases]
    public async Task The_rows_that_0_4_has_stored_are_sent(Access access)
    {
        // DbContext.Send has written this row, for the value 30 and the key ann.
        var row = $$"""
            {"format":1,"topic":"{{_topic}}","id":"17","key":"ann","value":"MzA=","headers":{"a":"b"},"delay":null}
            """;
        var bank = await databases.CreateAsync(access);
        await OutboxApp.TakeAsync(bank);
        await bank.ExecuteAsync($"insert into sampan_outbox (topic, message) values ('{_topic}', '{row}')");

        await using var app = await StartAsync(queue, services => AddDatabase(services, bank));

        var sent = Assert.Single(await queue.ReadAsync(_topic, 1));
        Assert.Equal(("ann", "30"), (sent.Key, sent.Value));
        Assert.Equal("17", Encoding.UTF8.GetString(sent.Headers.GetLastBytes("sampan-id")));
    }

    [Fact]
    public async Task A_message_that_would_never_be_sent_is_refused()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await bank.ExecuteAsync("create table sampan_outbox (id integer primary key, topic text, other text)");
        await using var app = await StartAsync(
            queue, services => AddDatabase(services, bank).AddSingleton(new Scripted.Script()));
        await Assert.ThrowsAnyAsync<Exception>(() => TestedBank.RequestAsync(app.Services, bank, async one =>
        {
            await one.WriteAsync(0);
            await one.SendAsync("paid");
        }));
        Assert.Equal("100", await bank.ReadBalanceAsync());

        await using var foreign = (await databases.CreateAsync(Access.SqliteContext)).Connect();
        await foreign.OpenAsync();
        await using var transaction = await foreign.BeginTransactionAsync();
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => app.Services.GetRequiredService<MessageOutbox>().SendAsync(transaction, _topic, 1, null, default));
        Assert.Contains("would never be sent", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [OnDatabases]
    public async Task The_work_of_a_handler_sends_once_and_a_refusal_is_a_dead_letter(Access access)
    {
        var (bank, attempts) = (await databases.CreateAsync(access), 0);
        MessageApp? app = null;
        await using var running = app = await StartAsync(
            queue,
            services => AddDatabase(services, bank).AddMessageHandler<Order, Handler>($"{_topic}-in")
                .RetryAfter(TimeSpan.FromMilliseconds(1)),
            HandleAsync);
        foreach (var number in (int[])[1, 0, 2])
        {
            await app.SendAsync($"{_topic}-in", "ann", number);
        }

        Assert.Equal(["1", "2"], (await queue.ReadAsync(_topic, 2)).Select(message => message.Value));
        var dead = Assert.Single(await queue.ReadAsync($"{_topic}-in.shop.dead", 1));
        Assert.EndsWith("empty", Encoding.UTF8.GetString(dead.Headers.GetLastBytes("sampan-error")));

        // The sender joins the transaction too.
        Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop) =>
            bank.TransactAsync(app!.Services, message.Inbox, async _ =>
            {
                await app.Sender.SendAsync(_topic, message.Value.Number, "ann", stop);
                if (++attempts == 1)
                {
                    throw new IOException("The disk is full.");
                }

                return message.Value.Number == 0 ? SagaAnswer.Refused("empty") : SagaAnswer.Done;
            });
    }

    private static IServiceCollection AddDatabase(IServiceCollection services, Bank bank) =>
        TestedBank.AddDatabase(services, bank);

    private async Task TransactAsync(MessageApp app, Bank bank, int number, Func<bool> commits)
    {
        await using var connection = bank.Connect();
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await app.Services.GetRequiredService<MessageOutbox>()
            .SendAsync(transaction, _topic, new Order("ann", number), "ann", default);
        await (commits() ? transaction.CommitAsync() : transaction.RollbackAsync());
    }
}
