using System.Globalization;
using System.Text;
using Sampan.Base;
using Sampan.Load.Kit;
using static Sampan.KeyWrite;

namespace Sampan.Load.Regions;

/// <summary>Transfers between 100,000 accounts in 24 regions, alternately with puts and with etcd.</summary>
internal sealed class Transfers(KeyValueStore store)
{
    /// <summary>The balance of a new account.</summary>
    public const long Balance = 5_000_000;

    private const int Accounts = 100_000;
    private const int Regions = 24;
    private const int Callers = 1024;
    private const string Puts = "Puts", Random = "Transfers", Merchant = "Transfers to one merchant";
    private const string OnePut = "Puts, 1 caller", One = "Transfers, 1 caller", Etcd = "etcd's transfers";

    private readonly byte[][] _balances = KeysOf('b');
    private readonly byte[][] _notes = KeysOf('n');
    private readonly byte[] _note = [.. "1000000"u8];
    private readonly long[] _payments = new long[Callers];

    /// <summary>Returns the ratios. The sum of all balances must not change.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: true);
        var bank = new Transfers(cluster.Store);
        await bank.FillAsync(cluster);
        using var etcd = Programs.Etcd is { } program ? new EtcdTransfers(program, bank._balances) : null;
        await (etcd?.FillAsync(run) ?? Task.CompletedTask);
        (string Name, int Callers, Func<int, Prng, ValueTask> Operate)[] workloads =
        [
            (Puts, Callers, bank.PutAsync), (Random, Callers, bank.TransferAsync), (Merchant, Callers, bank.PayAsync),
            ("Transfers with `TransactAsync`", Callers, bank.TransactAsync),
            (OnePut, 1, bank.PutAsync), (One, 1, bank.TransferAsync),
        ];

        // The first round warms up.
        for (var round = 0; round <= run.Runs; round++)
        {
            var add = round > 0 ? run.Add : (Action<string, Sample>)((_, _) => { });
            foreach (var (name, callers, operate) in workloads)
            {
                var end = run.WaitAsync(run.Duration);
                add(name, await cluster.MeasureAsync(callers, operate, end));
            }

            if (etcd is not null)
            {
                add(Etcd, await etcd.MeasureAsync(run, Callers));
            }
        }

        var sum = await cluster.Store.ScanAsync(string.Empty).Where(found => found.Key.Span[^1] == 'b')
            .Select(NumberOf).SumAsync(run.Cancellation);
        return
        [
            Compare(Random, Puts, 0.25), Compare(Merchant, Random, 0.5),
            .. etcd is null ? [] : (Figure[])[Compare(Random, Etcd, 3)],
            new($"{Merchant}: fastest / slowest caller", (double)bank._payments.Max() / bank._payments.Min(), 2, "x"),
            new($"{One}: latency / that of a put", run.Ratio(One, OnePut, sample => sample.P50), 2.5, "x"),
            new("Transfers: change of the sum", Math.Abs(sum - (Accounts * Balance)), 0, string.Empty),
            run.Failures(Random), run.Failures(Puts),
        ];

        Figure Compare(string one, string other, double limit) =>
            new($"{one} / {other}", run.Ratio(one, other, sample => sample.Rate), limit, "x") { IsMinimum = true };
    }

    private static byte[][] KeysOf(char kind) =>
    [
        .. Enumerable.Range(0, Accounts)
            .Select(number => Encoding.UTF8.GetBytes(FormattableString.Invariant($"account/{number:D6}/{kind}"))),
    ];

    private static long NumberOf(KeyValue? found) =>
        found is null ? 0 : long.Parse(found.Value.Span, CultureInfo.InvariantCulture);

    private async Task FillAsync(RegionCluster cluster)
    {
        byte[][] starts = [.. Enumerable.Range(0, Regions).Select(region => _balances[region * Accounts / Regions])];
        await cluster.SplitAsync(starts[1..]);
        await cluster.LeadAsync(starts, members: 1);
        foreach (var keys in _balances.Chunk(Callers))
        {
            await store.WriteAsync([.. keys.Select(key => Add(key, Balance))]);

            // This fills the row caches of all members.
            await store.WriteAsync([.. keys.Select(key => Check(key))]);
        }
    }

    private byte[] Draw(Prng random) => _balances[random.NextBetween(1, Accounts - 1)];

    private async ValueTask PutAsync(int caller, Prng random) =>
        await store.PutAsync(_notes[random.NextBelow(Accounts)], _note);

    private ValueTask TransferAsync(int caller, Prng random) => TransferAsync(Draw(random), Draw(random));

    private ValueTask PayAsync(int caller, Prng random)
    {
        _payments[caller]++;
        return TransferAsync(Draw(random), _balances[0]);
    }

    private async ValueTask TransferAsync(byte[] from, byte[] to)
    {
        if (!(await store.WriteAsync(Add(from, -30).IfAtLeast(30), Add(to, 30))).Succeeded)
        {
            throw new InvalidDataException("an account is empty");
        }
    }

    private ValueTask TransactAsync(int caller, Prng random)
    {
        var (from, to) = (Draw(random), Draw(random));
        return new(store.TransactAsync(async transaction =>
        {
            var amount = Math.Min(30, NumberOf(await transaction.GetAsync(from)));
            transaction.Add(from, -amount);
            transaction.Add(to, amount);
        }));
    }
}
