namespace Sampan.Persistence;

/// <summary>
/// The client with which all sagas of a process reach the key-value store. That of the application can belong to
/// another cluster. It connects with the first request. Any thread.
/// </summary>
internal sealed class SagaConnection : IDisposable
{
    // The first request creates the groups of the store, which need an election.
    private static readonly TimeSpan _timeoutMin = TimeSpan.FromSeconds(5);

    private readonly SampanClient _client;

    /// <summary>Creates the client for the cluster of a connection.</summary>
    public SagaConnection(EtcdConnection cluster)
    {
        var timeout = cluster.Options.RequestTimeout;
        _client = new SampanClient(
            ClusterClient.OptionsOf(cluster) with { RequestTimeout = timeout > _timeoutMin ? timeout : _timeoutMin });
        Storage = new ClusterStorage(_client.KeyValues());
    }

    /// <summary>The store.</summary>
    public ISagaStorage Storage { get; }

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();
}
