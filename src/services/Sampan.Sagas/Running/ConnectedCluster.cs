namespace Sampan.Running;

/// <summary>The requests by the connection of the program.</summary>
internal sealed class ConnectedCluster(EtcdConnection connection) : ISagaCluster
{
    /// <summary>
    /// How many sagas are read at a time. Each can have an input of 64 KB, and a member has 5 seconds for an answer.
    /// </summary>
    public const int PageKeysMax = 500;

    /// <summary>The session that owns the sagas which are written; null for other writes.</summary>
    public EtcdSession? Session { get; init; }

    /// <inheritdoc/>
    public Task<EtcdKeys> ReadAsync(EtcdRange range, CancellationToken stop) =>
        connection.ReadAsync(range, PageKeysMax, connection.Limits, stop);

    /// <inheritdoc/>
    public async Task<EtcdTransactionResult> WriteAsync(EtcdTransaction transaction, CancellationToken stop)
    {
        try
        {
            return await connection.CommitAsync(transaction, stop).ConfigureAwait(false);
        }
        catch (EtcdException exception) when (exception.Message is "etcdserver: user name is empty")
        {
            // Renewals of a lease need no user. The instance would keep its sagas, and could never continue them.
            Session?.Lose("the cluster now requires a user; set UserName and Password");
            throw;
        }
    }

    /// <inheritdoc/>
    public Task<long> GrantLeaseAsync(TimeSpan ttl, CancellationToken stop) => connection.GrantLeaseAsync(ttl, stop);
}
