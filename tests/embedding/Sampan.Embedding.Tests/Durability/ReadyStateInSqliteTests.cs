using Microsoft.Data.Sqlite;
using Sampan.Durability;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>
/// Purpose: whatever SQL a command runs, it has all of its effect or none, and the same on each replica.
/// </summary>
public sealed class ReadyStateInSqliteTests : ReadyStateTests<ReadyStates.InSqlite>
{
    private const string First = "INSERT INTO users VALUES (1, 'ann');";

    [Theory]
    [InlineData("INSERT INTO users VALUES (2, 'ann')", "UNIQUE constraint failed: users.name")]
    [InlineData("INSERT INTO users VALUES (2, NULL)", "NOT NULL constraint failed: users.name")]
    [InlineData("INSERT OR FAIL INTO users VALUES (2, 'bob'), (3, 'bob')", "UNIQUE constraint failed: users.name")]
    [InlineData("SELECT 1; INSERT INTO users VALUES (1, 'bob')", "UNIQUE constraint failed: users.id")]
    [InlineData("INSERT INTO users VALUES (2, 'eve') RETURNING id", "eve isn't welcome")]
    [InlineData("INSERT INTO users VALUES ('two', 'bob')", "datatype mismatch")]
    [InlineData("INSERT INTO users VALUES (2, '{oops' ->> 'name')", "malformed JSON")]
    [InlineData("SELECT sum(9223372036854775807) FROM users", "integer overflow")]
    [InlineData("INSERT INTO notes VALUES (7)", "FOREIGN KEY constraint failed")]
    [InlineData("INSERT INTO cards VALUES (7) RETURNING owner", "FOREIGN KEY constraint failed")]
    public void A_violated_constraint_undoes_its_command_and_no_earlier_one(string sql, string reason)
    {
        using var users = new Users();
        Assert.Equal("0", users.Apply("INSERT INTO users VALUES (9, 'joe')"));
        Assert.Equal(reason, users.Apply(First + sql));
        Assert.Equal(reason, users.Apply(First, sql));
        ((IDurableState)users).Commit([]);
        Assert.Equal(["joe"], users.Query("SELECT name FROM users", row => row.GetString(0)));
    }

    [Theory]
    [InlineData("COMMIT", "Sampan owns the transaction")]
    [InlineData("ROLLBACK", "Sampan owns the transaction")]
    [InlineData("ATTACH ':memory:' AS other", "Sampan owns the transaction")]
    [InlineData("INSERT or\nrollback INTO users VALUES (2, 'bob')", "Write ABORT")]
    [InlineData("CREATE TABLE other (id UNIQUE ON CONFLICT ROLLBACK)", "Write ABORT")]
    [InlineData("SELECT * FROM missing", "no such table")]
    public void Wrong_SQL_stops_the_group_and_is_no_failure_of_the_storage(string sql, string reason)
    {
        using var users = new Users();
        var failure = Assert.Throws<InvalidOperationException>(() => users.Apply(First, sql));
        Assert.Contains(reason, failure.Message);
        Assert.False(((IDurableState)users).IsStorageFailure(failure.InnerException!));
    }

    [Theory]
    [InlineData("INSERT INTO users VALUES (2, 'or RAISE(ROLLBACK)') -- ON CONFLICT ROLLBACK")]
    [InlineData("SAVEPOINT own; DELETE FROM users; ROLLBACK TO own; INSERT INTO users VALUES (2, 'bob')")]
    [InlineData("INSERT INTO notes VALUES (2); INSERT INTO users VALUES (2, 'bob')")]
    [InlineData("CREATE VIRTUAL TABLE texts USING fts5(text); INSERT INTO users SELECT 2, value FROM json_each('[1]')")]
    public void Correct_SQL_is_applied(string sql)
    {
        using var users = new Users();
        Assert.Equal("0", users.Apply(First + sql));
        Assert.Equal(3L, users.Run("SELECT sum(users.id) FROM users, json_each('[1]'); -- all"));
        Assert.NotNull(((IColumnDigests)users).TryDigest());
    }

