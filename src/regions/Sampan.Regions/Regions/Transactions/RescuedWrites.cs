using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.Rescue;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Transactions;

/// <summary>
/// Tells the administrator which writes across regions a rescue may leave in part. It changes nothing: afterwards,
/// <see cref="AbandonedWrites"/> commits each write whose record has survived, and aborts the others.
/// </summary>
/// <param name="claims">The regions before the rescue changes them.</param>
/// <param name="isRecovery">Whether all regions may have lost their last writes.</param>
/// <param name="state">The placement, with the decisions of earlier attempts of this rescue.</param>
/// <param name="log">Logs a warning.</param>
/// <param name="record">Adds a decision.</param>
internal sealed class RescuedWrites(
    IReadOnlyList<RangeClaim> claims,
    bool isRecovery,
    PlacementState state,
    Action<string> log,
    Func<RecordRescue, Task> record)
{
    // The other steps of the rescue must stay in the history. The log has all writes, with all their keys.
    private const int DecisionsMax = PlacementState.DecisionsMax / 5;
    private const int KeysMax = 10;

    // Begins the text of each such decision, by which a later attempt counts them.
    private const string Assume = "assume";

    private readonly List<(RangeClaim Claim, TransactionRow Row)> _found = [];
    private int _decisions = state.Decisions.Count(
        one => one.Number > state.Rescue && one.Text.StartsWith(Assume, StringComparison.Ordinal));

    /// <summary>Reads all regions, and reports each unfinished write that has a rescued key.</summary>
    public async Task ListAsync(Func<RangeClaim, byte[], Task<RegionResult>> read)
    {
        foreach (var claim in claims)
        {
            var writes = new UnfinishedWrites();
            await writes.ReadAsync(backup: 0, query => read(claim, query)).ConfigureAwait(false);

            // An outdated replica can still have the rows of keys that have moved away.
            _found.AddRange(
                from row in writes.Rows
                where row.IsChange || row.Kind == RowKind.Committed
                where !(claim.IsLost || isRecovery) || OwnerOf(row.Key)?.Region == claim.Region
                select (claim, row));
        }

        foreach (var write in _found.GroupBy(one => one.Row.Id))
        {
            var keys = write.SelectMany(one => KeysOf(one.Row)).Distinct(new ByteEquality()).ToArray();
            if (isRecovery || Array.Exists(keys, key => OwnerOf(key)?.IsLost != false))
            {
                var (outcome, reason) = write.Any(one => one.Row.IsRecord)
                    ? ("committed", "its commit was found, but a rescued key may lack its change")
                    : ("aborted", "no commit was found; if one was lost, only some of its keys have changed");
                await ReportAsync(write.First().Claim, keys, outcome, reason).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Reports the rows of committed writes that did not fit into the command that copies a chunk.</summary>
    public async Task ListOmittedAsync(ReadOnlyMemory<byte> command)
    {
        var (kind, body) = RegionFormat.SplitCommand(command);
        var committed = _found.Where(one => one.Row.IsRecord).Select(one => one.Row.Id).ToHashSet();
        if (committed.Count == 0 || IngestEntry.TryRead(body, kind) is not { } entry)
        {
            return;
        }

        var copied = (entry.Unfinished?.Rows ?? []).Select(row => (row.Id, row.Number)).ToHashSet();
        foreach (var (claim, row) in _found.Where(one => committed.Contains(one.Row.Id)
            && entry.Chunk.Contains(one.Row.Key.Span) && !copied.Contains((one.Row.Id, one.Row.Number))))
        {
            await ReportAsync(
                claim,
                row.IsRecord ? row.Keys : [row.Key],
                "lost",
                "it was committed, but its unfinished part is too large to copy").ConfigureAwait(false);
        }
    }

    private static IEnumerable<ReadOnlyMemory<byte>> KeysOf(TransactionRow row) =>
        row.IsRecord ? [row.Key, .. row.Keys] : [row.Home, row.Key];

    private RangeClaim? OwnerOf(ReadOnlyMemory<byte> key) =>
        claims.Where(claim => claim.Report.Range?.Contains(key.Span) == true).MaxBy(claim => claim.Report.Version);

    private Task ReportAsync(RangeClaim claim, IReadOnlyList<ReadOnlyMemory<byte>> keys, string outcome, string reason)
    {
        var text = Describe(KeysMax);
        if (state.Decisions.Exists(
            one => one.Number > state.Rescue && string.Equals(one.Text, text, StringComparison.Ordinal)))
        {
            return Task.CompletedTask;
        }

        log($"the rescue must {Describe(keys.Count)}: {reason}");
        var region = RegionNumber.Of(claim.Region);
        return ++_decisions switch
        {
            < DecisionsMax => record(new(region, Creator: 0, text, reason)),
            DecisionsMax => record(
                new(region, Creator: 0, $"{Assume} more outcomes, which only the log lists", "there are too many")),
            _ => Task.CompletedTask,
        };

        string Describe(int count) =>
            $"{Assume} that the write of {string.Join(", ", keys.Take(count).Select(key => KeyText.Of(key.Span)))}"
            + $"{(keys.Count > count ? $" and {keys.Count - count} more" : string.Empty)} is {outcome}";
    }
}
