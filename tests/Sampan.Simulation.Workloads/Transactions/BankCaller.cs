using Sampan.Base;
using Sampan.Linearizability;
using Sampan.MultiRaft.Abstractions;
using Values = System.Collections.Generic.Dictionary<string, string?>;

namespace Sampan.Simulation.Transactions;

/// <summary>An application that reads and writes the keys of the <see cref="Bank"/>, in any regions.</summary>
internal sealed partial class BankCaller(
    KeyValueStore store, Bank bank, TransactionCounts counts, TimeProvider time, Prng prng)
{
    /// <summary>Makes some calls, and records their answers.</summary>
    /// <param name="observer">A caller that continues while this one is paused.</param>
    public Task ActAsync(BankCaller observer) => prng.NextBelow(bank.IsFull ? 4 : 22) switch
    {
        0 => GetAsync(Draw(Bank.Lists, 1)[0]),
        1 => ScanAsync(Draw(Bank.Lists, 1)[0]),
        2 => SumAsync(),
        3 => ReadRangeAsync(DrawRange()),
        4 or 5 or 6 => UseLeaseAsync(observer),
        7 => Task.WhenAll(AppendAsync(), TransferAsync()),
        < 12 => UseRangeAsync(observer),
        < 17 => AppendAsync(),
        _ => TransferAsync(),
    };

    /// <summary>Reads all keys at once, and compares them with the books. Returns false if that fails.</summary>
    public async Task<bool> TryAuditAsync()
    {
        var call = bank.Begin(Bank.Lists, []);
        var values = await TryAsync(call, WriteAsync(Checks([.. Bank.Lists, .. Bank.Accounts]))).ConfigureAwait(false);
        if (values is not null)
        {
            bank.Audit("the last read", call, values.GetValueOrDefault);
        }

        return values is not null;
    }

    private static KeyWrite[] Checks(IEnumerable<string> keys) =>
        [.. keys.Select(key => KeyWrite.Check(key).ReturnPrevious())];

    private static KeyWrite Append(string key, OperationId call) => KeyWrite.Append(key, $"{call.Index};");

    private static Values ValuesOf(IEnumerable<KeyValue?> found) => found.OfType<KeyValue>()
        .ToDictionary(one => one.Key.ToString(), string? (one) => one.Value.ToString(), StringComparer.Ordinal);

    private T[] Draw<T>(IEnumerable<T> items, int count) => [.. items.OrderBy(_ => prng.Next()).Take(count)];

    private Task<Values?> GetAsync(string key)
    {
        return RecordAsync(bank.Begin([key], []), ReadAsync());

        async Task<Values?> ReadAsync() => ValuesOf([await store.GetAsync(key).ConfigureAwait(false)]);
    }

    // Such a scan shows each key at its own time, so one key is judged.
    private Task<Values?> ScanAsync(string key)
    {
        return RecordAsync(bank.Begin([key], []), ReadAsync());

        async Task<Values?> ReadAsync()
        {
            var scan = prng.Chance(1, 2)
                ? store.ScanAsync(key, ReadConsistency.PageByPage)
                : store.ScanBackAsync(key, ReadConsistency.PageByPage);
            return ValuesOf(await scan.ToListAsync().ConfigureAwait(false));
        }
    }

    private async Task SumAsync()
    {
        var reading = prng.Chance(1, 3) ? TransactAsync(Bank.Accounts, _ => []) : WriteAsync(Checks(Bank.Accounts));
        if (await RecordAsync(bank.Begin([], []), reading).ConfigureAwait(false) is { } values)
        {
            Bank.CheckSum("a transaction", values.GetValueOrDefault);
        }
    }

    // When a lease has expired, the list must have the write that has seen the lease, or never get it.
    private async Task UseLeaseAsync(BankCaller observer)
    {
        var (put, list) = (bank.Begin([], []), Draw(Bank.Lists, 1)[0]);
        var lease = $"{Draw(Bank.Lists, 1)[0]}-{put.Index}";
        var life = TimeSpan.FromMilliseconds(prng.NextBetween(10, 80));
        if (await RecordAsync(put, WriteAsync([KeyWrite.Put(lease, "1").ExpireAfter(life)])).ConfigureAwait(false)
            is not null)
        {
            bank.BeginLease(lease);
            var writing = prng.Chance(1, 2)
                ? ScanAndAppendAsync((lease[..2], lease + "\0"), [list])
                : CheckAndAppendAsync(lease, list);
            await Task.WhenAll(writing, observer.WatchAsync(lease, life, list)).ConfigureAwait(false);
        }
    }

    private Task<Values?> CheckAndAppendAsync(string lease, string list)
    {
        var call = bank.Begin([lease], [list]);
        return RecordAsync(call, WriteAsync([Append(list, call), .. Checks([lease])]));
    }

    private async Task WatchAsync(string lease, TimeSpan life, string list)
    {
        await Task.Delay(life, time).ConfigureAwait(false);
        var reading = prng.Chance(1, 2)
            ? GetAsync(lease)
            : RecordAsync(bank.Begin([lease], []), WriteAsync(Checks([lease])));
        if (await reading.ConfigureAwait(false) is { Count: 0 })
        {
            counts.Add(TransactionEvent.LeaseExpired);
            await GetAsync(list).ConfigureAwait(false);
        }
    }

    // Reads some lists without changing them, which would show write skew.
    private async Task AppendAsync()
    {
        var keys = Draw(Bank.Lists, prng.NextBetween(1, 4));
        var appends = keys[..prng.NextBetween(1, keys.Length)];
        string[] reads = [.. keys.Where(key => !appends.Contains(key) || prng.Chance(1, 2))];
        var call = bank.Begin(reads, appends);
        var writing = prng.Chance(1, 3)
            ? TransactAsync(reads, values => [.. appends.Select(key => reads.Contains(key)
                ? KeyWrite.Put(key, $"{values.GetValueOrDefault(key)}{call.Index};")
                : Append(key, call))])
            : WriteAsync([.. Checks(reads), .. appends.Select(key => Append(key, call))]);
        if (await RecordAsync(call, writing).ConfigureAwait(false) is not null)
        {
            // The key may still have its intent.
            await (prng.Chance(1, 2) ? GetAsync(appends[^1]) : ScanAsync(appends[^1])).ConfigureAwait(false);
        }
    }

    private async Task TransferAsync()
    {
        var (accounts, list) = (Draw(Bank.Accounts, 2), Draw(Bank.Lists, 1)[0]);
        var (from, to, amount) = (accounts[0], accounts[1], prng.NextBetween(1, Bank.OpeningBalance / 2));
        var call = bank.Begin([], [list], (from, to, amount));
        KeyWrite[] credit = [KeyWrite.Add(to, amount), Append(list, call)];
        var writing = prng.Chance(1, 3)
            ? TransactAsync([from], values => (Bank.BalanceOf(values.GetValueOrDefault(from)) - amount) switch
            {
                < 0 => null,
                Bank.OpeningBalance => [KeyWrite.Delete(from), .. credit],
                var rest => [KeyWrite.Put(from, $"{rest - Bank.OpeningBalance}"), .. credit],
            })
            : WriteAsync(Draw([KeyWrite.Add(from, -amount).IfAtLeast(amount - Bank.OpeningBalance), .. credit], 3));
        if (await RecordAsync(call, writing).ConfigureAwait(false) is not null)
        {
            counts.Add(TransactionEvent.Transferred);
        }
    }

    // Returns the previous values; null if a condition has failed.
    private async Task<Values?> WriteAsync(KeyWrite[] writes) =>
        await store.WriteAsync(writes).ConfigureAwait(false) is { Succeeded: true } result
            ? ValuesOf(result.Previous)
            : null;

    // Returns the values that were read; null if the function has returned null.
    private Task<Values?> TransactAsync(IEnumerable<string> reads, Func<Values, KeyWrite[]?> decide) =>
        store.TransactAsync(async transaction =>
        {
            Bytes[] keys = [.. reads.Select(key => (Bytes)key)];
            var values = ValuesOf(await transaction.GetAsync(keys).ConfigureAwait(false));
            var writes = decide(values);
            Array.ForEach(writes ?? [], transaction.Write);
            return writes is null ? null : values;
        });

    private async Task<Values?> RecordAsync(OperationId call, Task<Values?> request)
    {
        var values = await TryAsync(call, request).ConfigureAwait(false);
        if (values is not null)
        {
            bank.Complete(call, values.GetValueOrDefault);
        }

        return values;
    }

    private async Task<Values?> TryAsync(OperationId call, Task<Values?> request)
    {
        try
        {
            if (await request.ConfigureAwait(false) is { } values)
            {
                return values;
            }

            counts.Add(TransactionEvent.ConditionFailed);
            bank.Calls.Fail(call);
        }
        catch (RaftException failure) when (failure.Outcome == RequestOutcome.NotApplied)
        {
            counts.Add(TransactionEvent.NotApplied);
            bank.Calls.Fail(call);
        }
        catch (RaftException)
        {
            counts.Add(TransactionEvent.Unknown);
        }

        return null;
    }
}
