using System.Text;
using Microsoft.AspNetCore.Http;
using Sampan.Messages.Tests.Fixture;
using Sampan.TestSupport.Levels;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Purpose: a call can use several databases, and no transaction of it is silently skipped or lost.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class SecondUseTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    [Theory]
    [OnDatabases]
    public async Task A_request_can_use_several_inboxes_but_each_only_once_also_in_a_retry(Access access)
    {
        var bank = await databases.CreateAsync(access);
        var other = await databases.CreateAsync(access);
        var key = Bank.NewCall().Key;
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var request = new DefaultHttpContext { RequestServices = bank.Services };
            request.Request.Headers[SagaCall.HeaderName] = key;
            await DebitAsync(bank, await SagaCall.BindAsync(request));
            await DebitAsync(other, await SagaCall.BindAsync(request));

            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
                async () => await DebitAsync(bank.With(string.Empty), await SagaCall.BindAsync(request)));

            Assert.Contains("used twice", refusal.Message, StringComparison.Ordinal);
        }

        Assert.Equal(("70", "70"), (await bank.ReadBalanceAsync(), await other.ReadBalanceAsync()));
    }

    [PostgresFact]
    public async Task The_table_decides_what_the_same_inbox_is()
    {
        var bank = await databases.CreateAsync(Access.PostgresConnection);
        await bank.ExecuteAsync("create schema acme");
        var call = Bank.NewCall();

        await DebitAsync(bank.With("Search Path=acme,public"), call);
        await DebitAsync(bank, call);
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => DebitAsync(bank.With("Search Path=public,acme"), call));

        Assert.Equal("40", await bank.ReadBalanceAsync());
    }

    [Theory]
    [OnDatabases(Only = "Context")]
    public async Task Of_two_concurrent_uses_one_throws(Access access)
    {
        var bank = await databases.CreateAsync(access);
        var call = Bank.NewCall();

        var failures = await Task.WhenAll(
            Record.ExceptionAsync(() => DebitAsync(bank, call)), Record.ExceptionAsync(() => DebitAsync(bank, call)));

        Assert.IsType<InvalidOperationException>(Assert.Single(failures.OfType<Exception>()));
    }

    [Fact]
    public async Task A_caught_refusal_stops_the_credit_in_another_database()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        var other = await databases.CreateAsync(Access.SqliteConnection);
        var call = new SagaCall("the key of a client", "pay");

        await Assert.ThrowsAsync<SagaRefusedException>(
            () => bank.TransactAsync(bank.Services, call, _ => Task.FromResult(SagaAnswer.Refused("no money"))));
        var refusal = await Assert.ThrowsAsync<SagaRefusedException>(() => DebitAsync(other, call));

        Assert.Equal(("no money", "100"), (refusal.Message, await other.ReadBalanceAsync()));
    }

    [Theory]
    [InlineData("twice", "used twice")]
    [InlineData("catches a refusal", "no money")]
    [InlineData("catches an error", "has failed or was not awaited")]
    [InlineData("retries", null)]
    public async Task A_handler_with_two_databases_succeeds_only_if_both_have_committed(string code, string? error)
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        var other = await databases.CreateAsync(Access.SqliteConnection);
        var topic = $"pay-{Guid.NewGuid():N}";
        await using var app = await StartAsync(
            queue,
            services => services.AddMessageHandler<Order, Handler>(topic).Unordered()
                .RetryAfter(TimeSpan.FromMilliseconds(1)),
            HandleAsync);

        await app.SendAsync(topic, "ann", 1);

        if (error is null)
        {
            Assert.Equal(1, (await app.HandledAsync(1))[0].Attempt);
            Assert.Equal("70", await other.ReadBalanceAsync());
        }
        else
        {
            var dead = (await queue.ReadAsync($"{topic}.shop.dead", 1))[0].Headers.GetLastBytes("sampan-error");
            Assert.Contains(error, Encoding.UTF8.GetString(dead), StringComparison.Ordinal);
        }

        Assert.Equal("70", await bank.ReadBalanceAsync());

        async Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop)
        {
            await DebitAsync(bank, message.Inbox);
            Exception failure = code is "catches a refusal" ? new SagaRefusedException("no money") : new IOException();
            await Record.ExceptionAsync(() => other.TransactAsync(other.Services, message.Inbox, _ => throw failure));
            if (code is "twice" or "retries")
            {
                await DebitAsync(code is "twice" ? bank : other, message.Inbox);
            }
        }
    }

    private static Task<SagaAnswer> DebitAsync(Bank bank, SagaCall call) =>
        bank.TransactAsync(bank.Services, call, async scope =>
        {
            await bank.AddAsync(scope, -30);
            return SagaAnswer.Done;
        });
}
