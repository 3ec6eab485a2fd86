using Sampan.Queue.Catalog;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>What a response says about the change of one topic.</summary>
internal readonly record struct TopicOutcome(KafkaError Error, string? Message, Topic? Topic = null);
