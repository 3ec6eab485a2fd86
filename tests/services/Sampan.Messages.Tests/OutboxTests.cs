using System.Text;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;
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
        await using var first = await StartAsync(queue, services => AddOutbox(services, bank));
        await using var second = await StartAsync(queue, services => AddOutbox(services, bank));
        var committed = new List<int>();
        await Parallel.ForAsync(0, 60, new ParallelOptions { MaxDegreeOfParallelism = 6 }, async (number, _) =>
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
        await using (var first = await StartAsync(queue, services => AddOutbox(services, bank)))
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
        await using var second = await StartAsync(queue, services => AddOutbox(services, bank));
        Assert.Distinct((await queue.ReadAsync(_topic, Outbox.OutboxTable.RowsMax + 1)).Select(one => one.Value));
    }

    [Fact]
    public async Task Unsaved_messages_behave_like_added_entities()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var app = await StartAsync(queue, services => AddOutbox(services, bank));
        await UseAsync(app, context => SendAsync(context, "never saved", save: false));
        await UseAsync(app, async context =>
        {
            await SendAsync(context, "alone");
            var twin = context.Add(new Account { Owner = "ann" });
            await Assert.ThrowsAsync<DbUpdateException>(() => SendAsync(context, "after a repair"));
            twin.State = EntityState.Detached;
            context.Add(new Account { Owner = "bob" });
            await context.SaveChangesAsync();

            twin = context.Add(new Account { Owner = "ann" });
            await Assert.ThrowsAsync<DbUpdateException>(() => SendAsync(context, "cleared"));
            context.ChangeTracker.Clear();
            twin.Entity.Owner = "eve";
            context.Add(twin.Entity);
            await SendAsync(context, "synchronous", save: false);
            context.SaveChanges();

            context.Update(new Account { Owner = "missing", Balance = 1 });
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => SendAsync(context, "in a conflict"));
            await (await context.Database.BeginTransactionAsync()).CommitAsync();
        });
        await UseAsync(app, async context =>
        {
            await SendAsync(context, "cleared without an entity", save: false);
            Assert.True(context.ChangeTracker.HasChanges());
            context.ChangeTracker.Clear();

            // This is how ExecuteInTransactionAsync retries.
            await SendAsync(context, "retried", save: false);
            foreach (var commits in (bool[])[false, true])
            {
                await using var transaction = await context.Database.BeginTransactionAsync();
                await context.SaveChangesAsync(acceptAllChangesOnSuccess: false);
                await (commits ? transaction.CommitAsync() : transaction.RollbackAsync());
            }

            context.ChangeTracker.AcceptAllChanges();
            Assert.False(context.ChangeTracker.HasChanges());
            context.SavedChanges += SaveAgain;
            await SendAsync(context, "with an audit");

            void SaveAgain(object? sender, SavedChangesEventArgs saved)
            {
                context.SavedChanges -= SaveAgain;
                context.SaveChanges();
            }
        });
        await UseAsync(app, context => SendAsync(context, "last"));

        Assert.Equal(
            ["alone", "after a repair", "synchronous", "retried", "with an audit", "last"],
            (await queue.ReadAsync(_topic, 6)).Select(message => message.Value));
    }

    [Fact]
    public async Task A_change_is_rolled_back_if_its_message_cannot_be_stored()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await bank.ExecuteAsync("create table sampan_outbox (id integer primary key, topic text, other text)");
        await using var app = await StartAsync(queue, services => AddOutbox(services, bank));
        await UseAsync(app, async context =>
        {
            (await context.Accounts.SingleAsync()).Balance = 0;
            await Assert.ThrowsAnyAsync<Exception>(() => SendAsync(context, "paid"));
            await using var own = await context.Database.BeginTransactionAsync();
            await Assert.ThrowsAnyAsync<Exception>(() => context.SaveChangesAsync());
            await own.CommitAsync();
        });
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
            services => AddOutbox(services, bank).AddMessageHandler<Order, Handler>($"{_topic}-in").InOrder()
                .RetryAfter(TimeSpan.FromMilliseconds(1)),
            HandleAsync);
        foreach (var number in (int[])[1, 0, 2])
        {
            await app.SendAsync($"{_topic}-in", "ann", number);
        }

        Assert.Equal(["1", "2"], (await queue.ReadAsync(_topic, 2)).Select(message => message.Value));
        var dead = Assert.Single(await queue.ReadAsync($"{_topic}-in.shop.dead", 1));
        Assert.EndsWith("empty", Encoding.UTF8.GetString(dead.Headers.GetLastBytes("sampan-error")));

        // The direct sender cannot take a message back, but the receiver's inbox recognizes its copy.
        var direct = await queue.ReadAsync($"{_topic}-direct", 4);
        var ids = direct.Select(one => (one.Value, Id: Convert.ToHexString(one.Headers.GetLastBytes("sampan-id"))));
        Assert.Equal(direct[0].Value, direct[1].Value);
        Assert.Distinct(ids.Distinct().Select(one => one.Value));

        async Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop)
        {
            var outbox = Assert.IsType<MessageApp>(app).Services.GetRequiredService<MessageOutbox>();
            await using var connection = bank.Connect();
            await (bank.HasContext
                ? UseAsync(app, context => message.Inbox.RunOnceAsync(context, () => WorkAsync(
                    SendAsync(context, $"{message.Value.Number}", save: false))))
                : message.Inbox.RunOnceAsync(connection, transaction => WorkAsync(
                    outbox.SendAsync(transaction, _topic, message.Value.Number, "ann", stop))));

            async Task WorkAsync(Task sending)
            {
                await sending;
                await app.SendAsync($"{_topic}-direct", "ann", message.Value.Number);
                _ = ++attempts == 1 ? throw new DbUpdateConcurrencyException()
                    : message.Value.Number == 0 ? throw new SagaRefusedException("empty")
                    : 0;
            }
        }
    }

    private static IServiceCollection AddOutbox(IServiceCollection services, Bank bank) => bank.HasContext
        ? services.AddOutbox<BankContext>().AddDbContextPool<BankContext>(options => bank
            .Configure(options, retries: true)
            .ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning)))
        : services.AddOutbox(_ => bank.Connect());

    private static async Task UseAsync(MessageApp app, Func<BankContext, Task> work)
    {
        await using var scope = app.Services.CreateAsyncScope();
        await work(scope.ServiceProvider.GetRequiredService<BankContext>());
    }

    private Task SendAsync(BankContext context, string text, bool save = true)
    {
        context.Send(_topic, text, "ann", new() { IsRaw = true });
        return save ? context.SaveChangesAsync() : Task.CompletedTask;
    }

    private async Task TransactAsync(MessageApp app, Bank bank, int number, Func<bool> commits)
    {
        if (bank.HasContext)
        {
            await UseAsync(app, context => context.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
            {
                await using var own = await context.Database.BeginTransactionAsync();
                context.Send(_topic, new Order("ann", number), "ann");
                await context.SaveChangesAsync();
                await (commits() ? own.CommitAsync() : own.RollbackAsync());
            }));
            return;
        }

        await using var connection = bank.Connect();
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await app.Services.GetRequiredService<MessageOutbox>()
            .SendAsync(transaction, _topic, new Order("ann", number), "ann", default);
        await (commits() ? transaction.CommitAsync() : transaction.RollbackAsync());
    }
}
