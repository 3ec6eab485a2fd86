namespace Sampan.Queue.Catalog;

/// <summary>A setting of a topic, with Kafka's name.</summary>
/// <param name="Name">The name, such as <c>retention.ms</c>.</param>
/// <param name="Value">The value as text.</param>
internal sealed record TopicSetting(string Name, string Value);
