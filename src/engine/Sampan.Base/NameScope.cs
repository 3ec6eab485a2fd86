namespace Sampan.Base;

/// <summary>
/// The owner of an application's default names. The root and the topic prefix are its environment. Stored data has
/// these names, so they never change.
/// </summary>
/// <param name="Root">The beginning of the environment's etcd keys.</param>
/// <param name="TopicPrefix">The beginning of its topics and consumer groups; empty if it has none.</param>
/// <param name="Service">The name of the service; null if the application has none.</param>
internal sealed record NameScope(string Root, string TopicPrefix, string? Service)
{
    /// <summary>The root of an application that states none.</summary>
    public const string DefaultRoot = "/sampan";

    /// <summary>The setting with the beginning of all names of topics and consumer groups.</summary>
    public const string PrefixSetting = "SampanServices:TopicPrefix";

    /// <summary>The beginning of the keys of all default caches.</summary>
    public const string Caches = "cache/";

    /// <summary>The beginning of the keys of the default inbox in the key-value store.</summary>
    public const string Inbox = "sampan-inbox/";

    /// <summary>The scope of an application that states nothing.</summary>
    public static NameScope Default { get; } = new(DefaultRoot, string.Empty, Service: null);

    /// <summary>Whether the application has set an empty prefix, to share the topics of all environments.</summary>
    public bool SharesTopics { get; init; }

    /// <summary>The name of the host's application. It owns the cache if there is no service.</summary>
    public string Application { get; init; } = string.Empty;

    /// <summary>Whether the application states neither a root nor a topic prefix.</summary>
    public bool IsDefaultEnvironment => Root is DefaultRoot && TopicPrefix.Length == 0;

    /// <summary>The name of the environment, without slashes and spaces.</summary>
    public string Environment => $"{Uri.EscapeDataString(Root)},{Uri.EscapeDataString(TopicPrefix)}";

    /// <summary>The beginning of the keys of the default cache.</summary>
    public string CachePrefix
    {
        get
        {
            // No service has a name that begins with '@'.
            var owner = Service ?? $"@{Uri.EscapeDataString(Application)}";
            return IsDefaultEnvironment ? $"{Caches}@{owner}/" : $"{Caches}@{owner},{Environment}/";
        }
    }

    /// <summary>Returns the scope of an application's settings.</summary>
    /// <param name="root">The root.</param>
    /// <param name="prefixSetting">The value of <see cref="PrefixSetting"/>; null if it is missing.</param>
    /// <param name="service">The name of the service, if any.</param>
    public static NameScope Of(string root, string? prefixSetting, string? service)
    {
        var prefix = prefixSetting?.Trim();
        return new(root, prefix ?? string.Empty, service) { SharesTopics = prefix is "" };
    }

    /// <summary>
    /// Returns the beginning of the keys in which an inbox records the consumer groups of a topic. No step has this
    /// name, because its '@' would be escaped.
    /// </summary>
    /// <param name="inbox">The beginning of the inbox's keys.</param>
    /// <param name="fullTopic">The topic with its prefix.</param>
    public static string GroupRecordsOf(string inbox, string fullTopic) => $"{inbox}@groups/{fullTopic}/";

    /// <summary>Throws if the application has another root, but has not chosen its topics.</summary>
    public void RequireTopics()
    {
        // A prefix that is derived from the root would silently abandon the topics of an existing service.
        if (Root is not DefaultRoot && TopicPrefix.Length == 0 && !SharesTopics)
        {
            throw new InvalidOperationException(
                $"The Root is {Root}, but {PrefixSetting} is missing, so all environments would share their "
                + "topics. Set a prefix such as \"staging-\", or \"\" to keep the shared topics.");
        }
    }

    /// <summary>Returns the full name of a topic. Every way to send calls this.</summary>
    /// <exception cref="InvalidOperationException">See <see cref="RequireTopics"/>.</exception>
    public string TopicOf(string topic)
    {
        RequireTopics();
        return TopicPrefix + topic;
    }

    /// <summary>
    /// Returns the name of the default scheduler of a service or an application. Another root already separates it
    /// from production, and a service there must keep its jobs when it adds the prefix that its topics require.
    /// </summary>
    public string SchedulerOf(string owner) =>
        Root is DefaultRoot && TopicPrefix.Length > 0 ? $"{owner}.{TopicPrefix}" : owner;

    /// <summary>Returns the full name of a consumer group; null if there is neither a group nor a service.</summary>
    /// <param name="stated">The group that the application has stated, if any.</param>
    public string? GroupOf(string? stated) => (stated ?? Service) is { } group ? TopicPrefix + group : null;
}
