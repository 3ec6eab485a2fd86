namespace Sampan.Messages.Tests.Fixture;

/// <summary>How a service uses its database.</summary>
public enum Access
{
    PostgresConnection = 0,
    PostgresContext = 1,
    MariaDbConnection = 2,
    MariaDbContext = 3,
    MySqlConnection = 4,
    MySqlContext = 5,
    SqliteConnection = 6,
    SqliteContext = 7,
}
