using System.Data;
using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>The rows that serve as the locks of keys in MySQL and MariaDB.</summary>
internal static class MySqlKeys
{
    private const string Keys = "sampan_outbox_keys";
    private const string Isolation = "innodb_snapshot_isolation";

    // A transaction cannot read a table that was created after its first read, such as for its first message.
    private const int TableIsNewer = 1412;
    private const int IndexIsNewer = 159;

    // The rows of sampan_outbox_keys below this number are the locks that keys share.
    private const int FirstKey = KeyLocks.BucketCount;
    private const int KeyRowsMax = 10_000;
    private const int BatchRows = 1000;

    /// <summary>Locks keys until the transaction ends.</summary>
    /// <remarks>
    /// A transaction locks the row of each key, and shares the lock of the key's bucket. An instance of version 0.4
    /// without its newest defaults locks only the bucket, but exclusively. So both together keep the order of a key.
    /// </remarks>
    public static async Task LockAsync(Sql sql, KeyLocks locks)
    {
        // MariaDB would abort a transaction that locks a row which is newer than its first read.
        var prefix = await sql.ReadTextAsync($"show variables like '{Isolation}'").ConfigureAwait(false) is null
            ? string.Empty
            : $"set statement {Isolation} = off for ";
        await sql.ExecuteAsync($"{prefix}insert ignore into {Keys} values ({string.Join("),(", locks.Buckets)})")
            .ConfigureAwait(false);

        var rows = locks.Keys.Select(hash => FirstKey + ((hash & long.MaxValue) % (int.MaxValue - FirstKey)));
        foreach (var row in rows.Distinct().Order())
        {
            try
            {
                await sql
                    .ExecuteAsync($"{prefix}insert into {Keys} values ({row}) on duplicate key update bucket = bucket")
                    .ConfigureAwait(false);
            }
            catch (DbException failure) when (failure.Data["Server Error Code"] is TableIsNewer or IndexIsNewer)
            {
                // The statement has locked the duplicate row before it tried to read it, and that lock remains.
            }
        }
    }

    /// <summary>Deletes the rows of all keys that no transaction holds, if there are many.</summary>
    public static async Task CleanAsync(DbConnection connection, CancellationToken stop)
    {
        var keys = $"select bucket from {Keys} where bucket >= {FirstKey}";
        var hasMore = await new Sql(connection, transaction: null, stop)
            .ReadNumberAsync($"{keys} limit 1 offset {KeyRowsMax}").ConfigureAwait(false) is not null;
        while (hasMore)
        {
            // This level does not lock the gaps into which other transactions insert their keys.
            var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, stop)
                .ConfigureAwait(false);
            await using var ending = transaction.ConfigureAwait(false);
            var sql = Sql.In(transaction, stop);
            var free = await sql.ReadNumbersAsync($"{keys} limit {BatchRows} for update skip locked")
                .ConfigureAwait(false);
            if (free.Count > 0)
            {
                // For a list of keys, the database may scan the table, and would then wait for the locked rows.
                var deletions = free.Select(key => $"delete from {Keys} where bucket = {key}");
                await sql.ExecuteAsync(string.Join(';', deletions)).ConfigureAwait(false);
            }

            await transaction.CommitAsync(stop).ConfigureAwait(false);
            hasMore = free.Count == BatchRows;
        }
    }
}
