using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace Sampan.Contexts;

/// <summary>
/// Passes the connections and commands of each context to its <see cref="ShardBinding"/>. The options that all contexts
/// share name no database, so a context without a binding cannot reach any tenant.
/// </summary>
internal sealed class ShardInterceptor : DbCommandInterceptor, IDbConnectionInterceptor
{
    private readonly ConditionalWeakTable<DbContext, ShardBinding> _bindings = [];

    /// <summary>Sets the binding of a context.</summary>
    public void Bind(ShardBinding binding)
    {
        // The context's constructor can have created a connection.
        binding.Replace(connection: null);
        _bindings.AddOrUpdate(binding.Context, binding);
    }

    /// <inheritdoc/>
    InterceptionResult<DbConnection> IDbConnectionInterceptor.ConnectionCreating(
        ConnectionCreatingEventData eventData, InterceptionResult<DbConnection> result) =>
        InterceptionResult<DbConnection>.SuppressWithResult(
            Find(eventData)?.CreateConnection() ?? new NpgsqlConnection());

    /// <inheritdoc/>
    InterceptionResult IDbConnectionInterceptor.ConnectionOpening(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result)
    {
        if (Get(eventData) is not { NewDatabase: null } binding)
        {
            return result;
        }

        binding.Open();
        return InterceptionResult.Suppress();
    }

    /// <inheritdoc/>
    async ValueTask<InterceptionResult> IDbConnectionInterceptor.ConnectionOpeningAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken)
    {
        if (Get(eventData) is not { NewDatabase: null } binding)
        {
            return result;
        }

        await binding.OpenAsync(isAsync: true, cancellationToken).ConfigureAwait(false);
        return InterceptionResult.Suppress();
    }

    /// <inheritdoc/>
    public override InterceptionResult<DbDataReader> ReaderExecuting(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result) =>
        Prepare(command, eventData, result);

    /// <inheritdoc/>
    public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default) => new(Prepare(command, eventData, result));

    /// <inheritdoc/>
    public override InterceptionResult<object> ScalarExecuting(
        DbCommand command, CommandEventData eventData, InterceptionResult<object> result) =>
        Prepare(command, eventData, result);

    /// <inheritdoc/>
    public override ValueTask<InterceptionResult<object>> ScalarExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<object> result,
        CancellationToken cancellationToken = default) => new(Prepare(command, eventData, result));

    /// <inheritdoc/>
    public override InterceptionResult<int> NonQueryExecuting(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result) =>
        Prepare(command, eventData, result);

    /// <inheritdoc/>
    public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default) => new(Prepare(command, eventData, result));

    private T Prepare<T>(DbCommand command, CommandEventData eventData, T result)
    {
        // The command of UseHiLo names no context, but runs on the connection that a context has just opened.
        if (eventData.Context is null)
        {
            command.Connection = eventData.Connection;
            return result;
        }

        Get(eventData).Prepare(command);
        return result;
    }

    private ShardBinding Get(DbContextEventData eventData) =>
        Find(eventData) ?? throw ShardBinding.NoTenant(eventData.Context);

    private ShardBinding? Find(DbContextEventData eventData) =>
        eventData.Context is { } context && _bindings.TryGetValue(context, out var binding) ? binding : null;
}
