using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Sampan.Outbox;
using Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;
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
        services.Remove(services.Single(one => one.ServiceType == typeof(IDbContextOptionsConfiguration<BankContext>)));
        await using var app = services.AddDbContext<BankContext>(options => OutboxApp.Configure(options, bank))
            .BuildServiceProvider();

        await app.UseAsync(context => context.SaveAsync("paid"));

        Assert.Single(await OutboxApp.TakeAsync(bank));
    }

    [Fact]
    public async Task A_change_tracker_that_ignores_messages_stops_the_start()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var other = bank.CreateContext();
        await using var deaf = OutboxApp.Add(queue).AddScoped(_ => bank.CreateContext()).AddOutbox<DeafContext>()
            .AddSingleton(other.ChangeTracker).AddDbContext<DeafContext>(options => OutboxApp.Configure(options, bank))
            .BuildServiceProvider();
        await using var plain = OutboxApp.Add(queue, "0.3").AddScoped(_ => bank.CreateContext()).BuildServiceProvider();

        Assert.Contains("EF Core 10", Assert.Throws<NotSupportedException>(() => Start(deaf)).Message);
        Assert.Contains("no outbox", Assert.Throws<InvalidOperationException>(() => Start(plain)).Message);

        static void Start(IServiceProvider app) => app.GetRequiredService<IStartupValidator>().Validate();
    }

    [Fact]
    public async Task A_changed_address_is_accepted_unless_only_the_caller_has_it()
    {
        var (bank, own) = (await databases.CreateAsync(Access.SqliteContext), new AsyncLocal<Bank>());
        await using var app = OutboxApp.Add(queue)
            .AddDbContext<BankContext>(options => OutboxApp.Configure(options, own.Value ?? bank))
            .BuildServiceProvider();
        await app.UseAsync(context => context.SaveAsync("before"));

        bank = await databases.CreateAsync(Access.SqliteContext);
        await app.UseAsync(context => context.SaveAsync("after"));
        Assert.Single(await OutboxApp.TakeAsync(bank));

        own.Value = await databases.CreateAsync(Access.SqliteContext);
        await Assert.ThrowsAsync<InvalidOperationException>(() => app.UseAsync(context => context.SaveAsync("lost")));
    }

    [PostgresFact]
    public async Task The_error_for_missing_rights_has_all_statements_that_are_needed()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        await bank.ExecuteAsync("create role clerk; revoke create on schema public from public");
        var limited = bank.With("Options=-c role=clerk");
        await using var app = OutboxApp.Create(queue, limited);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => app.UseAsync(context => context.SaveAsync("refused")));

        await bank.ExecuteAsync(refusal.Message.Split("run: ")[1].Replace("USER", "clerk", StringComparison.Ordinal));

        await app.UseAsync(context => context.SaveAsync("paid"));
        await using var connection = limited.Connect();
        await connection.OpenAsync();
        var time = TimeProvider.System;
        var pass = new RelayPass(new Backlog((_, _) => Task.CompletedTask, time, default), time, default);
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

    private sealed class DeafContext(DbContextOptions<DeafContext> options, ChangeTracker other) : DbContext(options)
    {
        public override ChangeTracker ChangeTracker => other;
    }
}
