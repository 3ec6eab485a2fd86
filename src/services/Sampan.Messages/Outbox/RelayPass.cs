using System.Data;
using System.Data.Common;
using Sampan.Messaging;

namespace Sampan.Outbox;

/// <summary>Sends the first rows of one outbox, and deletes them.</summary>
/// <remarks>
/// A row is deleted only after its acknowledgment, so a crash sends it again, with the same ID. The lock of the relay
/// only avoids such copies: without it, the first copies would still arrive in order.
/// </remarks>
internal sealed class RelayPass(Func<OutgoingMessage, CancellationToken, Task> send, CancellationToken stop)
{
    // If this many topics are refused, the cluster is probably unavailable.
    private const int FailedTopicsMax = 8;

    private readonly List<string> _failedTopics = [];

    /// <summary>Whether the outbox had rows.</summary>
    public bool HadRows { get; private set; }

    /// <summary>Whether a read was cut short, so that more rows may be waiting.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>Why a row remains; null if none has failed.</summary>
    public string? Failure { get; private set; }

    /// <summary>The IDs of the messages that were sent.</summary>
    public List<string> Sent { get; } = [];

    /// <summary>Runs the pass, unless another instance works on the database.</summary>
    public async Task RunAsync(DbConnection connection)
    {
        HadRows = await new OutboxTable(connection, transaction: null, stop).HasRowsAsync().ConfigureAwait(false);
        if (!HadRows)
        {
            return;
        }

        var dialect = OutboxDialect.Of(connection);
        if (dialect is { TryLockRelaySql: not null, UnlockRelaySql: null })
        {
            var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, stop)
                .ConfigureAwait(false);
            await using var ending = transaction.ConfigureAwait(false);
            await RunAsync(new OutboxTable(connection, transaction, stop), dialect).ConfigureAwait(false);
            await transaction.CommitAsync(stop).ConfigureAwait(false);
            return;
        }

        try
        {
            await RunAsync(new OutboxTable(connection, transaction: null, stop), dialect).ConfigureAwait(false);
        }
        finally
        {
            // A pool would keep the lock with the connection.
            if (dialect.UnlockRelaySql is { } unlock && connection.State == ConnectionState.Open)
            {
                await new OutboxTable(connection, transaction: null, CancellationToken.None).ExecuteAsync(unlock)
                    .ConfigureAwait(false);
            }
        }
    }

    private async Task RunAsync(OutboxTable table, OutboxDialect dialect)
    {
        if (dialect.TryLockRelaySql is { } sql && await table.ExecuteAsync(sql).ConfigureAwait(false) != 1)
        {
            return;
        }

        // The rows of a topic that is refused must not hide those of other topics.
        for (var failed = -1; failed < _failedTopics.Count && _failedTopics.Count < FailedTopicsMax;)
        {
            failed = _failedTopics.Count;
            var rows = await table.ReadAsync(_failedTopics).ConfigureAwait(false);
            var chains = await Task.WhenAll(
                rows.GroupBy(row => (row.Topic, row.Message?.Key, row.Message?.Key is null ? row.Id : 0))
                    .Select(chain => SendAsync([.. chain]))).ConfigureAwait(false);
            var sent = chains.SelectMany(chain => chain.Sent).ToList();
            if (sent.Count > 0)
            {
                await table.DeleteAsync(sent.Select(row => row.Id)).ConfigureAwait(false);
            }

            Sent.AddRange(sent.Select(row => row.MessageId));
            IsBehind = rows.Count == OutboxTable.RowsMax;
            Failure ??= chains.Select(chain => chain.Failure).FirstOrDefault(failure => failure is not null);
            _failedTopics.AddRange(chains.Where(chain => chain.Failure is not null).Select(chain => chain.Topic)
                .Distinct(StringComparer.Ordinal));
        }
    }

    private async Task<(string Topic, List<(long Id, string MessageId)> Sent, string? Failure)> SendAsync(
        List<(long Id, string Topic, OutgoingMessage? Message)> chain)
    {
        List<(long, string)> sent = [];
        foreach (var (id, topic, message) in chain)
        {
            if (message is null)
            {
                return (topic, sent, $"this version cannot read the row {id} of sampan_outbox");
            }

            if (await Failures.OfAsync(send(message, stop)).ConfigureAwait(false) is { } failure)
            {
                return (topic, sent, $"the row {id} of sampan_outbox was not sent to {topic}: {failure.Message}");
            }

            sent.Add((id, message.Id));
        }

        return (chain[0].Topic, sent, null);
    }
}
