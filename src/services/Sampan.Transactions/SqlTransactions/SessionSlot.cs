using System.Data.Common;

namespace Sampan.SqlTransactions;

/// <summary>The scoped service from which the classes of an attempt get its connection and its transaction.</summary>
internal sealed class SessionSlot : IAsyncDisposable, IDisposable
{
    private bool _isConnecting;

    /// <summary>The connection to a shard, which this scope owns.</summary>
    public DbConnection? Connection { get; set; }

    /// <summary>The transaction; null outside of transactional code.</summary>
    public DbTransaction? Transaction { get; set; }

    /// <summary>Calls the application's function for a connection.</summary>
    public TConnection Connect<TConnection>(Func<IServiceProvider, TConnection> connect, IServiceProvider scope)
    {
        if (_isConnecting)
        {
            throw new InvalidOperationException(
                $"The function of AddTransactions asks the services for a {typeof(TConnection).Name}, but is itself "
                + "what creates that service. Create the connection with new, or with the data source.");
        }

        _isConnecting = true;
        try
        {
            return connect(scope);
        }
        finally
        {
            _isConnecting = false;
        }
    }

    /// <summary>Returns the connection to the shard, or throws outside of transactional code.</summary>
    public DbConnection RequireConnection() => Connection ?? throw Missing(nameof(DbConnection));

    /// <summary>Returns the transaction, or throws outside of transactional code.</summary>
    public DbTransaction RequireTransaction() => Transaction ?? throw Missing(nameof(DbTransaction));

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Connection?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => Connection?.Dispose();

    private static InvalidOperationException Missing(string service) => new(
        $"This scope has no {service}. It exists only in a class with [Transactional], and in Transactions.RunAsync.");
}
