namespace Sampan.Queue.Kafka.Connections;

/// <summary>Answers the connections of Kafka clients, and limits the memory of their requests. Any thread.</summary>
/// <param name="apis">The requests, except ApiVersions and those of the login.</param>
/// <param name="time">The clock, by which idle and stalled connections are closed.</param>
/// <param name="requestsBytesMax">The size of all requests in progress.</param>
internal sealed class KafkaService(IReadOnlyList<KafkaApi> apis, TimeProvider time, long requestsBytesMax)
{
    // An entry of a BatchOrder needs less memory than this.
    private const int OrderEntryBytes = 512;

    // Guards the table.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _unreadBytes = new(StringComparer.Ordinal);

    /// <summary>The requests, except ApiVersions and those of the login.</summary>
    public IReadOnlyList<KafkaApi> Apis => apis;

    /// <summary>The clock.</summary>
    public TimeProvider Time => time;

    /// <summary>The memory of the requests in progress.</summary>
    public ByteBudget Requests { get; } = new(requestsBytesMax);

    /// <summary>The memory of the largest requests. One of them could take all that the others have.</summary>
    public ByteBudget LargeRequests { get; } = new(requestsBytesMax / 2);

    /// <summary>Returns the largest batch that a topic accepts; null if the topic is not known.</summary>
    public Func<string, int?> FindBatchLimit { get; init; } = _ => null;

    /// <summary>The last batches of the producers of all connections.</summary>
    public BatchOrders Orders { get; } = new(Math.Max(BatchOrder.EntriesMax, requestsBytesMax / OrderEntryBytes));

    /// <summary>Returns the memory of responses that wait for their clients, and the IP address with most.</summary>
    public (long Bytes, string? Host) GetUnread()
    {
        lock (_gate)
        {
            return _unreadBytes.Count == 0
                ? default
                : (_unreadBytes.Values.Sum(), _unreadBytes.MaxBy(pair => pair.Value).Key);
        }
    }

    /// <summary>Adds to the memory of the responses that wait for the clients at an IP address.</summary>
    public void CountUnread(string host, long bytes)
    {
        lock (_gate)
        {
            _unreadBytes[host] = _unreadBytes.GetValueOrDefault(host) + bytes;
            if (_unreadBytes[host] == 0)
            {
                _unreadBytes.Remove(host);
            }
        }
    }

    /// <summary>
    /// Answers one connection until it ends. Returns why the server ended it; null if the client did, if it was idle,
    /// or if the server stops. The caller closes the stream.
    /// </summary>
    public Task<string?> ServeAsync(Stream stream, IKafkaCaller caller, string host, CancellationToken stopping) =>
        ServeAsync(stream, caller, host, listener: string.Empty, stopping);

    /// <summary>The same for a client that came through the listener with this name.</summary>
    public async Task<string?> ServeAsync(
        Stream stream, IKafkaCaller caller, string host, string listener, CancellationToken stopping)
    {
        using var connection = new KafkaConnection(this, stream, caller, host, stopping) { Listener = listener };
        return await connection.RunAsync().ConfigureAwait(false);
    }
}
