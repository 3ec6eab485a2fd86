using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Outbox;

/// <summary>The outbox in the database of a context, which opens the connections with its interceptors.</summary>
internal sealed class ContextSource<TContext> : IOutboxSource
    where TContext : DbContext
{
    private readonly IServiceProvider _services;
    private readonly string _address;

    /// <summary>Reads the address of the database.</summary>
    public ContextSource(IServiceProvider services)
    {
        using var scope = (_services = services).CreateScope();
        var connection = scope.ServiceProvider.GetRequiredService<TContext>().Database.GetDbConnection();
        _ = OutboxDialect.Of(connection);
        _address = SingleSource.AddressOf(connection);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Names { get; } = [typeof(TContext).Name];

    /// <inheritdoc/>
    public string? Find(DbConnection connection) =>
        string.Equals(SingleSource.AddressOf(connection), _address, StringComparison.Ordinal) ? Names[0] : null;

    /// <inheritdoc/>
    public async Task UseAsync(string name, Func<DbConnection, Task> work, CancellationToken stop)
    {
        var scope = _services.CreateAsyncScope();
        await using var ending = scope.ConfigureAwait(false);
        var database = scope.ServiceProvider.GetRequiredService<TContext>().Database;
        await database.OpenConnectionAsync(stop).ConfigureAwait(false);
        try
        {
            await work(database.GetDbConnection()).ConfigureAwait(false);
        }
        finally
        {
            await database.CloseConnectionAsync().ConfigureAwait(false);
        }
    }
}
