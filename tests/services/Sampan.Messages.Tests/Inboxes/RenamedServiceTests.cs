using System.Data.Common;
using System.Text.Json;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Base;
using Sampan.Inbox;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messages.Tests.Transactional;
using Sampan.Messaging;
using Sampan.SqlTransactions;
using Sampan.Testing;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Purpose: a renamed service does not handle its messages again, and a second service can start.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class RenamedServiceTests(Databases databases)
{
    private static readonly NameScope _billing = new("/live", "live-", "billing");
    private static readonly NameScope _accounting = _billing with { Service = "accounting" };

    [Fact]
    public void Only_a_new_group_of_a_recorded_handler_is_refused()
    {
        bool[] both = [false, true];
        var verdicts =
            from isRecorded in both
            from hasOther in both
            from hasMessages in both
            select $"{HandlerGroupName.Decide(isRecorded, hasOther, hasMessages)}";

        Assert.Equal("Record Record Refuse Record Accept Accept Accept Accept", string.Join(' ', verdicts));
    }

    [Theory]
    [OnDatabases(Only = "Connection")]
    public async Task The_start_and_the_first_message_are_refused_until_the_group_is_stated(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await RunAsync<Booking>(bank, _billing);
        await using (var cleaning = new TestedBank(bank))
        {
            await bank.ExecuteAsync("update sampan_inbox set time = '2020-02-03 04:05:06' where saga <> '17'");
            await cleaning.Tester.Services.GetServices<IHostedService>().OfType<InboxCleaner>().Single()
                .CleanAsync(CancellationToken.None);
        }

        var refusal = await Assert.ThrowsAsync<RenamedServiceException>(
            () => RunAsync<Booking>(bank, _accounting, handles: false));
        await Assert.ThrowsAsync<RenamedServiceException>(() => RunAsync<Booking>(bank, _accounting, starts: false));
        await RunAsync<Booking>(bank, _accounting, group: "billing");

        Assert.Contains("add .Group(\"billing\")", refusal.Message, StringComparison.Ordinal);
        Assert.StartsWith("70", await bank.ReadBalanceAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("billing", "legacy")]
    [InlineData("accounting", "billing")]
    public async Task A_handler_that_no_longer_states_its_group_is_refused(string service, string group)
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        await RunAsync<Booking>(bank, _billing, group: group);

        var refusal = await Assert.ThrowsAsync<RenamedServiceException>(
            () => RunAsync<Booking>(bank, _billing with { Service = service }));

        Assert.Contains($"add .Group(\"{group}\")", refusal.Message, StringComparison.Ordinal);
        Assert.StartsWith("70", await bank.ReadBalanceAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_handler_that_passes_its_inbox_itself_is_refused_too()
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        await RunAsync<Passing>(bank, _billing);

        await Assert.ThrowsAsync<RenamedServiceException>(() => RunAsync<Passing>(bank, _accounting));
    }

    [Fact]
    public async Task A_start_creates_no_table_but_records_the_group_of_an_existing_inbox()
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        await RunAsync<Booking>(bank, _billing, handles: false);
        Assert.Null(await bank.ReadAsync("select name from sqlite_master where name = 'sampan_inbox'"));

        await bank.ExecuteAsync(SqlDialect.Sqlite.CreateInboxSql);
        await RunAsync<Booking>(bank, _billing, handles: false);

        await Assert.ThrowsAsync<RenamedServiceException>(() => RunAsync<Booking>(bank, _accounting));
    }

    [Fact]
    public async Task Other_services_and_environments_can_use_the_database()
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        await RunAsync<Booking>(bank, _billing);
        await bank.ExecuteAsync(
            "insert into sampan_inbox (saga, step, state) values ('16', 'live-payments.live-older', 'done')");

        await RunAsync<Booking>(bank, _billing);
        await RunAsync<Passing>(bank, _accounting);
        await RunAsync<Booking>(bank, _accounting, group: "accounting");
        await RunAsync<Booking>(bank, _accounting, topic: "refunds");
        await RunAsync<Booking>(bank, new NameScope("/test", "test-", "accounting"));
        await RunAsync<Booking>(bank, _billing with { Service = "older" });

        // The second instance of billing, and the second handler in the group accounting, have skipped the message.
        Assert.StartsWith("-50", await bank.ReadBalanceAsync(), StringComparison.Ordinal);
    }

    // Starts an instance, which then gets the message 17.
    private static async Task RunAsync<THandler>(
        Bank bank,
        NameScope scope,
        string topic = "payments",
        string? group = null,
        bool starts = true,
        bool handles = true)
        where THandler : IMessageHandler<int>
    {
        await using var app = new TestedBank(bank, services => services.AddSingleton(scope));
        var stated = new HandlerSettings(topic) { Group = group };
        var settings = stated.Complete(scope, [stated]);
        var handler = new HandlerCall<int, THandler>(app.Tester.Services, JsonSerializerOptions.Web, settings);
        if (starts)
        {
            await new GroupCheck(handler, new ManualTime()).StartAsync(CancellationToken.None);
        }

        if (handles)
        {
            var message = new Message<byte[]?, byte[]?> { Value = [.. "30"u8], Headers = [] };
            var received = new ConsumeResult<byte[]?, byte[]?> { Message = message };
            MessageHeaders.Add(received.Message.Headers, MessageHeaders.Id, "17");
            await new Delivery(app.Tester.Services, received, settings.Name, attempt: 1)
                .CallAsync([handler], CancellationToken.None);
        }
    }

    [Transactional<DbConnection>]
    private sealed class Booking(IServiceProvider scope) : IMessageHandler<int>
    {
        public Task HandleAsync(ReceivedMessage<int> message, CancellationToken stop) =>
            Bank.ExecuteAsync(scope, $"""update "Accounts" set "Balance" = "Balance" - {message.Value}""");
    }

    private sealed class Passing(Transactions<DbConnection> transactions) : IMessageHandler<int>
    {
        public Task HandleAsync(ReceivedMessage<int> message, CancellationToken stop) => transactions.RunAsync(
            message.Inbox,
            async (IServiceProvider scope) =>
            {
                await new Booking(scope).HandleAsync(message, stop);
                return SagaAnswer.Done;
            },
            stop);
    }
}
