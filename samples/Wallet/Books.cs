using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Sampan;

namespace Wallet;

internal sealed class Books(DbContextOptions<Books> options) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();

    public DbSet<Payment> Payments => Set<Payment>();

    public DbSet<Line> Lines => Set<Line>();
}

internal sealed class Ledger(Books books, IOutbox outbox)
{
    // The message is sent if and only if the new balance is committed.
    public async Task BookAsync(Order order, string owner, long amount, CancellationToken stop)
    {
        var account = await books.Accounts.FindAsync([owner], stop)
            ?? throw new SagaRefusedException($"{owner} has no account");
        account.Balance += account.Balance + amount >= 0 ? amount : throw new SagaRefusedException("not enough money");
        await outbox.SendAsync("bookings", new Line(owner, order.Id, amount), key: owner);
    }

    // Pays the withdrawn money to the payee, or back to the payer.
    public async Task EndAsync(Order order, string owner, SagaState state, CancellationToken stop)
    {
        var payment = await books.Payments
            .SingleAsync(one => one.Id == order.Id && one.State == SagaState.Running, stop);
        payment.State = state;
        await BookAsync(order, owner, order.Amount, stop);
    }
}

internal sealed record Account(string Id)
{
    public long Balance { get; set; }
}

internal sealed record Payment(string Id, string From, string To, long Amount)
{
    public SagaState State { get; set; } = SagaState.Running;

    public Order ToOrder() => new(Id, From, To, Amount);
}

internal sealed record Line(string Account, string Payment, long Amount, long Id = 0);

// These migrations are written by hand to keep the sample short.
[DbContext(typeof(Books))]
[Migration("20260101000000_Accounts")]
internal sealed class CreateAccounts : Migration
{
    protected override void Up(MigrationBuilder migration) => migration.Sql(
        """
        CREATE TABLE "Accounts" ("Id" text PRIMARY KEY, "Balance" bigint NOT NULL);
        CREATE TABLE "Payments" ("Id" text PRIMARY KEY, "From" text, "To" text, "Amount" bigint, "State" int);
        CREATE TABLE "Lines" ("Id" bigserial PRIMARY KEY, "Account" text, "Payment" text, "Amount" bigint);
        """);
}

[DbContext(typeof(Books))]
[Migration("20260201000000_Statements")]
internal sealed class IndexStatements : Migration
{
    protected override void Up(MigrationBuilder migration) => migration.CreateIndex("IX_Lines", "Lines", "Account");
}
