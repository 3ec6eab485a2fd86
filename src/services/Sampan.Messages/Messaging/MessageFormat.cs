using System.Text.Json;
using Confluent.Kafka;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Sampan.Base;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>The settings with which an application writes and reads messages. They need no cluster.</summary>
internal sealed class MessageFormat
{
    /// <summary>The setting with the beginning of all names of topics and consumer groups.</summary>
    public const string PrefixSetting = NameScope.PrefixSetting;

    /// <summary>The largest batch that a topic can allow.</summary>
    public const int BatchBytesMax = (64 << 20) + (64 << 10);

    /// <summary>The largest batch of a sender whose application has not changed it.</summary>
    public const int DefaultBatchBytes = 1 << 20;

    /// <summary>Reads the settings, or throws if one is wrong.</summary>
    public MessageFormat(IServiceProvider provider)
    {
        Scope = NameScopes.Of(provider);
        Scope.RequireTopics();
        if (Prefix.Length > 0)
        {
            TopicNames.Check(Prefix, PrefixSetting);
        }
        else if (Scope.Root is not NameScope.DefaultRoot)
        {
            Log.SharedTopics(SampanMessageExtensions.LoggerOf(provider), Scope.Root, PrefixSetting);
        }

        Json = StrictJson.From(provider.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions);
    }

    /// <summary>Names the topics and the consumer groups.</summary>
    public NameScope Scope { get; }

    /// <summary>The value of <see cref="PrefixSetting"/>; empty if there is none.</summary>
    public string Prefix => Scope.TopicPrefix;

    /// <summary>The options of the application's endpoints, which also refuse a value that lacks a member.</summary>
    public JsonSerializerOptions Json { get; }

    /// <summary>Returns the largest batch that the application's functions configure the sender for.</summary>
    public static int BatchBytesOf(IServiceProvider provider)
    {
        // The functions of the application can read settings that only the real client has.
        var hasChanges = provider.GetService<QueueClient.ProducerChange>() is not null;
        if (hasChanges && provider.GetService<EtcdSharedSession>() is not null)
        {
            return provider.GetRequiredService<QueueClient>().MessageBytesMax;
        }

        var config = new ProducerConfig { MessageMaxBytes = DefaultBatchBytes };
        foreach (var change in provider.GetServices<QueueClient.ProducerChange>())
        {
            change.Apply(config);
        }

        return Math.Min(config.MessageMaxBytes ?? 0, BatchBytesMax);
    }
}
