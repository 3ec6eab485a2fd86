using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Transactional;

namespace Sampan;

/// <summary>Adds the transactions of the key-value store, with their inbox.</summary>
public static class SampanKeyTransactionExtensions
{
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
            .AddLoop<KeyTransaction>(
                services, provider => new KeyLoop(provider, provider.GetRequiredService<KeySettings>()))
            .AddKeyedSingleton(typeof(KeyTransaction), (provider, _) => store(provider))
            .AddSingleton(provider => new KeySettings(provider, prefix, retention))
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
