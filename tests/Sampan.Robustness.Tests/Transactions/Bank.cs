using System.Globalization;
using Sampan.Base;
using Sampan.Robustness.Tests.Regions;
using static Sampan.KeyWrite;

namespace Sampan.Robustness.Tests.Transactions;

/// <summary>Accounts between the keys of <see cref="RegionWriters"/>, whose sum never changes.</summary>
internal static class Bank
{
    private const int Opening = 100;

    private static readonly string[] _accounts =
        [.. Enumerable.Range(0, 25).Select(i => $"{RegionWriters.KeyOf(i * 40)}/account")];

    /// <summary>Opens the accounts.</summary>
    public static async Task OpenAsync(KeyValueStore store) =>
        await store.WriteAsync([.. _accounts.Select(account => Put(account, $"{Opening}"))]);

    /// <summary>Makes a transfer, in one of three ways, or checks the sum.</summary>
    public static Task UseAsync(KeyValueStore store, Prng prng)
    {
        var (from, to) = (_accounts[prng.NextBelow(_accounts.Length)], _accounts[prng.NextBelow(_accounts.Length)]);
        var amount = prng.NextBetween(1, 60);
        KeyWrite[] transfer = [Add(from, -amount).IfAtLeast(amount), Add(to, amount)];
        var limit = Add($"{to}/recent", 1).IfAtMost(2).ExpireIfNew(TimeSpan.FromMilliseconds(10 * amount));
        return prng.NextBelow(20) switch
        {
            0 => AuditAsync(store),
            < 5 => store.WriteAsync([.. transfer, limit]).AsTask(),
            < 10 => store.TransactAsync(async keys =>
            {
                if (BalanceOf(await keys.GetAsync(from)) - amount is >= 0 and var rest)
                {
                    keys.Put(from, $"{rest}");
                    keys.Put(to, $"{BalanceOf(await keys.GetAsync(to)) + amount}");
                }
            }),
            _ => store.WriteAsync(transfer).AsTask(),
        };
    }

    /// <summary>Reads all accounts at one point in time, checks them, and returns their balances as text.</summary>
    public static async Task<string> AuditAsync(KeyValueStore store)
    {
        var read = await store.WriteAsync([.. _accounts.Select(account => Check(account).ReturnPrevious())]);
        long[] balances = [.. read.Previous.Select(BalanceOf)];
        var text = string.Join(' ', balances);
        Assert.True(balances.Sum() == Opening * _accounts.Length && balances.Min() >= 0, $"{balances.Sum()}: {text}");
        return text;
    }

    /// <summary>Returns whether all counters of recent transfers have expired.</summary>
    public static async Task<bool> HaveLimitsExpiredAsync(KeyValueStore store) =>
        (await store.GetAsync([.. _accounts.Select(account => (Bytes)$"{account}/recent")])).All(one => one is null);

    private static long BalanceOf(KeyValue? account) => long.Parse($"{account?.Value}", CultureInfo.InvariantCulture);
}
