using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Sampan.Outbox;
using Sampan.SqlTransactions;
using Sampan.Transactional;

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
        services.TryAddSingleton(provider => new SessionInterceptor(provider.GetRequiredService<CurrentTransaction>()));
        return services
            .AddDatabase<TContext>(options, _ => new ContextDatabase<TContext>(), ContextSource<TContext>.Create)
            .AddKeyedSingleton<SampanTransactionOptions>(typeof(TContext), options)
            .ConfigureDbContext<TContext>(
                (provider, context) => context.AddInterceptors(provider.GetRequiredService<SessionInterceptor>()));
    }
}
