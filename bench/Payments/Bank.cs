using Microsoft.EntityFrameworkCore;

namespace Payments;

/// <summary>The context of all applications. Wolverine's generated code needs public types.</summary>
public sealed class Bank(DbContextOptions<Bank> options) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();

    /// <summary>Changes the balance with one statement, which is safe at <c>READ COMMITTED</c>.</summary>
    public Task UpdateAsync(Payment payment, CancellationToken stop) => Accounts
        .Where(account => account.Id == payment.Account)
        .ExecuteUpdateAsync(set => set.SetProperty(one => one.Balance, one => one.Balance + payment.Cents), stop);

    /// <summary>Reads the account and changes the entity, which needs <c>SERIALIZABLE</c>.</summary>
    public async Task ReadAndChangeAsync(Payment payment, CancellationToken stop) =>
        (await Accounts.SingleAsync(account => account.Id == payment.Account, stop)).Balance += payment.Cents;
}
