using System.Runtime.CompilerServices;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sampan.Limits;

namespace Sampan;

/// <summary>Adds quotas that all instances of a program share.</summary>
public static class SampanQuotaExtensions
{
    // ASP.NET Core does not list the policies of its options, and AddQuota has no access to the services.
    private static readonly ConditionalWeakTable<RateLimiterOptions, List<string>> _policies = [];

    /// <summary>
    /// Adds a <see cref="QuotaRateLimiter"/> for each rule of a section, with the name of the rule as its key in
    /// dependency injection. A <c>PartitionedRateLimiter&lt;string&gt;</c> with the same key applies the rule to each
    /// name, such as a user. The rules can change while the program runs. Call <c>AddEtcdClient</c> before.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddSampanQuotas(builder.Configuration.GetSection("Quotas"));
    /// </code>
    /// </example>
    /// <param name="services">The services of the program.</param>
    /// <param name="section">
    /// The rules by their names, as in <c>Quotas:orders:PerSecond</c>. <see cref="QuotaOptions"/> has the settings.
    /// </param>
    public static IServiceCollection AddSampanQuotas(this IServiceCollection services, IConfiguration section)
    {
        if (!services.Any(service => service.ServiceType == typeof(EtcdConnection)))
        {
            throw new InvalidOperationException("AddSampanQuotas needs a cluster; call AddEtcdClient before it.");
        }

        if (services.Any(service => service.ServiceType == typeof(QuotaSet)))
        {
            throw new InvalidOperationException(
                "AddSampanQuotas can be called only once. Put all rules in one section.");
        }

        services.AddHealthChecks().AddCheck<QuotaSet>("sampan-quotas");
        return services.AddSampanLocks().AddCurrentTenant()
            .AddSingleton(provider => new QuotaSet(
                section,
                provider.GetRequiredService<EtcdConnection>(),
                provider.GetRequiredService<EtcdLockProvider>(),
                provider.GetService<ServiceName>()?.Value
                    ?? provider.GetService<IHostEnvironment>()?.ApplicationName ?? string.Empty,
                LoggerOf(provider)))
            .AddKeyedSingleton(
                KeyedService.AnyKey, (provider, name) => provider.GetRequiredService<QuotaSet>().Find($"{name}"))
            .AddKeyedSingleton<PartitionedRateLimiter<string>>(
                KeyedService.AnyKey,
                (provider, name) => new PartitionedQuota(provider.GetRequiredService<QuotaSet>(), $"{name}"))
            .AddSingleton<IHostedService>(provider => new QuotaService(
                provider.GetRequiredService<QuotaSet>(),
                section,
                provider.GetRequiredService<EtcdConnection>().Time,
                LoggerOf(provider))
            {
                Sources = section is IConfigurationSection
                    && provider.GetService<IConfiguration>() is IConfigurationRoot root
                        ? root.Providers.OfType<IReleaseChecks>()
                        : [],
                Policies = () => _policies.GetOrCreateValue(
                    provider.GetRequiredService<IOptions<RateLimiterOptions>>().Value),
            });
    }

    /// <summary>
    /// Adds a policy for <c>RequireRateLimiting</c> that applies the quota with the same name. Rejected requests get
    /// the status 429 and the header <c>Retry-After</c>. Then <see cref="RateLimiterOptions.OnRejected"/> is called.
    /// The rule of the quota comes from <see cref="AddSampanQuotas"/>, and the program calls <c>UseRateLimiter</c>.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddRateLimiter(limits => limits.AddQuota("orders"));
    /// app.UseRateLimiter();
    /// app.MapGet("/", () => "accepted").RequireRateLimiting("orders");
    /// </code>
    /// </example>
    /// <param name="options">The options of ASP.NET Core's rate limiting.</param>
    /// <param name="name">The name of the quota, such as <c>orders</c>.</param>
    public static RateLimiterOptions AddQuota(this RateLimiterOptions options, string name) =>
        options.AddQuota(name, _ => null);

    /// <summary>Adds such a policy that gives each partition, such as a user, the whole limit of the quota.</summary>
    /// <example>
    /// <code>
    /// builder.Services.AddRateLimiter(limits => limits.AddQuota("orders", QuotaPartitions.User));
    /// </code>
    /// </example>
    /// <param name="options">The options of ASP.NET Core's rate limiting.</param>
    /// <param name="name">The name of the quota, such as <c>orders</c>.</param>
    /// <param name="partition">
    /// Returns the partition of a request; see <see cref="QuotaPartitions"/>. Requests without one share one limit.
    /// Operators can see the result, so it must not be a secret.
    /// </param>
    public static RateLimiterOptions AddQuota(
        this RateLimiterOptions options, string name, Func<HttpContext, string?> partition)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(partition);
        _policies.GetOrCreateValue(options).Add(name);
        return options.AddPolicy(name, new QuotaPolicy(name, partition, options));
    }

    private static ILogger LoggerOf(IServiceProvider provider) =>
        provider.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.RateLimiting");
}
