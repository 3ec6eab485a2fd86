using Sampan.MultiRaft.Abstractions;
using Bounds = (string From, string To);
using Values = System.Collections.Generic.Dictionary<string, string?>;

namespace Sampan.Simulation.Transactions;

// For the checker, a scan reads each list, mark and lease in its range, whether it finds them or not.
internal sealed partial class BankCaller
{
    private const int RangeListsMax = 6;

    private Bounds DrawRange()
    {
        if (prng.Chance(1, 6))
        {
            return (string.Empty, string.Empty);
        }

        var first = prng.NextBelow(Bank.Lists.Count);
        var end = first + prng.NextBetween(1, RangeListsMax);
        return (Bank.Lists[first], end < Bank.Lists.Count ? Bank.Lists[end] : string.Empty);
    }

    // The observer inserts a key into the range, perhaps while this caller is paused before its decision.
    private Task UseRangeAsync(BankCaller observer)
    {
        var range = DrawRange();
        var inside = Draw(bank.ListBetween(range.From, range.To).Intersect(Bank.Lists, StringComparer.Ordinal), 2);
        if (prng.Chance(1, 3))
        {
            return Task.WhenAll(ReadRangeAsync(range), observer.InsertAsync(inside[0], inside[^1]));
        }

        var list = Draw(Bank.Lists, 1)[0];
        var writing = ScanAndAppendAsync(range, [list, .. prng.Chance(1, 3) ? bank.TakeMark(inside[^1]) : []]);
        return Task.WhenAll(writing, observer.InsertAsync(inside[0], list));
    }

    // The second write begins after the first one has ended, so no scan may see only the second.
    private async Task InsertAsync(string first, string second)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(prng.NextBelow(prng.Chance(1, 2) ? 40 : 200)), time)
            .ConfigureAwait(false);
        foreach (var list in (string[])[first, second])
        {
            var key = bank.TakeMark(list).FirstOrDefault(list);
            var call = bank.Begin([], [key]);
            await RecordAsync(call, WriteAsync([Append(key, call)])).ConfigureAwait(false);
        }

        await GetAsync(second).ConfigureAwait(false);
    }

    private async Task ReadRangeAsync(Bounds range)
    {
        var isSnapshot = prng.Chance(3, 4);
        var call = bank.Begin(bank.ListBetween(range.From, range.To), []);
        var reading = isSnapshot
            ? ScanAsync(range, ReadConsistency.Linearizable)
            : store.TransactAsync(_ => ScanAsync(range, ReadConsistency.Linearizable));
        if (await RecordAsync(call, reading).ConfigureAwait(false) is not { } values)
        {
            return;
        }

        counts.Add(isSnapshot ? TransactionEvent.SnapshotRead : TransactionEvent.RangeProtected);
        if (range.From.Length == 0)
        {
            Bank.CheckSum("a scan", values.GetValueOrDefault);
        }
    }

    private async Task<Values?> ScanAndAppendAsync(Bounds range, string[] appends)
    {
        var call = bank.Begin(bank.ListBetween(range.From, range.To), appends);
        var writing = store.TransactAsync(async transaction =>
        {
            var values = prng.Chance(1, 2)
                ? await ScanAsync(range, ReadConsistency.Linearizable).ConfigureAwait(false)
                : await ScanUntilEndAsync(transaction, range).ConfigureAwait(false);
            Array.ForEach(appends, key => transaction.Write(Append(key, call)));
            return values;
        });
        var found = await RecordAsync(call, writing).ConfigureAwait(false);
        if (found is not null)
        {
            counts.Add(TransactionEvent.RangeProtected);
        }

        return found;
    }

    private async Task<Values?> ScanAsync(Bounds range, ReadConsistency consistency)
    {
        var scan = prng.Chance(1, 2)
            ? store.ScanAsync(range.From, range.To, consistency)
            : store.ScanBackAsync(range.From, range.To, consistency);
        return ValuesOf(await scan.ToListAsync().ConfigureAwait(false));
    }

    // Begins a scan without an end, and leaves it at the first key beyond the range.
    private async Task<Values> ScanUntilEndAsync(KeyTransaction transaction, Bounds range)
    {
        var scan = range.To.Length > 0 && prng.Chance(1, 2)
            ? transaction.ScanAsync(range.From, default).TakeWhile(one => Compare(one, range.To) < 0)
            : transaction.ScanBackAsync(default, range.To).TakeWhile(one => Compare(one, range.From) >= 0);
        return ValuesOf(await scan.ToListAsync().ConfigureAwait(false));

        static int Compare(KeyValue one, string key) => string.CompareOrdinal($"{one.Key}", key);
    }
}
