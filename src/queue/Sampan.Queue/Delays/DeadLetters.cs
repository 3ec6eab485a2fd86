using System.Globalization;
using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;

namespace Sampan.Queue.Delays;

/// <summary>The names of the topics for the messages that a consumer group could not handle.</summary>
internal static class DeadLetters
{
    /// <summary>The end of the name of a topic with dead letters.</summary>
    public const string Suffix = Topic.DeadSuffix;

    /// <summary>The end of the name of a topic with retries.</summary>
    public const string RetrySuffix = Topic.RetrySuffix;

    /// <summary>
    /// Returns the settings of a topic that is created by its first use. Those for dead letters and retries accept the
    /// large messages of the topic that they belong to.
    /// </summary>
    public static TopicSetting[] InheritSettings(string name, CatalogView view) =>
        view.FindInheritedLimit(name) is { } limit && Math.Min(limit, RecordBatch.LargeBytesMax) is var bytes
            ? [new(TopicSettings.MaxMessageBytes, bytes.ToString(CultureInfo.InvariantCulture))]
            : [];

    /// <summary>Whether a topic is one for dead letters.</summary>
    public static bool IsTopic(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>Whether a topic has dead letters or delayed messages, which move to other topics.</summary>
    public static bool HasWaitingMessages(Topic topic) => IsTopic(topic.Name) || DelayedTopic.Is(topic.Name);

    /// <summary>Returns the topic for the dead letters of a consumer group.</summary>
    public static string TopicOf(string topic, string group) => $"{topic}.{group}{Suffix}";

    /// <summary>Returns the topic from which a consumer group gets messages again.</summary>
    public static string RetryTopicOf(string topic, string group) => $"{topic}.{group}{RetrySuffix}";

    /// <summary>
    /// Returns a topic and a consumer group for which <see cref="TopicOf"/> gives this name, or null. Both can contain
    /// dots; this assumes that the consumer group has none.
    /// </summary>
    public static (string Topic, string Group)? Split(string name) =>
        name[..^Suffix.Length] is var both && both.LastIndexOf('.') is > 0 and var dot && dot < both.Length - 1
            ? (both[..dot], both[(dot + 1)..])
            : null;
}
