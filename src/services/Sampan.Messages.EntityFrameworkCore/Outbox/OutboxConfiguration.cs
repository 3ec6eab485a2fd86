using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Sampan.Outbox;

/// <summary>
/// Adds the outbox to the options of contexts. It is registered as an open generic type, so it remains when a test
/// removes the configuration of its context.
/// </summary>
internal sealed class OutboxConfiguration<TContext>(IEnumerable<OutboxContext> contexts, TransactionEvents events)
    : IDbContextOptionsConfiguration<TContext>
    where TContext : DbContext
{
    /// <inheritdoc/>
    public void Configure(IServiceProvider serviceProvider, DbContextOptionsBuilder optionsBuilder)
    {
        // A context without an outbox can end a transaction that it shares with another context.
        optionsBuilder.AddInterceptors(events);
        if (contexts.Any(context => context.Type == typeof(TContext)))
        {
            OutboxTracker.AddTo(optionsBuilder);
        }
    }
}
