using System.Data;
using System.Data.Common;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Outbox;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>Deletes the rows of the inbox that are older than its retention, once a day.</summary>
internal sealed class InboxCleaner(IOutboxSource source, TimeSpan retention, TimeProvider time, ILogger logger)
    : BackgroundService
{
    /// <summary>
    /// The time before the first pass. An instance that keeps restarting must not keep reading the table.
    /// </summary>
    public static readonly TimeSpan FirstDelay = TimeSpan.FromMinutes(10);

    private const int BatchRows = 1000;

    /// <summary>Cleans each database once. A failure affects only its own database.</summary>
    public async Task CleanAsync(CancellationToken stop)
    {
        foreach (var name in source.Names)
        {
            var cleaning = source.UseAsync(name, connection => CleanAsync(connection, stop), stop);
            if (await Failures.OfAsync(cleaning).ConfigureAwait(false) is { } failure)
            {
                stop.ThrowIfCancellationRequested();
                Log.InboxNotCleaned(logger, name, PlainText.Line(failure.Message));
            }
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.Delay(FirstDelay, time, stoppingToken).ConfigureAwait(false);
        while (true)
        {
            await CleanAsync(stoppingToken).ConfigureAwait(false);
            await Task.Delay(TimeSpan.FromDays(1), time, stoppingToken).ConfigureAwait(false);
        }
    }

    // A deletion by time would scan the table, and InnoDB would make it wait for each row of an open transaction.
    private static async Task<int> DeleteBatchAsync(
        DbConnection connection, SqlDialect dialect, DateTime before, CancellationToken stop)
    {
        var keys = await new Sql(connection, transaction: null, stop).ReadRowsAsync(
            $"select saga, step from sampan_inbox where time < @before and not ({GroupRows.IsGroupSql}) "
            + $"order by saga, step {dialect.Limit(BatchRows)}",
            row => (Saga: row.GetValue(0), Step: row.GetValue(1)),
            ("before", before)).ConfigureAwait(false);
        if (keys.Count == 0)
        {
            return 0;
        }

        var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, stop)
            .ConfigureAwait(false);
        await using var ending = transaction.ConfigureAwait(false);
        var deleted = 0;
        foreach (var (saga, step) in keys)
        {
            // An undo can have renewed the row meanwhile.
            deleted += await Sql.In(transaction, stop).ExecuteAsync(
                "delete from sampan_inbox where saga = @saga and step = @step and time < @before",
                ("saga", saga),
                ("step", step),
                ("before", before)).ConfigureAwait(false);
        }

        await transaction.CommitAsync(stop).ConfigureAwait(false);
        return deleted;
    }

    private async Task CleanAsync(DbConnection connection, CancellationToken stop)
    {
        var dialect = source.DialectOf(connection);
        var clock = await new Sql(connection, transaction: null, stop)
            .ReadRowsAsync($"select {dialect.NowSql}", row => row.GetDateTime(0)).ConfigureAwait(false);

        // A row is deleted only if both clocks call it old, so one wrong clock cannot let duplicates pass.
        var now = Math.Min(clock[0].Ticks, time.GetUtcNow().UtcTicks);
        var before = new DateTime(now, clock[0].Kind) - retention;
        try
        {
            var deleted = 1;
            while (deleted > 0)
            {
                deleted = await DeleteBatchAsync(connection, dialect, before, stop).ConfigureAwait(false);
            }
        }
        catch (DbException failure) when (dialect.IsTableMissing(failure))
        {
            // No call has created the table yet.
        }
    }
}
