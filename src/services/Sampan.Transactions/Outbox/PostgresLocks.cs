using System.Globalization;

namespace Sampan.Outbox;

/// <summary>The advisory locks of the outbox in PostgreSQL.</summary>
/// <remarks>
/// <list type="number">
/// <item>A transaction locks its keys, and shares the locks of their topics. With too many keys, it locks their topics
/// exclusively instead. A setting lists the keys, because it ends or rolls back as their locks do.</item>
/// <item>Keys come first, so a transaction that waits for a key does not keep its holder from locking the topic.</item>
/// <item>Transactional code takes all its locks in one call, so it never needs a topic that it already shares.</item>
/// <item><c>MessageOutbox</c> locks at each send. Two transactions that share a topic and wait for it would
/// deadlock, so only one of them gets the right to wait, and the other continues with the locks of keys.</item>
/// </list>
/// </remarks>
internal static class PostgresLocks
{
    /// <summary>The first half of the numbers of some locks: "Samp" in ASCII.</summary>
    public const string Space = "1398893936";

    /// <summary>Locks the creation of the table.</summary>
    public const string CreationSql = $"select pg_advisory_xact_lock({Space}, 1024)";

    /// <summary>The setting that lists the keys that a transaction has locked.</summary>
    public const string Setting = "sampan.outbox_keys";

    /// <summary>
    /// By default, PostgreSQL has room for this many locks for each connection. Rows as locks would have no limit, but
    /// their dead versions make a busy key ever slower while a backup runs.
    /// </summary>
    public const int KeyLocksMax = 64;

    // All connections share that room, so a few of them can exceed their part.
    private const int BorrowedLocksMax = 512;

    private const string HasTopics = "topics";

    /// <summary>
    /// Returns the statements that lock keys until the transaction ends, each with its semicolon. They are empty if the
    /// transaction already has the locks.
    /// </summary>
    public static async Task<string> PrepareAsync(Sql sql, KeyLocks locks, PostgresState state)
    {
        if (locks.Keys.Count == 0)
        {
            return string.Empty;
        }

        if (state.LockedKeys is HasTopics)
        {
            return StatementsOf(locks, held: null);
        }

        var earlier = $"{state.LockedKeys}".Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(hash => long.Parse(hash, CultureInfo.InvariantCulture)).ToList();
        var held = earlier.Union(locks.Keys).ToList();
        if (held.Count == earlier.Count)
        {
            return string.Empty;
        }

        var usesTopics = await UsesTopicsAsync(sql, held.Count, sharesTopics: earlier.Count > 0).ConfigureAwait(false);
        return StatementsOf(locks, usesTopics ? null : held);
    }

    /// <summary>Returns the calls that lock a few keys, for a transaction that locks no others.</summary>
    public static string CallsFor(KeyLocks locks) => string.Join(", ", CallsOf(locks.Keys, shared: locks.Topics));

    private static IEnumerable<string> CallsOf(IEnumerable<long> exclusive, IEnumerable<long> shared) =>
    [
        .. exclusive.Select(hash => $"pg_advisory_xact_lock({Sql.ListOf(hash)})"),
        .. shared.Select(hash => $"pg_advisory_xact_lock_shared({Sql.ListOf(hash)})"),
    ];

    private static async Task<bool> UsesTopicsAsync(Sql sql, int keys, bool sharesTopics)
    {
        if (keys <= KeyLocksMax)
        {
            return false;
        }

        if (!sharesTopics || keys > BorrowedLocksMax)
        {
            return true;
        }

        return await sql.ReadNumberAsync($"select pg_try_advisory_xact_lock({Space}, -2)::int")
            .ConfigureAwait(false) == 1;
    }

    // Without a list of the held keys, the topics are locked instead of the keys.
    private static string StatementsOf(KeyLocks locks, List<long>? held)
    {
        var exclusive = held is null ? locks.Topics : locks.Keys;
        var shared = held is null ? [] : locks.Topics;
        string[] calls =
        [
            .. CallsOf(exclusive, shared),
            $"set_config('{Setting}', '{(held is null ? HasTopics : Sql.ListOf(held))}', true)",
        ];

        // A query can have 1,664 columns.
        return string.Concat(calls.Chunk(1000).Select(part => $"select {string.Join(", ", part)};"));
    }
}
