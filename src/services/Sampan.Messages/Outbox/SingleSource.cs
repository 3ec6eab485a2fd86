using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Outbox;

/// <summary>The outbox in one database.</summary>
internal sealed class SingleSource : IOutboxSource
{
    // The settings that select a database, each with its other names.
    private static readonly string[][] _settings =
    [
        ["host", "server", "data source", "datasource", "filename", "address"], ["port"],
        ["database", "db", "initial catalog"], ["search path", "searchpath"],
    ];

    private readonly IServiceProvider _services;
    private readonly Func<IServiceProvider, DbConnection> _connect;
    private readonly string _address;

    /// <summary>Reads the address of the database.</summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="connect">Returns a closed connection for a scope.</param>
    public SingleSource(IServiceProvider services, Func<IServiceProvider, DbConnection> connect)
    {
        (_services, _connect) = (services, connect);
        using var scope = services.CreateScope();
        using var connection = connect(scope.ServiceProvider);
        _ = OutboxDialect.Of(connection);
        (_address, Names) = (AddressOf(connection), [connection.Database]);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Names { get; }

    /// <inheritdoc/>
    public string? Find(DbConnection connection) =>
        string.Equals(AddressOf(connection), _address, StringComparison.Ordinal) ? Names[0] : null;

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

    /// <summary>Returns the settings of a connection that select its database.</summary>
    public static string AddressOf(DbConnection connection)
    {
        var values = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        return string.Join(
            ';', _settings.Select(names => Array.Find(names, values.ContainsKey) is { } name ? values[name] : null));
    }
}
