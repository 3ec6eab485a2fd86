using System.Diagnostics.CodeAnalysis;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Claims;
using Sampan.Connections;
using Sampan.Locking;

namespace Sampan;

/// <summary>Adds locks and leader services to a program with a host. Call <c>AddEtcdClient</c> too.</summary>
public static class SampanLockExtensions
{
    // Each running shard has a watch, and Sampan accepts 4,096 calls of a connection.
    private const int ShardsMax = 1_024;

    /// <summary>
    /// Adds an <see cref="IDistributedLockProvider"/> whose locks are in the cluster. Call <c>AddEtcdClient</c> too.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddSampanLocks();
    ///
    /// await using var handle = await locks.AcquireLockAsync("payments/import", TimeSpan.FromSeconds(30));
    /// </code>
    /// </example>
    public static IServiceCollection AddSampanLocks(this IServiceCollection services)
    {
        services.TryAddSingleton(provider => new EtcdLockProvider(
            Require<EtcdConnection>(provider), Require<EtcdSharedSession>(provider)));
        services.TryAddSingleton<IDistributedLockProvider>(
            provider => provider.GetRequiredService<EtcdLockProvider>());
        return services;
    }

    /// <summary>
    /// Adds an <see cref="IDistributedLockProvider"/> whose locks are in the cluster, and changes the settings of
    /// leader services. Call <c>AddEtcdClient</c> too. Throws an <see cref="ArgumentException"/> for a wrong setting.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddSampanLocks(options => options.HandOverTime = TimeSpan.FromMinutes(2));
    /// </code>
    /// </example>
    public static IServiceCollection AddSampanLocks(
        this IServiceCollection services, Action<SampanLockOptions> configure)
    {
        var options = new SampanLockOptions();
        configure(options);
        options.Validate();
        return services.AddSampanLocks().AddSingleton(options);
    }

    /// <summary>
    /// Adds a background service that runs on one instance of the program at a time: the one that holds the lock with
    /// this name. Each time an instance acquires the lock, it creates a new object. It can have a constructor parameter
    /// of the type <see cref="Leadership"/>. Call <c>AddEtcdClient</c> too.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddLeaderService&lt;InvoiceSender&gt;("invoices");
    /// </code>
    /// </example>
    /// <remarks>
    /// The service is stopped when the lock is lost or the program stops. If it returns, the instance keeps the lock,
    /// so that no other instance repeats the work. If it fails, the instance releases the lock, and the host does what
    /// <c>HostOptions.BackgroundServiceExceptionBehavior</c> says. If the program registers itself for callers, the
    /// service starts after that, and is stopped before callers have changed to other instances.
    /// </remarks>
    /// <typeparam name="T">The background service.</typeparam>
    /// <param name="services">The services of the program.</param>
    /// <param name="name">The name of the lock. Each leader service has its own.</param>
    /// <param name="shards">
    /// With more than one shard, there is an object for each, and the instances run about the same number of them.
    /// <see cref="Leadership.Shard"/> is the number of an object's shard. When an instance joins or leaves, some shards
    /// move: one object is stopped, and another instance creates a new one. At most 1,024. If you change the number,
    /// the new shards start when all instances with the old number have stopped.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The name is empty, or another leader service has it, or the number of shards is wrong.
    /// </exception>
    public static IServiceCollection AddLeaderService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string name, int shards = 1)
        where T : BackgroundService
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (shards is < 1 or > ShardsMax)
        {
            throw new ArgumentOutOfRangeException(nameof(shards), shards, $"It must be from 1 to {ShardsMax}.");
        }

        if (services.Any(service => new LeaderName(name).Equals(service.ImplementationInstance)))
        {
            throw new ArgumentException($"name is \"{name}\"; another leader service has this name.", nameof(name));
        }

        services.AddSampanLocks().AddSingleton(new LeaderName(name));
        services.Configure<DeclaredNames>(names => names.All.Add(new DeclaredName(DeclaredName.Lock, name)));
        services.TryAddScoped<LeaderScope>();
        services.TryAddScoped(provider => provider.GetRequiredService<LeaderScope>().Leadership);
        services.TryAddScoped<T>();
        return services.AddSingleton<IHostedService>(provider =>
        {
            var locks = provider.GetRequiredService<EtcdLockProvider>();
            var scopes = provider.GetRequiredService<IServiceScopeFactory>();
            var logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Locks");
            var handOverTime = (provider.GetService<SampanLockOptions>() ?? new SampanLockOptions()).HandOverTime;
            locks.Metrics.Add(name, 0);
            var gate = new DivisionGate(locks, name, shards, typeof(T).Name, logger);
            return new LeaderRunner(stop => gate.RunAsync(RunAsync, stop), provider.GetService<InstanceLifetime>());

            Task RunAsync(CancellationToken stop)
            {
                if (shards == 1)
                {
                    return LoopOf(name, shard: 0).RunAsync(stop);
                }

                LeaderLoop<T>[] loops = [.. Enumerable.Range(0, shards).Select(one => LoopOf($"{name}:{one}", one))];
                return new ShardRunner<T>(locks.Find($"{name}:instances"), loops, logger).RunAsync(stop);
            }

            LeaderLoop<T> LoopOf(string @lock, int shard) =>
                new(name, locks.Find(@lock), shard, handOverTime, scopes, logger);
        });
    }

    private static T Require<T>(IServiceProvider provider) => provider.GetService<T>()
        ?? throw new InvalidOperationException("Locks need the connection to a cluster: call AddEtcdClient too.");
}
