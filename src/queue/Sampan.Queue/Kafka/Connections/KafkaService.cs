namespace Sampan.Queue.Kafka.Connections;

/// <summary>Answers the connections of Kafka clients, and limits the memory of their requests. Any thread.</summary>
/// <param name="apis">The requests, except ApiVersions and those of the login.</param>
/// <param name="time">The clock, by which idle and stalled connections are closed.</param>
/// <param name="requestsBytesMax">The size of all requests in progress.</param>
internal sealed class KafkaService(IReadOnlyList<KafkaApi> apis, TimeProvider time, long requestsBytesMax)
{
    /// <summary>The requests, except ApiVersions and those of the login.</summary>
    public IReadOnlyList<KafkaApi> Apis => apis;

    /// <summary>The clock.</summary>
    public TimeProvider Time => time;

    /// <summary>The memory of the requests in progress.</summary>
    public ByteBudget Requests { get; } = new(requestsBytesMax);

    /// <summary>
    /// Answers one connection until it ends. Returns why the server ended it; null if the client did, if it was idle,
    /// or if the server stops. The caller closes the stream.
    /// </summary>
    public async Task<string?> ServeAsync(Stream stream, IKafkaCaller caller, string host, CancellationToken stopping)
    {
        using var connection = new KafkaConnection(this, stream, caller, host, stopping);
        return await connection.RunAsync().ConfigureAwait(false);
    }
}
