using System.Data;
using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>Sends the next rows of one outbox, and deletes them.</summary>
/// <remarks>
/// A row is deleted only after its acknowledgment, so a crash sends it again, with the same ID. The lock of the relay
/// only avoids such copies: without it, the first copies would still arrive in order.
/// </remarks>
internal sealed class RelayPass(Backlog backlog, TimeProvider time, CancellationToken stop)
{
    // While the cluster has not answered for some rows, the pass keeps the lock, and sends other rows at these
    // intervals. The queries also show the database that this instance is not frozen.
    private static readonly TimeSpan _busyInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _idleInterval = TimeSpan.FromMilliseconds(500);

    // The deletions must be committed, even if some rows never get an answer.
    private static readonly TimeSpan _sendTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _lastWait = TimeSpan.FromSeconds(2);

    /// <summary>The dialect that the application has set; null if the driver decides.</summary>
    public SqlDialect? Dialect { get; init; }

    /// <summary>The lowest and the highest ID at the beginning; null if the outbox had no rows.</summary>
    public (long First, long Last)? Rows { get; private set; }

    /// <summary>Whether the pass has sent rows or found new ones, so that the next pass should follow soon.</summary>
    public bool WasBusy { get; private set; }

    /// <summary>The IDs of the messages that were sent.</summary>
    public List<string> Sent { get; } = [];

    /// <summary>Runs the pass, unless another instance works on the database.</summary>
    public async Task RunAsync(DbConnection connection)
    {
        var table = new OutboxTable(connection, transaction: null, stop, Dialect);
        if (await table.ReadBoundsAsync().ConfigureAwait(false) is not { } rows)
        {
            return;
        }

        Rows = rows;
        var relayLock = new RelayLock(table.Dialect, backlog.Root);
        if (relayLock.NeedsTransaction)
        {
            var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, stop)
                .ConfigureAwait(false);
            await using var ending = transaction.ConfigureAwait(false);
            await RunAsync(new OutboxTable(connection, transaction, stop, Dialect), relayLock).ConfigureAwait(false);
            await transaction.CommitAsync(stop).ConfigureAwait(false);
            return;
        }

        try
        {
            await RunAsync(table, relayLock).ConfigureAwait(false);
        }
        finally
        {
            if (connection.State == ConnectionState.Open)
            {
                await relayLock.ReleaseAsync(new Sql(connection, transaction: null, CancellationToken.None))
                    .ConfigureAwait(false);
            }
        }
    }

    private async Task RunAsync(OutboxTable table, RelayLock relayLock)
    {
        if (!await relayLock.TryAcquireAsync(table.Sql).ConfigureAwait(false))
        {
            return;
        }

        var (begin, hasEarlierSends) = (time.GetTimestamp(), backlog.IsSending);
        bool isLast;
        do
        {
            isLast = time.GetElapsedTime(begin) >= _sendTime;
            var isBusy = !isLast && await backlog.BeginAsync(table).ConfigureAwait(false);
            var sent = await backlog.CollectAsync(isLast ? _lastWait : isBusy ? _busyInterval : _idleInterval)
                .ConfigureAwait(false);
            if (hasEarlierSends)
            {
                // After a restore or a failover of the database, the ID of a row can belong to another message.
                var stored = await table.ReadAsync([.. sent.Select(row => row.Id)]).ConfigureAwait(false);
                sent = [.. sent.IntersectBy(stored.Select(IdentityOf), IdentityOf)];
            }

            await table.DeleteAsync([.. sent.Select(row => row.Id)]).ConfigureAwait(false);
            Sent.AddRange(sent.Select(row => row.Message?.Id).OfType<string>());
            WasBusy |= isBusy || sent.Count > 0 || isLast;
        }
        while (backlog.IsSending && !isLast);

        static (long, string, string?) IdentityOf(SqlOutboxRow row) => (row.Id, row.Topic, row.Message?.Id);
    }
}
