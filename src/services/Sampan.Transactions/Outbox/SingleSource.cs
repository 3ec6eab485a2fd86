using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Outbox;

/// <summary>The outbox in one database.</summary>
internal sealed class SingleSource : IOutboxSource
{
    private readonly IServiceProvider _services;
    private readonly Func<IServiceProvider, DbConnection> _connect;
    private readonly KnownAddresses _addresses = new();

    /// <summary>Creates it without a connection. The first message reads the address of the database.</summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="connect">Returns a closed connection for a scope.</param>
    /// <param name="name">The name of the database in the log and in alarms.</param>
    public SingleSource(IServiceProvider services, Func<IServiceProvider, DbConnection> connect, string name)
    {
        _services = services;
        _connect = connect;
        Names = [name];
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Names { get; }

    /// <inheritdoc/>
    public SqlDialect? Dialect { get; init; }

    /// <inheritdoc/>
    public string? Find(DbConnection connection) => _addresses.Contains(connection) ? Names[0] : null;

    /// <inheritdoc/>
    public void Refresh()
    {
        using var scope = _services.CreateScope();
        using var connection = _connect(scope.ServiceProvider);
        _addresses.Add(connection);
    }

    /// <inheritdoc/>
    public async Task UseAsync(string name, Func<DbConnection, Task> work, CancellationToken stop)
    {
        var scope = _services.CreateAsyncScope();
        await using var ending = scope.ConfigureAwait(false);
        var connection = _connect(scope.ServiceProvider);
        await using var closing = connection.ConfigureAwait(false);
        await connection.OpenAsync(stop).ConfigureAwait(false);
        await work(connection).ConfigureAwait(false);
    }
}
