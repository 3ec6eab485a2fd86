using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Steps;
using Sampan.Transactional;

namespace Sampan;

/// <summary>Adds transactional steps to a service that sagas call.</summary>
public static class SampanStepExtensions
{
    /// <summary>
    /// Maps a URL for a step, its undo and its confirmation. The class needs a
    /// <see cref="TransactionalAttribute{TDatabase}"/>. The inbox runs each call once, skips the undo of a step that
    /// has not run, and refuses a step that arrives after its undo.
    /// </summary>
    /// <remarks>
    /// The application starts only if the endpoint has <c>RequireAuthorization</c> or <c>AllowAnonymous</c>. Its route
    /// group, an attribute of the class or a fallback policy can decide this too.
    /// </remarks>
    /// <typeparam name="T">
    /// The type that the JSON body is read as. A body that lacks a member gets status 400.
    /// </typeparam>
    /// <typeparam name="TStep">The class. Its parameters come from dependency injection.</typeparam>
    public static IEndpointConventionBuilder MapStep<
        T, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStep>(
        this IEndpointRouteBuilder endpoints, [StringSyntax("Route")] string pattern)
        where TStep : ISagaStep<T>
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var step = endpoints.MapPost(pattern, new StepEndpoint<T, TStep>(endpoints.ServiceProvider).AnswerAsync);
        step.WithMetadata(AccessDecision.AttributesOf(typeof(TStep)));
        return AccessDecision.Require(step, nameof(MapStep), $"run the step {typeof(TStep).Name}");
    }

    /// <summary>
    /// Adds transactions in the key-value store. Classes with <c>[Transactional&lt;KeyTransaction&gt;]</c> inject the
    /// <see cref="KeyTransaction"/>. Their messages and their new sagas commit with their keys.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="store">Returns the store. It is called once.</param>
    /// <param name="inboxPrefix">The beginning of the inbox's keys. The default is <c>sampan-inbox/</c>.</param>
    /// <param name="inboxRetention">How long the inbox remembers a call: from 30 days, the default, to 3,650.</param>
    public static IServiceCollection AddTransactions(
        this IServiceCollection services,
        Func<IServiceProvider, KeyValueStore> store,
        string? inboxPrefix = null,
        TimeSpan? inboxRetention = null)
    {
        ArgumentNullException.ThrowIfNull(store);
        var prefix = inboxPrefix ?? Base.NameScope.Inbox;
        ArgumentException.ThrowIfNullOrEmpty(prefix, nameof(inboxPrefix));
        var retention = KeyInbox.CheckRetention(inboxRetention ?? KeyInbox.KeepMin, nameof(inboxRetention));
        return TransactionalClasses
            .AddLoop<KeyTransaction>(services, provider => new KeyLoop(
                provider,
                provider.GetRequiredKeyedService<KeyValueStore>(typeof(KeyTransaction)),
                prefix,
                retention))
            .AddKeyedSingleton(typeof(KeyTransaction), (provider, _) => store(provider))
            .AddSingleton(provider => new KeyOrders(provider, prefix))
            .AddHostedService(provider => provider.GetRequiredService<KeyOrders>())
            .AddScoped<KeyLoop.Slot>()
            .AddScoped(scope => scope.GetRequiredService<KeyLoop.Slot>().Keys ?? throw new InvalidOperationException(
                "A KeyTransaction exists only in a class with [Transactional<KeyTransaction>], and in "
                + "Transactions<KeyTransaction>.RunAsync."));
    }

    /// <summary>
    /// Returns an object whose transactions run in another store than that of <c>AddTransactions</c>. Their messages
    /// go to the queue of that store's cluster. They cannot start or signal sagas.
    /// </summary>
    public static Transactions<KeyTransaction> WithStore(
        this Transactions<KeyTransaction> transactions, KeyValueStore store)
    {
        ArgumentNullException.ThrowIfNull(transactions);
        ArgumentNullException.ThrowIfNull(store);
        return transactions.WithKeys(store, inboxPrefix: null);
    }

    /// <summary>
    /// Returns an object whose inbox has another prefix than that of <c>AddTransactions</c>. A step, its confirmation
    /// and its undo need the same prefix.
    /// </summary>
    public static Transactions<KeyTransaction> WithInboxPrefix(
        this Transactions<KeyTransaction> transactions, string inboxPrefix)
    {
        ArgumentNullException.ThrowIfNull(transactions);
        ArgumentException.ThrowIfNullOrEmpty(inboxPrefix);
        return transactions.WithKeys(store: null, inboxPrefix);
    }
}
