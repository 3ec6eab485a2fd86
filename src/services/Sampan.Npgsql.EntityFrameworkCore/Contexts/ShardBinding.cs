using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;
using Sampan.Sharding;

namespace Sampan.Contexts;

/// <summary>Ties a context to the database of one tenant. Like the context, it is not thread-safe.</summary>
internal sealed class ShardBinding(DbContext context, ShardedDataSource shards, Func<string?> key)
{
    private readonly IRelationalConnection _relational = context.GetService<IRelationalConnection>();
    private (string Shard, ReusedConnection Connection)? _first;
    private NpgsqlConnection? _given;

    /// <summary>The context.</summary>
    public DbContext Context => context;

    /// <summary>Whether the key is the name of a shard, which may be suspended.</summary>
    public bool IsKeyShard { get; init; }

    /// <summary>The connection to the database of a tenant that is not in the map yet.</summary>
    public NpgsqlConnection? NewDatabase { get; init; }

    /// <summary>The exception for a context that has no tenant.</summary>
    public static InvalidOperationException NoTenant(DbContext? context) => new(
        $"This {context?.GetType().Name} has no tenant. Use it in a scope for which the key function of "
        + "AddShardedDbContext returns a tenant, or create it with ShardedDbContextFactory.");

    /// <summary>Returns a closed connection. Without a tenant, it has no address, which is enough for tools.</summary>
    public NpgsqlConnection CreateConnection() => _given = NewDatabase
        ?? (!string.IsNullOrWhiteSpace(key()) && Resolve(isOpening: true) is var (shard, reused)
            ? shards.Router.CreateConnection(shard, reused)
            : new NpgsqlConnection());

    /// <summary>The synchronous form of <see cref="OpenAsync"/>.</summary>
    public void Open() => OpenAsync(isAsync: false, CancellationToken.None).AsTask().GetAwaiter().GetResult();

    /// <summary>Gives the context an open connection to the server that has the shard now.</summary>
    public async ValueTask OpenAsync(bool isAsync, CancellationToken cancellation)
    {
        var (shard, reused) = Resolve(isOpening: true);
        if (_relational.DbConnection != _given)
        {
            throw ForeignConnection();
        }

        try
        {
            var open = await shards.Router.OpenAsync(shard, isReadOnly: false, isAsync, reused, cancellation)
                .ConfigureAwait(false);
            if (open != _given)
            {
                Replace(open);
            }
        }
        catch (ShardNotFoundException exception) when (exception.IsRetryable)
        {
            // Npgsql's execution strategy retries this type.
            throw new TimeoutException(exception.Message, exception);
        }
    }

    /// <summary>Checks the tenant, and connects a command that EF Core created before it opened the shard.</summary>
    public void Prepare(DbCommand command)
    {
        var connection = _relational.DbConnection;
        if (NewDatabase is null && Resolve(isOpening: false).Connection.Database is var database
            && !string.Equals(connection.Database, database, StringComparison.Ordinal))
        {
            throw ForeignConnection();
        }

        command.Connection = connection;
    }

    /// <summary>Disposes the context's connection, and gives the context another one or none.</summary>
    public void Replace(NpgsqlConnection? connection)
    {
        // EF Core refuses to replace a broken connection that it still counts as open. Dispose resets that count.
        var timeout = _relational.CommandTimeout;
        _relational.Dispose();
        _relational.SetDbConnection(_given = connection, contextOwnsConnection: true);
        _relational.CommandTimeout = timeout;
    }

    private InvalidOperationException ForeignConnection() => new(
        $"The connection of this {context.GetType().Name} was replaced. SetDbConnection accepts only an open "
        + "connection to the database of the same tenant.");

    // A suspension refuses new connections, and lets running transactions finish.
    private (string Shard, ReusedConnection Connection) Resolve(bool isOpening)
    {
        var current = key();
        var shard = string.IsNullOrWhiteSpace(current) ? throw NoTenant(context)
            : IsKeyShard ? current
            : isOpening ? shards.ActiveShardOf(current) : shards.ShardOf(current);
        var first = _first ??= (shard, new ReusedConnection(shards.Router.RouteOf(shard).Database));
        return string.Equals(first.Shard, shard, StringComparison.Ordinal)
            ? first
            : throw new InvalidOperationException(
                $"This {context.GetType().Name} was used for shard \"{first.Shard}\", but its scope now selects "
                + $"\"{shard}\". Create a new scope for each tenant.");
    }
}
