namespace Sampan.Queue.Kafka;

/// <summary>One request of a Kafka client, and its response. One caller at a time.</summary>
internal sealed class KafkaCall(short version, KafkaReader request, KafkaWriter response)
{
    /// <summary>The version of the request, and so of the response.</summary>
    public short Version => version;

    /// <summary>The fields of the request, after its header.</summary>
    public KafkaReader Request => request;

    /// <summary>The fields of the response, after its header.</summary>
    public KafkaWriter Response => response;

    /// <summary>What the caller may do.</summary>
    public required KafkaRights Rights { get; init; }

    /// <summary>The setting <c>client.id</c> of the client; empty if it has none.</summary>
    public string ClientId { get; init; } = string.Empty;

    /// <summary>The IP address of the client.</summary>
    public string ClientHost { get; init; } = string.Empty;
}
