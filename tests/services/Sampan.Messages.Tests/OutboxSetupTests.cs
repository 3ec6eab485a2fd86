using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Sampan.Messages.Tests.Fixture;
using Sampan.Outbox;
using Sampan.TestSupport.Levels;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: with other options, addresses or rights, the outbox works or says what it needs.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class OutboxSetupTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    [Fact]
    public async Task A_test_can_replace_the_options_of_the_context()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        var services = OutboxApp.Add(queue).AddDbContext<BankContext>(options => options.UseNpgsql());
        services.RemoveAll<IDbContextOptionsConfiguration<BankContext>>();
        await using var app = services.AddDbContext<BankContext>(options => OutboxApp.Configure(options, bank))
            .BuildServiceProvider();

        await app.UseAsync(context => context.SendAsync("paid"));

        Assert.Single(await OutboxApp.TakeAsync(bank));
    }

    [Fact]
    public async Task A_changed_address_is_accepted_unless_only_the_caller_has_it()
    {
        var (bank, own) = (await databases.CreateAsync(Access.SqliteContext), new AsyncLocal<Bank>());
        await using var app = OutboxApp.Add(queue)
            .AddDbContext<BankContext>(options => OutboxApp.Configure(options, own.Value ?? bank))
            .BuildServiceProvider();
        await app.UseAsync(context => context.SendAsync("before"));

        bank = await databases.CreateAsync(Access.SqliteContext);
        await app.UseAsync(context => context.SendAsync("after"));
        Assert.Single(await OutboxApp.TakeAsync(bank));

        own.Value = await databases.CreateAsync(Access.SqliteContext);
        await Assert.ThrowsAsync<InvalidOperationException>(() => app.UseAsync(context => context.SendAsync("lost")));
    }

    [PostgresFact]
    public async Task The_error_for_missing_rights_has_all_statements_that_are_needed()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        await bank.ExecuteAsync("create role clerk; revoke create on schema public from public");
        var limited = bank.With("Options=-c role=clerk");
        await using var app = OutboxApp.Create(queue, limited);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => app.UseAsync(context => context.SendAsync("refused")));

        await bank.ExecuteAsync(refusal.Message.Split("run: ")[1].Replace("USER", "clerk", StringComparison.Ordinal));

        await app.UseAsync(context => context.SendAsync("paid"));
        await using var connection = limited.Connect();
        await connection.OpenAsync();
        var time = TimeProvider.System;
        var pass = new RelayPass(new Backlog(Targets.Each(_ => Task.CompletedTask), time, default), time, default);
        await pass.RunAsync(connection);
        Assert.Single(pass.Sent);
    }

    [PostgresFact]
    public async Task A_sweep_of_a_database_without_the_table_causes_no_error()
    {
        await using var connection = (await databases.CreateAsync(Access.PostgresContext)).Connect();
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        var table = new OutboxTable(connection, transaction, default);

        Assert.Null(await table.ReadBoundsAsync());

        // An error would have aborted the transaction.
        Assert.Equal(1, await table.Sql.ReadNumberAsync("select 1"));
    }
}
