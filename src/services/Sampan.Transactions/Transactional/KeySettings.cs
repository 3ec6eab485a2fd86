using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Transactional;

/// <summary>What <c>AddTransactions</c> has stated for the key-value store. Any thread.</summary>
/// <param name="services">The services of the application.</param>
/// <param name="inboxPrefix">The beginning of the inbox's keys.</param>
/// <param name="retention">How long the inbox remembers a call.</param>
internal sealed class KeySettings(IServiceProvider services, string inboxPrefix, TimeSpan retention)
{
    /// <summary>The store. An embedded one may not exist before the application has started.</summary>
    public KeyValueStore Store => services.GetRequiredKeyedService<KeyValueStore>(typeof(KeyTransaction));

    /// <summary>The beginning of the inbox's keys.</summary>
    public string InboxPrefix => inboxPrefix;

    /// <summary>How long the inbox remembers a call.</summary>
    public TimeSpan Retention => retention;
}
