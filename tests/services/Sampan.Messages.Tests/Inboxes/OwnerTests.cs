using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;
using Sampan.Inbox;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messages.Tests.Transactional;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Purpose: calls and messages with one key in one table are duplicates only if they have one owner.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class OwnerTests(Databases databases)
{
    private static readonly NameScope _shop = new("/live", "live-", "shop");

    // An owner is "type,environment,service,code".
    [Theory]
    [InlineData("Paid,live,,", "Paid,live,,", false)]
    [InlineData("Paid,live,,", "Refunded,live,,", true)]
    [InlineData("Paid,live,,", ",live,,", false)]
    [InlineData("Paid,live,,", "Paid,test,,", true)]
    [InlineData("Paid,,,", "Paid,test,,", false)]
    [InlineData(",live,shop,Pay", ",live,shop,Charge", false)]
    [InlineData(",live,shop,Pay", ",live,store,Pay", false)]
    [InlineData(",live,shop,Pay", ",test,shop,Pay", true)]
    [InlineData(",live,shop,Pay", ",live,stock,Reserve", true)]
    [InlineData(",live,shop,", ",live,stock,", true)]
    [InlineData(",live,shop,", ",live,,", false)]
    public void Only_a_known_difference_makes_another_owner(string one, string other, bool isOther)
    {
        Assert.Equal(isOther, Store(one).IsOtherThan(Store(other)));
        Assert.Equal(isOther, Store(other).IsOtherThan(Store(one)));

        static InboxOwner Store(string text)
        {
            var parts = text.Split(',');
            return InboxOwner.Parse(new InboxOwner(parts[0], parts[1], parts[2], parts[3]).Write())!;
        }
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
        await using var second = Create(bank, _shop with { Root = root, Service = service });
        var call = Bank.NewCall();
        await first.Tester.CallStepAsync<int, Withdraw>(30, call);
        await first.Tester.CallStepAsync<int, Withdraw>(0, new SagaCall(call.Saga, "withdraw.confirm"));

        // The service could also be the first one under a new name, whose step must be undone.
        var unclear = await Assert.ThrowsAsync<InvalidOperationException>(
            () => second.Tester.CallStepAsync<int, Reserve>(5, Bank.UndoOf(call)));
        Assert.Contains("done by the service \"shop\"", unclear.Message, StringComparison.Ordinal);

        await second.Tester.CallStepAsync<int, Reserve>(5, call);
        var again = await second.Tester.CallStepAsync<int, Reserve>(6, call);
        Assert.Equal("5", again.WriteResult?.Invoke(null));
        await first.AssertAsync(65);

        await second.Tester.CallStepAsync<int, Reserve>(5, Bank.UndoOf(call));
        await second.Tester.CallStepAsync<int, Reserve>(5, Bank.UndoOf(call));
        await first.AssertAsync(70);
        Assert.Equal("done", await bank.ReadStateAsync(call));
    }

    [Fact]
    public async Task A_renamed_service_skips_and_undoes_its_earlier_step()
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        await using var before = Create(bank, _shop);
        await using var after = Create(bank, _shop with { Service = "store" });
        var call = Bank.NewCall();

        await before.Tester.CallStepAsync<int, Withdraw>(30, call);
        await after.Tester.CallStepAsync<int, Withdraw>(30, call);
        await after.AssertAsync(70);

        await after.Tester.CallStepAsync<int, Withdraw>(30, Bank.UndoOf(call));
        await after.AssertAsync(100);
    }

    private static TestedBank Create(Bank bank, NameScope scope) => new(bank, services => services.AddSingleton(scope));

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
