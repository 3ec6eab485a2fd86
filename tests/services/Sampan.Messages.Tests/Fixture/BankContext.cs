using Microsoft.EntityFrameworkCore;

namespace Sampan.Messages.Tests.Fixture;

internal sealed class BankContext(DbContextOptions<BankContext> options) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();
}
