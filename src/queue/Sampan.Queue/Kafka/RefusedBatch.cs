namespace Sampan.Queue.Kafka;

/// <summary>A batch that was not acknowledged.</summary>
/// <param name="Topic">The name of the topic, as the client has sent it.</param>
/// <param name="Partition">The number of the partition.</param>
/// <param name="Error">The cause. The client can get another error for it: see <see cref="SequenceGaps"/>.</param>
/// <param name="Message">What the error alone does not say, or null.</param>
internal sealed record RefusedBatch(string Topic, int Partition, KafkaError Error, string? Message)
{
    /// <inheritdoc cref="KafkaCall.ClientId"/>
    public required string ClientId { get; init; }

    /// <inheritdoc cref="KafkaCall.ClientHost"/>
    public required string ClientHost { get; init; }

    /// <summary>The ID of the producer; -1 if it is not idempotent, or if the batch is damaged.</summary>
    public required long Producer { get; init; }

    /// <summary>The sequence number of the first message; -1 in the same cases.</summary>
    public required int Sequence { get; init; }
}
