using System.Collections.Concurrent;
using System.Data;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: a message reaches every handler of its stated type, once.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class HandlerTypeTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private readonly ConcurrentQueue<string> _calls = [];

    [Fact]
    public async Task A_handler_of_a_derived_class_takes_no_message_from_the_ledger()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var app = new ClusterBank(queue, bank);
        await app.StartAsync(services =>
        {
            services.AddSingleton(_calls).AddMessageHandler<Event, Ledger<Event>>("payments");
            services.AddMessageHandler<Event, Mail<Event>>("payments");
            services.AddMessageHandler<Refunded, Mail<Refunded>>("payments");
            services.AddMessageHandler<Refunded, Ledger<Refunded>>("payments");
        });

        await SendAsync(app, new RenamedRefund(30), id: "17");
        await SendAsync(app, new RenamedRefund(30), id: "17");
        await SendAsync(app, new Event(0), id: "18");

        await Poll.UntilAsync(() => _calls.Count(call => call is "ledger Event") == 2);
        Assert.Equal(
            ["ledger Refunded", "ledger Event", "mail Refunded", "mail Event", "mail Refunded"], _calls.Take(5));
        Assert.Equal("160", await bank.ReadBalanceAsync());
    }

    [Fact]
    public async Task A_handler_that_calls_the_inbox_beside_a_transactional_one_fails_loudly()
    {
        await using var app = new ClusterBank(queue, await databases.CreateAsync(Access.SqliteContext));
        await app.StartAsync(services =>
        {
            services.AddSingleton(_calls).AddMessageHandler<Event, Ledger<Event>>("payments").RetryAfter();
            services.AddMessageHandler<Refunded, OwnInbox>("payments");
        });

        await SendAsync(app, new Refunded(30), id: "17");

        var dead = Assert.Single(await queue.ReadAsync($"{app.Prefix}payments.{app.Prefix}bank.dead", 1));
        var error = System.Text.Encoding.UTF8.GetString(dead.Headers.GetLastBytes("sampan-error"));
        Assert.Contains("mark both with [Transactional]", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("same name")]
    [InlineData("isolation levels")]
    [InlineData("Two handlers")]
    public async Task Handlers_that_cannot_share_a_group_fail_the_start(string error)
    {
        await using var app = new ClusterBank(queue, await databases.CreateAsync(Access.SqliteContext));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.StartAsync(services =>
        {
            services.AddMessageHandler<Refunded, Ledger<Refunded>>("payments");
            _ = error switch
            {
                "same name" => services.AddMessageHandler<RenamedRefund, Ledger<RenamedRefund>>("payments"),
                "isolation levels" => services.AddMessageHandler<Event, Locking>("payments"),
                _ => services.AddMessageHandler<Refunded, Ledger<Refunded>>("payments"),
            };
        }));

        Assert.Contains(error, failure.Message, StringComparison.Ordinal);
    }

    private static Task SendAsync<T>(ClusterBank app, T value, string id) => app.Services
        .GetRequiredService<MessageSender>().SendAsync("payments", value, "ann", new() { Id = id }, default);

    private record Event(int Amount);

    [MessageType("refunded")]
    private sealed record Refunded(int Amount) : Event(Amount);

    [MessageType("refunded")]
    private sealed record RenamedRefund(int Amount) : Event(Amount);

    [Transactional<BankContext>]
    private sealed class Ledger<T>(BankContext bank, ConcurrentQueue<string> calls) : IMessageHandler<T>
        where T : Event
    {
        public async Task HandleAsync(ReceivedMessage<T> message, CancellationToken stop)
        {
            (await bank.Accounts.FindAsync(["ann"], stop))!.Balance += message.Value.Amount;
            calls.Enqueue($"ledger {typeof(T).Name}");
        }
    }

    private sealed class Mail<T>(ConcurrentQueue<string> calls) : IMessageHandler<T>
    {
        public async Task HandleAsync(ReceivedMessage<T> message, CancellationToken stop) =>
            calls.Enqueue($"mail {typeof(T).Name}");
    }

    private sealed class OwnInbox(Transactions<BankContext> transactions) : IMessageHandler<Refunded>
    {
        public Task HandleAsync(ReceivedMessage<Refunded> message, CancellationToken stop) =>
            transactions.RunAsync(message.Inbox, (BankContext _) => Task.FromResult(SagaAnswer.Done), stop);
    }

    [Transactional<BankContext>(Isolation = IsolationLevel.ReadCommitted)]
    private sealed class Locking : IMessageHandler<Event>
    {
        public Task HandleAsync(ReceivedMessage<Event> message, CancellationToken stop) => Task.CompletedTask;
    }
}
