using System.Data.Common;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;
using Sampan.Inbox;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messages.Tests.Transactional;
using Sampan.Messaging;
using Sampan.Sending;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Purpose: calls and messages with one key in one table are duplicates only if they have one owner.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class OwnerTests(Databases databases)
{
    private static readonly NameScope _shop = new("/live", "live-", "shop");

    // An owner is "kind,name,environment". The outcomes are for no setting, an alias, a shared inbox, and both.
    [Theory]
    [InlineData("Message,Paid,", "Message,Paid,", "Same Same Same Same")]
    [InlineData("Message,Paid,", "Message,Refunded,", "Other Other Other Other")]
    [InlineData("Message,Paid,", "Request,shop,live", "Same Same Same Same")]
    [InlineData("Message,Paid,", "StepInCode,shop,", "Same Same Same Same")]
    [InlineData("StepInCode,shop,", "StepInCode,stock,", "Same Same Same Same")]
    [InlineData("StepInCode,shop,", "Request,shop,", "Same Same Same Same")]
    [InlineData("StepInCode,shop,", "Request,stock,", "Unclear Same Other Unclear")]
    [InlineData("Request,shop,", "Request,shop,live", "Same Same Same Same")]
    [InlineData("Request,shop,", "Request,stock,", "Unclear Same Other Unclear")]
    [InlineData("Request,shop,live", "Request,shop,live", "Same Same Same Same")]
    [InlineData("Request,shop,live", "Request,shop,test", "Unclear Same Other Unclear")]
    [InlineData("Request,My Shop,live", "Request,stock,live", "Unclear Same Other Unclear")]
    public void Only_a_setting_decides_about_another_service(string one, string other, string outcomes)
    {
        Assert.Equal(outcomes, Decide(Store(one), Store(other)));
        Assert.Equal(outcomes, Decide(Store(other), Store(one)));

        static string Decide(InboxOwner own, InboxOwner recorded)
        {
            bool[] both = [false, true];
            return string.Join(
                ' ', from isShared in both from isAlias in both select own.Decide(recorded, isAlias, isShared));
        }

        static InboxOwner Store(string text)
        {
            var parts = text.Split(',');
            var owner = new InboxOwner(Enum.Parse<InboxOwner.Arrival>(parts[0]), parts[1], parts[2]);
            return InboxOwner.Parse(owner.Write())!;
        }
    }

    [Fact]
    public void A_generated_ID_is_a_UUID_that_implies_its_type()
    {
        var id = GeneratedIds.Create("Paid");

        Assert.Equal(8, Guid.ParseExact(id, "D").Version);
        Assert.True(GeneratedIds.IsFor(id, "Paid"));
        Assert.False(GeneratedIds.IsFor(id, "Refunded"));
        Assert.False(GeneratedIds.IsGenerated($"{Guid.NewGuid()}"));

        // Stored messages have this form.
        Assert.True(GeneratedIds.IsFor("00000000-0000-8000-8000-00005a069283", "123456789"));
    }

    [Theory]
    [OnDatabases(Only = "Connection")]
    public async Task A_refund_with_the_ID_of_its_payment_is_handled_once(Access access)
    {
        await using var app = Create(await databases.CreateAsync(access), _shop);
        var options = new MessageOptions { Id = "17" };
        for (var copy = 0; copy < 2; copy++)
        {
            await app.Tester.HandleAsync<Paid, Booking>(new(30), options: options);
            await app.Bank.ExecuteAsync("update sampan_inbox set time = '2020-02-03 04:05:06'");
            await app.Tester.HandleAsync<Refunded, Booking>(new(10), options: options);

            // The cleanup must not delete the rows through which a copy of the refund finds its own row.
            var old = await app.Bank.ReadAsync("select count(*) from sampan_inbox where time < '2021-01-01'");
            Assert.True(copy > 0 || old is "0");
        }

        await app.AssertAsync(80);

        // Version 0.4 reads only this row, and skips a message only for this state.
        Assert.Equal("done", await app.Bank.ReadStateAsync(new SagaCall("17", nameof(Booking))));
    }

    [Fact]
    public async Task A_message_waits_if_its_ID_belongs_to_a_class_that_may_have_been_renamed()
    {
        await using var app = Create(await databases.CreateAsync(Access.SqliteConnection), _shop);
        var services = app.Tester.Services;
        var settings = new HandlerSettings("payments");
        var paid = new HandlerCall<Paid, Booking>(services, JsonSerializerOptions.Web, settings);
        var refunded = new HandlerCall<Refunded, Booking>(services, JsonSerializerOptions.Web, settings);

        await DeliverAsync(new Paid(30), paid);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(
            () => DeliverAsync(new Refunded(10), refunded));
        await DeliverAsync(new Refunded(10), paid, refunded);

        Assert.Contains("OwnerTests.Paid", failure.Message, StringComparison.Ordinal);
        await app.AssertAsync(80);

        Task DeliverAsync<T>(T value, params IHandlerCall[] handlers)
        {
            var group = new HandlerGroup(services, JsonSerializerOptions.Web, settings);
            Array.ForEach(handlers, group.Add);
            var message = services.GetRequiredService<MessageWriter>()
                .Write("payments", value, null, new() { Id = "17" });
            return group.CallAsync(new() { Message = message.ToKafka() }, attempt: 1, CancellationToken.None);
        }
    }

    [Fact]
    public async Task A_row_without_an_owner_belongs_to_every_message()
    {
        await using var app = Create(await databases.CreateAsync(Access.SqliteConnection), _shop);
        await app.Bank.ExecuteAsync(
            $"{SqlDialect.Sqlite.CreateInboxSql} insert into sampan_inbox (saga, step, state) "
            + "values ('17', 'Booking', 'done')");

        await app.Tester.HandleAsync<Paid, Booking>(new(30), options: new() { Id = "17" });

        await app.AssertAsync(100);
    }

    [Fact]
    public async Task A_transaction_can_send_two_types_with_one_ID()
    {
        await using var app = Create(await databases.CreateAsync(Access.SqliteConnection), _shop);

        await app.Tester.Services.GetRequiredService<Transactions<DbConnection>>().RunAsync(async (IOutbox outbox) =>
        {
            await outbox.SendAsync("payments", new Paid(30), "ann", new MessageOptions { Id = "17" });
            await outbox.SendAsync("payments", new Refunded(10), "ann", new MessageOptions { Id = "17" });
        });

        Assert.Single(app.Tester.Sent<Refunded>("payments"));
    }

    [Theory]
    [OnDatabases("/test", "shop", Only = "Connection")]
    [OnDatabases("/live", "stock", Only = "Connection")]
    public async Task Another_environment_or_service_has_its_own_step_result_and_undo(
        Access access, string root, string service)
    {
        var bank = await databases.CreateAsync(access);
        await using var first = Create(bank, _shop);
        await using var second = Create(
            bank,
            _shop with { Root = root, Service = service },
            [new($"{InboxNames.SharedWith}:0", "shop@/live,live-")]);
        var call = Bank.NewCall();
        await first.Tester.CallStepAsync<int, Withdraw>(30, call);
        await first.Tester.CallStepAsync<int, Withdraw>(0, new SagaCall(call.Saga, "withdraw.confirm"));

        await second.Tester.CallStepAsync<int, Reserve>(5, call);
        var again = await second.Tester.CallStepAsync<int, Reserve>(6, call);
        Assert.Equal("5", again.WriteResult?.Invoke(null));
        await first.AssertAsync(65);

        await second.Tester.CallStepAsync<int, Reserve>(5, Bank.UndoOf(call));
        await second.Tester.CallStepAsync<int, Reserve>(5, Bank.UndoOf(call));
        await first.AssertAsync(70);
        Assert.Equal("done", await bank.ReadStateAsync(call));

        // The undo of a step that only the first service has run changes nothing.
        var other = Bank.NewCall();
        await first.Tester.CallStepAsync<int, Withdraw>(30, other);
        await second.Tester.CallStepAsync<int, Reserve>(5, Bank.UndoOf(other));
        await first.AssertAsync(40);
    }

    private static TestedBank Create(Bank bank, NameScope scope, params KeyValuePair<string, string?>[] settings) =>
        new(bank, services => services.AddSingleton(scope)
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings).Build()));

    private static Task AddAsync(IServiceProvider scope, int amount) =>
        Bank.ExecuteAsync(scope, $"""update "Accounts" set "Balance" = "Balance" + {amount}""");

    private sealed record Paid(int Amount);

    private sealed record Refunded(int Amount);

    [Transactional<DbConnection>]
    private sealed class Booking(IServiceProvider scope) : IMessageHandler<Paid>, IMessageHandler<Refunded>
    {
        public Task HandleAsync(ReceivedMessage<Paid> message, CancellationToken stop) =>
            AddAsync(scope, -message.Value.Amount);

        public Task HandleAsync(ReceivedMessage<Refunded> message, CancellationToken stop) =>
            AddAsync(scope, message.Value.Amount);
    }

    [Transactional<DbConnection>]
    private class Withdraw(IServiceProvider scope) : IConfirmableStep<int>
    {
        public async Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop)
        {
            await AddAsync(scope, -input);
            return SagaAnswer.DoneWith(input);
        }

        public async Task<SagaAnswer> UndoAsync(int input, SagaCall call, CancellationToken stop)
        {
            await AddAsync(scope, input);
            return SagaAnswer.Done;
        }

        public Task<SagaAnswer> ConfirmAsync(int input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.Done);
    }

    private sealed class Reserve(IServiceProvider scope) : Withdraw(scope);
}
