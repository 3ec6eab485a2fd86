using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Outbox;
using Sampan.SqlTransactions;

namespace Sampan;

/// <summary>Adds the transactions of a <see cref="DbContext"/>, with their inbox and outbox.</summary>
public static class TransactionContextExtensions
{
    /// <summary>
    /// Adds the transactions of a context of <c>AddDbContext</c> or <c>AddShardedDbContext</c>. Handlers and steps use
    /// them with <see cref="TransactionalAttribute{TDatabase}"/>, and requests with
    /// <see cref="Transactions{TDatabase}"/>. The model of the context does not change.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="configure">Changes the isolation level, the dialect or the retention of the inbox.</param>
    public static IServiceCollection AddTransactions<TContext>(
        this IServiceCollection services, Action<SampanTransactionOptions>? configure = null)
        where TContext : DbContext
    {
        var options = SampanTransactionOptions.From(configure);
        ContextObserver.Start();
        return services
            .AddDatabase<TContext>(options, _ => new ContextDatabase<TContext>(), ContextSource<TContext>.Create)
            .AddKeyedSingleton<SampanTransactionOptions>(typeof(TContext), options)
            .ConfigureDbContext<TContext>(HoldConflictLogs);
    }

    private static void HoldConflictLogs(IServiceProvider provider, DbContextOptionsBuilder context)
    {
        var core = context.Options.FindExtension<CoreOptionsExtension>();
        if (core?.InternalServiceProvider is null
            && (core?.LoggerFactory ?? provider.GetService<ILoggerFactory>()) is { } logs)
        {
            context.UseLoggerFactory(new ConflictLogs(logs));
        }
    }
}
