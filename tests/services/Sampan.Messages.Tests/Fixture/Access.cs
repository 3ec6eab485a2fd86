namespace Sampan.Messages.Tests.Fixture;

/// <summary>How a service uses its database.</summary>
public enum Access
{
    PostgresConnection = 0,
    PostgresContext = 1,

    /// <summary>A context behind PgBouncer in transaction mode.</summary>
    BouncerContext = 2,
    MariaDbConnection = 3,
    MariaDbContext = 4,
    MySqlConnection = 5,
    MySqlContext = 6,
    SqliteConnection = 7,
    SqliteContext = 8,
}
