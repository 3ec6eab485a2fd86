using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messages.Tests.Transactional;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Tests the results that the inbox stores, and a dialect of the user.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class ResultTests(Databases databases)
{
    [Theory]
    [OnDatabases]
    public async Task Repeated_calls_get_the_first_result(Access access)
    {
        var (bank, call) = (await databases.CreateAsync(access), Bank.NewCall());
        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => CallAsync(bank, call, new string('x', 65_535)));
        Assert.StartsWith("The result of withdraw has 65,537 bytes", error.Message, StringComparison.Ordinal);

        var answers = await Task.WhenAll(Enumerable.Range(0, 4).Select(i => CallAsync(bank, call, $"票 {i}")));
        var first = Assert.Single(answers.Select(answer => answer.WriteResult?.Invoke(null)).Distinct());
        Assert.Matches("^票 [0-3]$", JsonSerializer.Deserialize<string>(first ?? string.Empty));

        // This is the stored format.
        Assert.Equal("done", await bank.ReadStateAsync(call));
        Assert.Equal(first, await bank.ReadStateAsync(new SagaCall(call.Saga, "withdraw/result")));
        await bank.CallAsync(Bank.UndoOf(call));
        Assert.Equal(422, (await CallAsync(bank, call, "late")).Status);

        var earlier = Bank.NewCall();
        await bank.CallAsync(earlier);
        Assert.Same(SagaAnswer.Done, await CallAsync(bank, earlier, "a second booking"));
    }

    [Theory]
    [InlineData(Access.SqliteConnection)]
    [InlineData(Access.SqliteContext)]
    public async Task A_user_can_add_a_database_without_an_outbox(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var app = new TestedBank(bank, configure: options => options.Dialect = CreateDialect());
        bank.Services = app.Tester.Services;
        var call = Bank.NewCall();

        await bank.CallAsync(call);
        await bank.CallAsync(call);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => app.CallAsync(Bank.NewCall()));

        Assert.Contains("no CreateOutboxSql", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("70", await bank.ReadBalanceAsync());
        Assert.Equal("2990-01-01", await bank.ReadAsync("select time from sampan_inbox"));
    }

    [Fact]
    public void A_dialect_with_an_outbox_must_state_its_lock()
    {
        var refusal = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddTransactions<BankContext>(
            options => options.Dialect = CreateDialect(SqlDialect.Sqlite.CreateOutboxSql)));

        Assert.Equal("LockSql", refusal.ParamName);
    }

    private static SqlDialect CreateDialect(string createOutboxSql = "") => new()
    {
        CreateInboxSql = "create table sampan_inbox (saga text, step text, state text, time text)",
        CreateOutboxSql = createOutboxSql,
        InsertInboxSql = "insert into sampan_inbox select @saga, @step, @state, '2990-01-01' "
            + "where not exists (select 1 from sampan_inbox where saga = @saga and step = @step)",
        NowSql = "'2991-01-01'",
        IsTableMissing = failure => failure.Message.Contains("no such table", StringComparison.Ordinal),
        IsConflict = _ => false,
    };

    private static Task<SagaAnswer> CallAsync(Bank bank, SagaCall call, string result) =>
        bank.AnswerAsync(call, _ => Task.FromResult(SagaAnswer.DoneWith(result)));
}
