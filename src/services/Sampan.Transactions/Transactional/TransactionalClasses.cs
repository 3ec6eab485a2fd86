using System.Data;
using System.Text.Json;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Sampan.Idempotency;
using Sampan.Inbox;
using Sampan.Outbox;
using Sampan.Tenants;

namespace Sampan.Transactional;

/// <summary>
/// Connects the classes that have a <see cref="TransactionalAttribute{TDatabase}"/> with their loops.
/// </summary>
internal static class TransactionalClasses
{
    /// <summary>Adds the loop of a database, and its <see cref="Transactions{TDatabase}"/>.</summary>
    public static IServiceCollection AddLoop<TDatabase>(
        IServiceCollection services, Func<IServiceProvider, ITransactionLoop> create)
        where TDatabase : class
    {
        if (services.Any(service => service.ServiceType == typeof(Transactions<TDatabase>)))
        {
            throw new InvalidOperationException(
                $"AddTransactions was already called for {typeof(TDatabase).Name}. Call it once for each type.");
        }

        TransactionServices.AddWorkContext(services);
        RefusalResponses.AddTo(services);
        OutboxServices.AddReferencedPackage(services);
        services.AddLogging().TryAddScoped<CallerScope>();
        AddIdempotency(services);
        return services
            .AddSingleton(new TransactionalDatabase(typeof(TDatabase)))
            .AddKeyedSingleton(typeof(TDatabase), (provider, _) => create(provider))
            .AddTransient(caller => new Transactions<TDatabase>(caller));
    }

    /// <summary>Returns what a class or its nearest base class states; null if it is not transactional.</summary>
    public static ITransactional? Find(Type type)
    {
        for (var one = type; one is not null; one = one.BaseType)
        {
            var stated = one.GetCustomAttributes(inherit: false).OfType<ITransactional>().ToList();
            if (stated.Count > 1)
            {
                throw new InvalidOperationException(
                    $"{one.Name} has {stated.Count} [Transactional] attributes, but a transaction has one database.");
            }

            if (stated.Count == 1)
            {
                return stated[0];
            }
        }

        return null;
    }

    /// <summary>Returns the loop of a database.</summary>
    public static ITransactionLoop LoopOf(IServiceProvider services, Type database) =>
        services.GetKeyedService<ITransactionLoop>(database)
        ?? throw new InvalidOperationException(
            $"A class has [Transactional<{database.Name}>], but AddTransactions was not called for {database.Name}.");

    /// <summary>Returns the loop and the level of a class; null if it is not transactional.</summary>
    public static (ITransactionLoop Loop, IsolationLevel Isolation)? Bind(IServiceProvider services, Type type)
    {
        if (Find(type) is not { } stated)
        {
            return null;
        }

        var loop = LoopOf(services, stated.Database);
        return (loop, loop.Resolve(stated.Isolation));
    }

    /// <summary>Throws if dependency injection has returned a transactional class for a type that is not.</summary>
    public static void RequirePlain(Type declared, Type actual)
    {
        if (actual != declared && Find(actual) is not null)
        {
            throw new InvalidOperationException(
                $"{actual.Name} has [Transactional], but it was added as {declared.Name}, so it would run without a "
                + $"transaction. Add {actual.Name} itself as the handler or the step.");
        }
    }

    private static void AddIdempotency(IServiceCollection services)
    {
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, SentBodies>());
        services.TryAddSingleton(provider => new Arrivals(provider));
        services.TryAddSingleton(provider => new RequestValues(JsonOf(provider)));
        services.TryAddSingleton(provider => new StoredResults(JsonOf(provider)));

        static JsonSerializerOptions JsonOf(IServiceProvider provider) =>
            provider.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions;
    }
}
