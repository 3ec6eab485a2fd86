using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Logging;
using Sampan.Claims;
using Sampan.Json;
using Sampan.Orders;
using Sampan.Persistence;
using Sampan.Records;
using Sampan.Requests;
using Sampan.Running;
using Sampan.Steps;
using Sampan.Tenants;
using Sampan.Transactional;

namespace Sampan;

/// <summary>Adds sagas to a program. Call <c>AddSampanServices</c> or <c>AddEtcdClient</c> too.</summary>
public static class SampanSagaExtensions
{
    /// <summary>
    /// Adds a saga: steps in several services, which all take effect or are undone. The cluster stores them, and all
    /// instances of the application execute them.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddSaga&lt;Transfer&gt;("transfer", saga => saga
    ///     .Post("withdraw", "http://bank-a/withdraw", undo: "http://bank-a/refund")
    ///     .Post("deposit", "http://bank-b/deposit"));
    ///
    /// var result = await saga.RunAsync(transfer, stop);
    /// </code>
    /// </example>
    /// <typeparam name="T">The input of the saga. Each saga has its own type.</typeparam>
    /// <param name="services">The services of the program.</param>
    /// <param name="name">The name. Alarms and commands use it, and later versions of the program keep it.</param>
    /// <param name="configure">Adds the steps.</param>
    /// <exception cref="ArgumentException">The name, a step or a setting is wrong.</exception>
    public static IServiceCollection AddSaga<T>(
        this IServiceCollection services, string name, Action<SagaBuilder<T>> configure)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(configure);
        if (!SagaKeys.IsName(name))
        {
            throw new ArgumentException($"The name of a saga is \"{name}\"; {SagaKeys.NameRule}.", nameof(name));
        }

        if (services.Any(service => service.ServiceType == typeof(Saga<T>)))
        {
            throw new ArgumentException(
                $"Another saga has the input {typeof(T).Name}. Give \"{name}\" a type of its own.",
                nameof(name));
        }

        if (services.Any(service => service.ImplementationInstance is SagaDefinition other
            && string.Equals(other.Name, name, StringComparison.Ordinal)))
        {
            throw new ArgumentException($"Two sagas have the name \"{name}\".", nameof(name));
        }

        var builder = new SagaBuilder<T>();
        configure(builder);
        var definition = builder.Build(name);
        AddSagaClient(services);
        TransactionServices.AddWorkContext(services);
        SagaOutbox.AddTo(services);
        foreach (var client in definition.Steps.Select(step => step.Http?.Client).OfType<string>())
        {
            StepClients.Add(services, client);
        }

