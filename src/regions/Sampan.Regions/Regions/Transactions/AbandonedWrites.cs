using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Transactions;

namespace Sampan.Regions.Transactions;

/// <summary>
/// Completes the writes across regions that their callers have not completed. A row counts as abandoned if it existed
/// at a check about a second ago. Followers note that too, so a change of the leader adds no delay.
/// </summary>
internal sealed class AbandonedWrites(RegionRouter router, TimeProvider time)
{
    private static readonly TimeSpan _overdue = TimeSpan.FromSeconds(10);

    private readonly IntentResolver _resolver = new(router, time);

    // Each check replaces the table, which other threads may read.
    private Dictionary<GroupId, Region> _regions = [];

    /// <summary>How long a row may exist. Any time is safe, but a short one aborts writes in progress.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMilliseconds(900);

    /// <summary>The intents that have blocked their keys for more than ten seconds. Any thread.</summary>
    public IEnumerable<TransactionRow> Overdue =>
        from region in _regions.Values
        from write in region.Writes.Values
        where time.GetElapsedTime(write.Since) >= _overdue
        from row in write.Rows
        where row.IsChange || row.Kind is RowKind.Check or RowKind.Range
        select row;

    /// <summary>Describes <see cref="Overdue"/> without keys, for everyone; null if there is none.</summary>
    public string? Warning => Overdue.DistinctBy(row => row.Id).Count() is > 0 and var count
        ? $"{count} {(count == 1 ? "write has" : "writes have")} blocked keys for more than ten seconds, because the "
            + "region that knows the outcome does not answer"
        : null;

    /// <summary>Begins the work that is due in the regions that this store leads. One caller at a time.</summary>
    public void Check(IEnumerable<(GroupId Group, RegionDeadlines Rows)> all, Predicate<GroupId>? leads = null)
    {
        var regions = new Dictionary<GroupId, Region>();
        foreach (var (group, rows) in all.Where(one => one.Rows.OldestRow > 0))
        {
            var region = regions[group] = _regions.GetValueOrDefault(group) ?? new Region();
            region.Checks.Enqueue((time.GetTimestamp(), rows.LastRow));
            while (region.Checks.TryPeek(out var check) && time.GetElapsedTime(check.Time) >= Patience)
            {
                region.LastRow = region.Checks.Dequeue().LastRow;
            }

            if (leads?.Invoke(group) == false)
            {
                region.Writes = [];
            }
            else if (region.Listing.IsCompleted)
            {
                region.Listing = TryAsync(VisitAsync(group, region, rows.OldestRow, region.LastRow));
            }
        }

        _regions = regions;
    }

    private static async Task TryAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // A region is unavailable. The next check tries again.
        }
    }

    // Each write has its own task, so one whose home is unavailable does not delay the others.
    private async Task VisitAsync(GroupId group, Region region, ulong oldest, ulong last)
    {
        var (found, client) = (new UnfinishedWrites(), router.ClientOf(group));
        if (oldest <= last)
        {
            await found.ReadAsync(backup: 0, query => client.ReadAsync(query, ReadConsistency.Local, default).AsTask())
                .ConfigureAwait(false);
        }

        var writes = new Dictionary<(UInt128, bool), Write>();
        foreach (var rows in found.Rows.Where(row => row.Number <= last).GroupBy(row => (row.Id, row.IsRecord)))
        {
            var known = region.Writes.GetValueOrDefault(rows.Key);
            writes[rows.Key] = known is { Work.IsCompleted: false }
                ? known
                : new Write([.. rows], known?.Since ?? time.GetTimestamp(), TryAsync(CompleteAsync([.. rows])));
        }

        region.Writes = writes;
    }

    private async Task CompleteAsync(TransactionRow[] rows)
    {
        var first = rows[0];
        if (!first.IsRecord)
        {
            // The keys of a write fit into one command, but those of all reservations may not.
            var isWrite = first.Kind != RowKind.Reservation;
            var revision = isWrite ? await _resolver.AskAsync(first).ConfigureAwait(false) : 0;
            await Task.WhenAll(rows.Select(row => row.Key).Chunk(isWrite ? rows.Length : 1)
                .Select(keys => _resolver.ResolveAsync(first.Id, keys, revision))).ConfigureAwait(false);
        }
        else if (first.DeadlineTicks <= time.GetUtcNow().UtcTicks)
        {
            await _resolver.CompleteAsync(first.Id, first.Key, first.Keys, first.Revision).ConfigureAwait(false);
        }
    }

    private sealed record Write(TransactionRow[] Rows, long Since, Task Work);

    private sealed class Region
    {
        public Queue<(long Time, ulong LastRow)> Checks { get; } = new();

        // The rows up to this one are abandoned.
        public ulong LastRow { get; set; }

        public Task Listing { get; set; } = Task.CompletedTask;

        // Each visit replaces the table.
        public Dictionary<(UInt128 Id, bool IsRecord), Write> Writes { get; set; } = [];
    }
}
