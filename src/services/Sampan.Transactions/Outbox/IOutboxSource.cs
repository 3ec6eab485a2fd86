using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>One database with an outbox, or all databases of a shard map. Any thread.</summary>
internal interface IOutboxSource
{
    /// <summary>The names of the databases, which are unique within the source.</summary>
    IReadOnlyList<string> Names { get; }

    /// <summary>The dialect that the application has set; null if the driver decides.</summary>
    SqlDialect? Dialect => null;

    /// <summary>Returns the dialect of a connection to one of the databases.</summary>
    SqlDialect DialectOf(DbConnection connection) => Dialect ?? BuiltInDialects.Of(connection);

    /// <summary>Reads the address again, which the configuration can change. The caller has no tenant.</summary>
    void Refresh()
    {
    }

    /// <summary>Returns the name of a connection's database; null if it is not one of this source.</summary>
    string? Find(DbConnection connection);

    /// <summary>Returns the tenant that owns a database; null if it has no single one.</summary>
    Tenants.Tenant? TenantOf(string name, DbConnection connection) => null;

    /// <summary>Whether the database belongs to a tenant that is being added.</summary>
    bool IsNew(DbConnection connection) => false;

    /// <summary>Runs work on a new open connection to a database.</summary>
    Task UseAsync(string name, Func<DbConnection, Task> work, CancellationToken stop);
}
