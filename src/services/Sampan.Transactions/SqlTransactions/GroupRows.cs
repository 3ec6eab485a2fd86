using System.Collections.Concurrent;
using System.Data.Common;
using Sampan.Inbox;
using Sampan.Outbox;

namespace Sampan.SqlTransactions;

/// <summary>
/// The rows in which the inbox of one database records each <see cref="HandlerGroupName"/>. Any thread.
/// </summary>
/// <remarks>Unlike a new table, a row needs neither a migration nor further rights.</remarks>
/// <param name="dialect">The database.</param>
/// <param name="schema">The schema of the application's tables; empty if it states none.</param>
internal sealed class GroupRows(SqlDialect dialect, string schema)
{
    /// <summary>The condition for these rows, which have no retention.</summary>
    public const string IsGroupSql = $"step like '{Step}%'";

    private const string Step = "sampan/group/";

    private readonly ConcurrentDictionary<HandlerGroupName, bool> _accepted = [];

    /// <summary>
    /// Records a group unless it has a row, or throws if the inbox refuses it. Returns whether the transaction must
    /// commit the row.
    /// </summary>
    public async Task<bool> MaybeRecordAsync(DbTransaction transaction, HandlerGroupName group, CancellationToken stop)
    {
        if (_accepted.ContainsKey(group))
        {
            return false;
        }

        var sql = Sql.In(transaction, stop);
        var row = new InboxRow($"{group.Topic}/{schema}/{group.Handler}", Step + group.Group);
        var recorded = await sql.ReadRowsAsync(
            $"select state from sampan_inbox where saga = @saga and {IsGroupSql} order by time",
            one => one.GetString(0),
            ("saga", row.Id)).ConfigureAwait(false);
        if (!await group.NeedsRecordAsync(recorded, HasMessagesAsync).ConfigureAwait(false))
        {
            _accepted[group] = true;
            return false;
        }

        return await new InboxTable(dialect).TryInsertAsync(transaction, row, group.Group).ConfigureAwait(false);

        async Task<bool> HasMessagesAsync() => await sql.ReadTextAsync(
            $"select state from sampan_inbox where step = @step order by saga {dialect.Limit(1)}",
            ("step", group.Receiver)).ConfigureAwait(false) is not null;
    }
}
