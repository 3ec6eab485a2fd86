using Microsoft.EntityFrameworkCore;

namespace Sampan.SagaFaults.Tests.Programs;

/// <summary>The database of a bank: the balance of its only account, and each change of it.</summary>
internal sealed class BankContext(DbContextOptions<BankContext> options) : DbContext(options)
{
    /// <summary>What each bank has at the beginning.</summary>
    public const int FirstBalance = 1_000_000;

    /// <summary>The account.</summary>
    public DbSet<Account> Accounts => Set<Account>();

    /// <summary>The changes, in their order.</summary>
    public DbSet<Change> Changes => Set<Change>();

    /// <summary>Executes a step of a saga.</summary>
    public async Task<SagaAnswer> ChangeAsync(Transfer transfer, string step)
    {
        if (string.Equals(transfer.Refused, step, StringComparison.Ordinal))
        {
            return SagaAnswer.Refused($"no {step} today");
        }

        (await Accounts.SingleAsync()).Balance += Transfer.ChangeOf(step);
        Changes.Add(new Change { Saga = transfer.Id, Step = step });
        return SagaAnswer.Done;
    }

    /// <inheritdoc/>
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.Entity<Account>().HasData(new Account { Id = 1, Balance = FirstBalance });
}
