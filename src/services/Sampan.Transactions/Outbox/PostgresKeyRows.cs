using System.Data;
using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>The rows that keep the messages of a key in the serial order of their transactions in PostgreSQL.</summary>
/// <remarks>
/// <list type="number">
/// <item>At SERIALIZABLE, PostgreSQL may order a transaction before one that has committed earlier. Its message, with
/// the older data, would still be the last one of the key, because advisory locks cause no conflict.</item>
/// <item>So each transaction writes a row for each of its keys, under the lock of the key.</item>
/// <item>If another transaction has written that row since the snapshot, the statement fails as a conflict.</item>
/// </list>
/// The rows are in the inbox, which needs no migration for them, and deletes those of keys that are no longer used.
/// </remarks>
internal static class PostgresKeyRows
{
    /// <summary>Whether a transaction must write the rows.</summary>
    public static bool AreNeeded(DbTransaction? transaction, KeyLocks locks) =>
        locks.Keys.Count > 0 && transaction?.IsolationLevel == IsolationLevel.Serializable;

    /// <summary>Returns the statement that writes the rows if a condition holds.</summary>
    public static string WriteSql(KeyLocks locks, string condition) =>
        "insert into sampan_inbox (saga, step, state) select key, 'sampan/key', '' "
        + $"from unnest('{{{Sql.ListOf(locks.Keys)}}}'::text[]) key where {condition} "
        + "on conflict (saga, step) do update set time = excluded.time";
}
