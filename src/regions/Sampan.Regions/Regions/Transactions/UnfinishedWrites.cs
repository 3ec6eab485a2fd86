using Sampan.Base;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Transactions;

/// <summary>The intents and records that were read from some regions.</summary>
internal sealed class UnfinishedWrites
{
    private readonly List<TransactionRow> _rows = [];
    private readonly Dictionary<UInt128, ulong> _revisions = [];

    /// <summary>All rows.</summary>
    public IReadOnlyList<TransactionRow> Rows => _rows;

    /// <summary>Adds the rows of a region, from the view of a backup or, with 0, from now.</summary>
    public async Task ReadAsync(ulong backup, Func<byte[], Task<RegionResult>> read)
    {
        for (ulong? after = 0; after is { } last;)
        {
            var page = await read(RowPage.EncodeQuery(backup, last)).ConfigureAwait(false);
            foreach (var found in page.Found)
            {
                var row = TransactionRow.TryDecode(found.Value) ?? throw new InvalidDataException("a row is damaged");
                _rows.Add(row);
                if (row.Kind == RowKind.Committed)
                {
                    _revisions[row.Id] = row.Revision;
                }
            }

            after = page.Next is null ? null : _rows[^1].Number;
        }
    }

    /// <summary>Returns the revision of a write whose commit was read; otherwise 0.</summary>
    public ulong RevisionOf(TransactionRow row) => _revisions.GetValueOrDefault(row.Id);

    /// <summary>Lists the intents in a range whose writes have committed.</summary>
    public List<TransactionRow> FindCommitted(KeyRange range) =>
        _rows.FindAll(row => row.IsChange && range.Contains(row.Key.Span) && RevisionOf(row) > 0);

    /// <summary>Returns the page with all keys of a range, as it is after the committed writes are resolved.</summary>
    public RegionResult Resolve(RegionResult page, KeyRange range)
    {
        if (FindCommitted(range) is not { Count: > 0 } intents)
        {
            return page;
        }

        var byKey = page.Found.ToDictionary(found => found.Key, new ByteEquality());
        foreach (var intent in intents)
        {
            byKey.Remove(intent.Key, out var before);
            var value = intent.Kind == RowKind.Add
                ? OperationEffects.TextOf(
                    OperationEffects.NumberIn(new(before.Revision, before.Value)).GetValueOrDefault()
                    + intent.Need.Number.GetValueOrDefault().Amount)
                : intent.Value;
            if (intent.Kind != RowKind.Delete)
            {
                var revision = Math.Max(RevisionOf(intent), before.Revision);
                byKey[intent.Key] = new(intent.Key, revision, value) { ExpiresTicks = intent.ExpiresTicks };
            }
        }

        var keys = byKey.Values.ToList();
        keys.Sort(static (one, other) => one.Key.Span.SequenceCompareTo(other.Key.Span));
        return new RegionResult { Status = RegionStatus.Done, Found = keys, Next = page.Next };
    }
}