        services.AddSingleton(definition).AddKeyedSingleton(name, definition);
        services.Configure<DeclaredNames>(names => names.All.Add(new DeclaredName(DeclaredName.Saga, name)));
        services.AddSingleton(provider => CreateOrders(definition, builder, provider));
        services.AddSingleton(provider => Create(definition, builder, provider));
        services.AddKeyedSingleton(name, (provider, _) => provider.GetRequiredService<Saga<T>>().Runner);
        services.AddSingleton(provider => provider.GetRequiredService<Saga<T>>().Host);
        return services.AddSingleton<IHostedService>(provider => provider.GetRequiredService<Saga<T>>().Host);
    }

    /// <summary>
    /// Makes endpoints work for the tenant of the saga that calls them. The tenant is read from a header, so the
    /// application starts only if the endpoints have an authorization policy or <c>AllowAnonymous</c>.
    /// </summary>
    public static TBuilder WithSagaTenant<TBuilder>(this TBuilder endpoints)
        where TBuilder : IEndpointConventionBuilder
    {
        AccessDecision.Require(endpoints, nameof(WithSagaTenant), "choose its tenant");

        // Parameters and controllers are created before a filter runs, and their constructors can read the tenant.
        endpoints.Add(endpoint =>
        {
            if (endpoint.RequestDelegate is { } next)
            {
                endpoint.RequestDelegate = async http =>
                {
                    using var entered = EnterTenant(http);
                    await next(http).ConfigureAwait(false);
                };
            }
        });

        // The tenant of the saga also replaces one that an earlier filter has chosen.
        return endpoints.AddEndpointFilter(async (context, next) =>
        {
            using var entered = EnterTenant(context.HttpContext);
            return await next(context).ConfigureAwait(false);
        });
    }

    /// <summary>Adds what all sagas of a program share.</summary>
    internal static void AddSagaClient(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(SagaConnection)))
        {
            return;
        }

        services.AddSingleton(provider => new SagaConnection(ClusterOf(provider)));
        services.TryAddSingleton(
            provider => SagaEnvironment.Of(ClusterOf(provider), provider.GetRequiredService<SagaConnection>().Storage));

        // The owner of a saga limits each call.
        services
            .AddHttpClient(HttpCall.ClientName, client => client.Timeout = Timeout.InfiniteTimeSpan)
            .ConfigurePrimaryHttpMessageHandler((handler, _) => StepClients.FollowNoRedirects(handler))
            .AddHttpMessageHandler(() => new SendTracker());
    }

    /// <summary>Creates what executes the sagas with one name.</summary>
    internal static SagaHost CreateHost(
        string name, ISagaCalls calls, TimeSpan timeLimit, TimeSpan keepResults, IServiceProvider provider)
    {
        var environment = provider.GetRequiredService<SagaEnvironment>();
        var logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Sagas");
        var hasDatabase = provider.GetServices<TransactionalDatabase>().Any();
        var store = new SagaStore(new(environment.Root, name), environment.Storage, environment.Warnings)
        {
            Keep = keepResults,
        };
        var host = new SagaHost(new SagaContext(name, environment, calls, keepResults, logger)
        {
            TimeLimit = timeLimit,
            Waits = hasDatabase && provider.GetService<SagaOutbox>() is not null ? new WaitRows(provider, store) : null,
        });
        environment.Metrics?.Add(name, host);
        return host;
    }

    /// <summary>Returns how a value is written that must not lose the properties of a derived type.</summary>
    internal static JsonTypeInfo<T> WholeTypeOf<T>(string subject, IServiceProvider provider) =>
        StepResultType.JsonOf<T>(
            DerivedValues.Watch(TypeOf<T>(provider).Options, DerivedValues.FindLostProperty, (input, loss) =>
                throw new ArgumentException($"{subject} would lack {loss}", nameof(input))));

    /// <summary>How the program writes the input as JSON: as its endpoints do.</summary>
    internal static JsonTypeInfo<T> TypeOf<T>(IServiceProvider provider) =>
        StepResultType.JsonOf<T>(StepResultType.OptionsOf(provider));

    private static IDisposable? EnterTenant(HttpContext http)
    {
        var tenants = http.RequestServices.GetService<CurrentTenant>() ?? throw new InvalidOperationException(
            "WithSagaTenant needs AddTenants, AddShardedNpgsql or AddShardedDbContext.");
        return Tenant.Parse(http.Request.Headers[SagaCall.TenantHeaderName]) is { } own ? tenants.Restore(own) : null;
    }

    private static EtcdConnection ClusterOf(IServiceProvider provider) =>
        provider.GetService<EtcdSharedSession>()?.Connection ?? throw new InvalidOperationException(
            "Sagas need the connection to a cluster: call AddSampanServices or AddEtcdClient too.");

    private static SagaOrders<T> CreateOrders<T>(
        SagaDefinition definition, SagaBuilder<T> builder, IServiceProvider provider)
    {
        var json = WholeTypeOf<T>($"The input of the saga \"{definition.Name}\"", provider);
        return new(
            definition, new(definition.Name, json, definition.HasCode), builder.CreateSelection(provider), provider);
    }

    private static Saga<T> Create<T>(SagaDefinition definition, SagaBuilder<T> builder, IServiceProvider provider)
    {
        var orders = provider.GetRequiredService<SagaOrders<T>>();
        var input = orders.Input;
        var environment = provider.GetRequiredService<SagaEnvironment>();
        var calls = new StepCalls(definition, provider, environment.Activities, environment.Time)
        {
            FindLoss = input.FindLoss,
            RewriteInput = input.Rewrite,
            FindAdded = record => builder.FindAddedSteps(record, input.Type),
            Tenants = provider.GetRequiredService<CurrentTenant>(),
        };
        if (definition.HasCode)
        {
            LossWarnings.RequireReadable($"the input of the saga {definition.Name}", input.Type);
        }

        var host = CreateHost(definition.Name, calls, definition.TimeLimit, definition.KeepResults, provider);
        return new Saga<T>(host, orders, provider);
    }
}
