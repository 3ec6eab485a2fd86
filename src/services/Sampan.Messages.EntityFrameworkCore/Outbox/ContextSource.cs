using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;

namespace Sampan.Outbox;

/// <summary>The outbox in the database of a context, which opens the connections with its interceptors.</summary>
internal sealed class ContextSource<TContext> : IOutboxSource
    where TContext : DbContext
{
    private readonly IServiceProvider _services;
    private readonly KnownAddresses _addresses = new();

    /// <summary>Reads the address of the database, and checks the change tracker.</summary>
    public ContextSource(IServiceProvider services)
    {
        using var scope = (_services = services).CreateScope();
        var context = scope.ServiceProvider.GetRequiredService<TContext>();
        var connection = context.Database.GetDbConnection();
        _ = OutboxDialect.Of(connection);
        _addresses.Add(connection);
        if (OutboxTracker.Of(context) is { } tracker)
        {
            tracker.Check();
        }
        else if (SampanOutboxExtensions.DefaultsOf(services).Has(DefaultCase.ContextWithoutOutbox))
        {
            // Otherwise only Send throws, because the application may use nothing but MessageOutbox.
            throw OutboxTracker.Missing(context);
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Names { get; } = [typeof(TContext).Name];

    /// <inheritdoc/>
    public string? Find(DbConnection connection) => _addresses.Contains(connection) ? Names[0] : null;

    /// <inheritdoc/>
    public void Refresh()
    {
        using var scope = _services.CreateScope();
        _addresses.Add(scope.ServiceProvider.GetRequiredService<TContext>().Database.GetDbConnection());
    }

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