    [Fact]
    public void A_full_disk_fails_a_command_that_catches_it()
    {
        using var users = new Users();
        IAtomicState atomic = users;
        atomic.BeginCommand();
        users.Run("PRAGMA max_page_count = 10");
        var full = Assert.Throws<SqliteException>(() => users.Run("INSERT INTO users VALUES (1, zeroblob(100000))"));
        Assert.True(atomic.IsStorageFailure(full));
        Action[] later = [atomic.KeepCommand, atomic.UndoCommand, () => users.Run(First), () => atomic.Commit([])];
        Assert.All(later, call => Assert.Same(full, Assert.Throws<SqliteException>(call)));
    }

    [Fact]
    public void Values_are_bound_anew_and_a_query_can_run_inside_itself()
    {
        using var users = new Users();
        object?[] values =
            [1L, "one", null, 1.5, new byte[] { 1, 2 }, "ä\0b", "", Array.Empty<byte>(), 2, ulong.MaxValue, 1.5m, true];
        foreach (var sql in (string[])["SELECT $2", "SELECT typeof($2) || hex($2) || $1"])
        {
            // Only a single statement bypasses Microsoft.Data.Sqlite.
            Assert.All(values, value => Assert.Equal(users.Run($"{sql}; -- more", 0, value), users.Run(sql, 0, value)));
        }

        Assert.Equal(1L, users.Run("SELECT $1 IS NULL", null));
        Assert.Equal("a longer text", users.Run("SELECT $2", 0, "a longer text"));
        Assert.Throws<InvalidOperationException>(() => users.Run("SELECT $2", 0));
        Assert.Equal(2L, Assert.Single(users.Query("SELECT $1", _ => users.Run("SELECT $1", 2), 1)));
    }

    [Fact]
    public void Two_versions_compare_the_columns_that_both_have()
    {
        using var earlier = new Users();
        using var later = new Users();
        earlier.Apply(First + "INSERT INTO users VALUES (2, 'bob')");
        later.Apply("ALTER TABLE users ADD age DEFAULT 3; INSERT INTO users (id, name) VALUES (2, 'bob'), (1, 'ann')");
        Assert.Null(FindDifference());
        later.Apply("UPDATE users SET id = id + 10; UPDATE users SET id = 13 - id");
        Assert.Equal("users.name", FindDifference());

        string? FindDifference() =>
            ((IColumnDigests)earlier).TryDigest()!.FindDifference(((IColumnDigests)later).TryDigest()!.Bytes.Span);
    }

    [Fact]
    public void A_start_brings_back_no_deleted_row_and_a_rebuilt_table_keeps_the_rows_that_refer_to_it()
    {
        using var users = new Users();
        var directory = Directory.CreateDirectory(Path.Combine(users.Context.Directory, "other")).FullName;
        const string Tables = """
            CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY);
            CREATE TABLE IF NOT EXISTS lines (owner REFERENCES orders ON DELETE CASCADE);
            INSERT OR IGNORE INTO orders VALUES (1), (2);
            """;
        const string Rebuild = """
            CREATE TABLE next (id INTEGER PRIMARY KEY, code UNIQUE); INSERT INTO next SELECT id, NULL FROM orders;
            DROP TABLE orders; ALTER TABLE next RENAME TO orders;
            """;
        Assert.Equal("1 1", Start(Tables, "INSERT INTO lines VALUES (1), (2); DELETE FROM orders WHERE id = 2"));
        Assert.Equal("1 1", Start(Tables));
        Assert.Throws<InvalidOperationException>(() => Start(Rebuild + "DELETE FROM orders"));
        Assert.Equal("1 1", Start(Rebuild));

        string? Start(string tables, string command = "SELECT 1")
        {
            using var state = new Migrated(tables);
            IAtomicState atomic = state;
            atomic.Open(new() { Directory = directory, Group = 1, Services = new NoServices() });
            atomic.BeginCommand();
            state.Run(command);
            atomic.KeepCommand();
            atomic.Commit([]);
            return state.Run("SELECT (SELECT count(*) FROM orders) || ' ' || (SELECT count(*) FROM lines)") as string;
        }
    }

