using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Sampan.Messages.Tests.Fixture;
using Sampan.SqlTransactions;
using Sampan.TestSupport.Levels;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>The table in databases with different rights and schemas.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class InboxTableTests(Databases databases)
{
    [Theory]
    [OnDatabases]
    public async Task The_first_calls_can_come_at_the_same_time(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            await Task.Yield();
            await bank.CallAsync(Bank.NewCall(), () => throw new SagaRefusedException("no"));
        }));
        Assert.Equal("8", await bank.ReadAsync("select count(*) from sampan_inbox"));
    }

    [PostgresFact]
    public async Task Another_process_can_create_the_table_at_the_same_moment()
    {
        var bank = await databases.CreateAsync(Access.PostgresConnection);
        await using var other = bank.Connect();
        await other.OpenAsync();
        await using var transaction = await other.BeginTransactionAsync();
        await using var create = other.CreateCommand();
        create.CommandText = SqlDialect.Postgres.CreateInboxSql;
        await create.ExecuteNonQueryAsync();

        var call = bank.CallAsync(Bank.NewCall());
        await bank.UntilOneWaitsAsync();
        await transaction.CommitAsync();
        Assert.Same(SagaAnswer.Done, await call);
        Assert.Equal("70", await bank.ReadBalanceAsync());
    }

    // PostgreSQL looks for the table, then for its row type, and then inserts both into its catalogs. The error depends
    // on the step before which the other process commits. A test cannot pause between them, so a trigger reports it.
    [PostgresFact]
    public async Task Another_process_can_create_the_table_between_the_checks_of_PostgreSQL()
    {
        foreach (var error in new[] { "duplicate_table", "duplicate_object", "unique_violation" })
        {
            var bank = await databases.CreateAsync(Access.PostgresContext);
            await bank.ExecuteAsync(
                $"""
                create function lose() returns event_trigger language plpgsql as $$ begin
                    if not pg_try_advisory_xact_lock(1) then
                        perform pg_advisory_xact_lock(1);
                        raise {error};
                    end if;
                end $$;
                create event trigger lose on ddl_command_start execute function lose();
                """);
            await using var other = bank.Connect();
            await other.OpenAsync();
            await using var transaction = await other.BeginTransactionAsync();
            await using var create = other.CreateCommand();
            create.CommandText = SqlDialect.Postgres.CreateInboxSql;
            await create.ExecuteNonQueryAsync();

            var call = bank.CallAsync(Bank.NewCall());
            await bank.UntilOneWaitsAsync();
            await transaction.CommitAsync();
            Assert.Same(SagaAnswer.Done, await call);
        }
    }

    [PostgresFact]
    public async Task A_type_with_the_name_of_the_table_is_reported()
    {
        var bank = await databases.CreateAsync(Access.PostgresConnection);
        await bank.ExecuteAsync("create domain sampan_inbox as text");
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => bank.CallAsync(Bank.NewCall()));
        Assert.Equal("42710", Assert.IsType<PostgresException>(error.InnerException).SqlState);
    }

    [PostgresFact]
    public async Task Without_the_right_to_create_a_table_the_error_has_the_commands()
    {
        foreach (var access in new[] { Access.PostgresConnection, Access.PostgresContext })
        {
            var owner = await databases.CreateAsync(access);
            var user = $"teller{access}".ToLowerInvariant();
            await owner.ExecuteAsync($"""create user {user}; grant select, update on "Accounts" to {user}""");
            var bank = owner.With($"Username={user}");
            var call = Bank.NewCall();

            var error = await Assert.ThrowsAsync<InvalidOperationException>(() => bank.CallAsync(call));
            var commands = error.Message[error.Message.IndexOf("create table", StringComparison.Ordinal)..];
            await owner.ExecuteAsync(SqlDialect.Postgres.CreateInboxSql);
            error = await Assert.ThrowsAsync<InvalidOperationException>(() => bank.CallAsync(call));
            Assert.EndsWith(commands, error.Message, StringComparison.Ordinal);

            await owner.ExecuteAsync(commands.Replace("USER", user, StringComparison.Ordinal));
            Assert.Same(SagaAnswer.Done, await bank.CallAsync(call));
            Assert.Equal("70", await owner.ReadBalanceAsync());
        }
    }

    [PostgresFact]
    public async Task The_search_path_selects_the_schema()
    {
        var owner = await databases.CreateAsync(Access.PostgresConnection);
        var bank = owner.With("Search Path=bank,public");
        await owner.ExecuteAsync("create schema bank");
        await bank.CallAsync(Bank.NewCall());
        Assert.Equal("1", await owner.ReadAsync("select count(*) from bank.sampan_inbox"));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => owner.With("Search Path=missing").CallAsync(Bank.NewCall()));
        Assert.IsAssignableFrom<PostgresException>(error.InnerException);
    }

    [Theory]
    [OnDatabases]
    public async Task Only_rows_without_a_change_for_30_days_are_deleted(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await CleanAsync(bank);

        var calls = new[] { Bank.NewCall(), Bank.NewCall(), Bank.NewCall() };
        foreach (var call in calls)
        {
            await bank.CallAsync(call);
        }

        await bank.ExecuteAsync(
            $"update sampan_inbox set time = '2020-02-03 04:05:06' where saga <> '{calls[0].Saga}'");
        await bank.CallAsync(Bank.UndoOf(calls[1]));
        await CleanAsync(bank);
        Assert.Equal("done", await bank.ReadStateAsync(calls[0]));
        Assert.Equal("undone", await bank.ReadStateAsync(calls[1]));
        Assert.Null(await bank.ReadStateAsync(calls[2]));
    }

    // Its row may have been deleted. If the undo did nothing, the saga would end with the effect of the step.
    [Theory]
    [OnDatabases]
    public async Task An_undo_after_30_days_needs_the_row_of_its_step(Access access)
    {
        var bank = await databases.CreateAsync(access);
        var start = new DateTimeOffset(2020, 2, 3, 4, 5, 6, TimeSpan.Zero);
        var step = new SagaCall(Guid.CreateVersion7(start).ToString(), "withdraw");
        await Assert.ThrowsAsync<InvalidOperationException>(() => bank.CallAsync(Bank.UndoOf(step)));
        await bank.CallAsync(step);
        Assert.Same(SagaAnswer.Done, await bank.CallAsync(Bank.UndoOf(step)));
        Assert.Equal("100", await bank.ReadBalanceAsync());
    }

    [Theory]
    [OnDatabases]
    public async Task The_rows_that_RunOnceAsync_of_0_4_has_written_count(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await bank.CallAsync(Bank.NewCall());
        var done = Bank.NewCall();
        var refused = Bank.NewCall();
        await bank.ExecuteAsync(
            $"""
            insert into sampan_inbox values ('{done.Saga}', 'withdraw', 'done', current_timestamp),
                ('{done.Saga}', 'withdraw/result', '7', current_timestamp),
                ('{refused.Saga}', 'withdraw', 'refused', current_timestamp)
            """);

        Assert.Equal("7", (await bank.CallAsync(done)).WriteResult?.Invoke(null));
        Assert.Equal(422, (await bank.CallAsync(refused)).Status);
        Assert.Equal("70", await bank.ReadBalanceAsync());
        await bank.CallAsync(Bank.UndoOf(refused));
        await bank.CallAsync(Bank.UndoOf(done));
        Assert.Equal("100", await bank.ReadBalanceAsync());
    }

    private static Task CleanAsync(Bank bank) =>
        bank.Services.GetServices<IHostedService>().OfType<InboxCleaner>().Single().CleanAsync(CancellationToken.None);
}