    [Theory]
    [InlineData("TEXT DEFAULT 0.00", "Write DEFAULT '0.00'")]
    [InlineData("TEXT DEFAULT -1.50", "Write DEFAULT '-1.50'")]
    [InlineData("TEXT DEFAULT '0.00'", null)]
    [InlineData("TEXT DEFAULT 0", null)]
    [InlineData("DECIMAL(10, 2) NOT NULL DEFAULT 0.00", null)]
    [InlineData("BOOLEAN DEFAULT TRUE", null)]
    [InlineData("REAL DEFAULT 1.0", null)]
    public void An_added_column_has_the_same_default_in_old_and_new_rows(string definition, string? refusal)
    {
        using var users = new Users();
        var directory = Directory.CreateDirectory(Path.Combine(users.Context.Directory, "other")).FullName;
        Start("CREATE TABLE orders (id); INSERT INTO orders VALUES (1)");

        var failure = Record.Exception(() => Assert.Equal(1L, Start(
            $"ALTER TABLE orders ADD fee {definition}; INSERT INTO orders (id) VALUES (2)",
            "SELECT count(DISTINCT quote(fee)) FROM orders")));

        Assert.Equal(refusal is null, failure is null);
        Assert.Contains(refusal ?? string.Empty, $"{failure?.Message}");

        object? Start(string tables, string query = "SELECT 1")
        {
            using var state = new Migrated(tables);
            ((IDurableState)state).Open(new() { Directory = directory, Group = 1, Services = new NoServices() });
            return state.Run(query);
        }
    }

    [Fact]
    public void A_database_with_another_name_is_not_replaced_by_an_empty_one()
    {
        using var users = new Users();
        using IDurableState renamed = new ReadyStates.InSqlite();
        Assert.Contains("has users.db, but no database state.db", Assert.Throws<InvalidDataException>(
            () => renamed.Open(users.Context)).Message);
    }

    private sealed record Sql(string[] Texts) : ICommand<Users, int>
    {
        public int Apply(Users state, CommandContext context)
        {
            Array.ForEach(Texts, text => state.Run(text));
            return 0;
        }
    }

    private sealed class Migrated(string tables) : SqliteState
    {
        protected override void CreateTables() => Run(tables);
    }

    private sealed class Users : SqliteState
    {
        private static readonly CommandSet<Users> _commands = new CommandSet<Users>().Command<Sql>("sql");

        public Users()
            : base("users.db") => ((IDurableState)this).Open(Context);

        public DurableStateContext Context { get; } = new()
        {
            Directory = Directory.CreateTempSubdirectory("sampan-sqlite-").FullName,
            Group = 1,
            Services = new NoServices(),
        };

        /// <summary>Returns the JSON of the result, or the reason of the refusal.</summary>
        public string Apply(params string[] sql)
        {
            var machine = new CommandStateMachine<Users>(_commands);
            using var unused = machine.State;
            var part = RequestFormat.NamedPartOf(_commands.Encode(new Sql(sql)).Span);
            var (_, result) = machine.Run(this, part, new Command(new LogId(1, 1), 0, default));
            return System.Text.Encoding.UTF8.GetString(result.AsSpan(1));
        }

        protected override void CreateTables() => Run("""
            CREATE TABLE users (id INTEGER PRIMARY KEY, name NOT NULL UNIQUE);
            CREATE TABLE notes (owner REFERENCES users DEFERRABLE INITIALLY DEFERRED);
            CREATE TABLE cards (owner REFERENCES users);
            CREATE TRIGGER ban AFTER INSERT ON users WHEN new.name = 'eve'
            BEGIN SELECT RAISE(ABORT, 'eve isn''t welcome'); END;
            """);

        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            Directory.Delete(Context.Directory, recursive: true);
        }
    }
}
