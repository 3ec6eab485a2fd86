using System.Globalization;
using System.Text;
using Sampan.Base;
using Sampan.Cli.Bench;
using Sampan.Load.Kit;
using Sampan.MultiRaft.Abstractions;
using static Sampan.KeyWrite;

namespace Sampan.Load.Regions;

/// <summary>Transfers of three clients that all use the same accounts, alternately with random transfers.</summary>
internal sealed class BusyAccounts(RegionRun run, RegionCluster cluster, KeyValueStore[] clients)
{
    private const int Accounts = 10_000;
    private const int Callers = 192;
    private const string Random3 = "Random payments with a fee", Merchant = "One merchant and one fee account";
    private const string Random2 = "Random transfers", Pair = "Two accounts that pay each other";
    private const string Read = "The same, with ten reads of each a second";
    private const string Overload = "One merchant, overloaded";

    // The accounts of each letter have a region.
    private readonly byte[][][] _keys =
    [
        .. "abc".Select(letter => Enumerable.Range(0, Accounts)
            .Select(number => Encoding.UTF8.GetBytes(FormattableString.Invariant($"{letter}/{number:D5}"))).ToArray()),
    ];

    /// <summary>Returns the ratios. The sum of all balances must not change.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: true);
        using SampanClient first = RegionCluster.Connect(), second = RegionCluster.Connect();
        var bank = new BusyAccounts(run, cluster, [cluster.Store, first.KeyValues(), second.KeyValues()]);
        await bank.FillAsync();

        // The first round warms up.
        for (var round = 0; round <= run.Runs; round++)
        {
            await bank.RunAsync(round > 0 ? run.Add : (_, _) => { });
        }

        var sum = await cluster.Store.ScanAsync(string.Empty)
            .Select(found => long.Parse(found.Value.Span, CultureInfo.InvariantCulture)).SumAsync(run.Cancellation);
        return
        [
            Compare(Merchant, Random3, 0.7), Compare(Pair, Random2, 0.7), Compare(Read, Random2, 0.5),
            Compare(Overload, Merchant, 0.8),
            new("Change of the sum", Math.Abs(sum - (3 * Accounts * Transfers.Balance)), 0, string.Empty),
            run.Failures(Merchant), run.Failures(Pair), run.Failures(Read),
        ];

        Figure Compare(string one, string other, double limit) =>
            new($"{one} / {other}", run.Ratio(one, other, sample => sample.Rate), limit, "x") { IsMinimum = true };
    }

    private async Task FillAsync()
    {
        byte[][] starts = [.. _keys.Select(keys => keys[0])];
        await cluster.SplitAsync(starts[1..]);
        await cluster.LeadAsync(starts, members: 1);
        foreach (var keys in _keys.SelectMany(keys => keys.Chunk(1000)))
        {
            await cluster.Store.WriteAsync([.. keys.Select(key => Add(key, Transfers.Balance))]);
        }
    }

    private async Task RunAsync(Action<string, Sample> add)
    {
        add(Random3, await MeasureAsync((caller, random) => PayAsync(caller, random, Accounts)));
        var merchant = await MeasureAsync((caller, random) => PayAsync(caller, random, payees: 1));
        add(Merchant, merchant);
        add(Random2, await MeasureAsync((caller, random) => TransferAsync(caller, random, Accounts)));
        add(Pair, await MeasureAsync((caller, random) => TransferAsync(caller, random, accounts: 1)));
        var end = run.WaitAsync(run.Duration);
        var reading = Task.WhenAll(_keys[..2].Select(keys => ReadAsync(keys[0], end)));
        add(Read, await cluster.MeasureAsync(Callers, (caller, random) => TransferAsync(caller, random, 1), end));
        await reading;
        add(Overload, await Sample.MeasureAsync(run.Time, cluster.ReadCpuSeconds, () => OfferAsync(2 * merchant.Rate)));
    }

    private Task<Sample> MeasureAsync(Func<int, Prng, ValueTask> operate) =>
        cluster.MeasureAsync(Callers, operate, run.WaitAsync(run.Duration));

    private ValueTask PayAsync(int caller, Prng random, int payees) => WriteAsync(caller, DrawPayment(random, payees));

    private KeyWrite[] DrawPayment(Prng random, int payees) =>
    [
        Add(_keys[0][random.NextBelow(Accounts)], -10).IfAtLeast(10),
        Add(_keys[1][random.NextBelow(payees)], 9),
        Add(_keys[2][random.NextBelow(payees)], 1),
    ];

    private ValueTask TransferAsync(int caller, Prng random, int accounts)
    {
        var from = random.NextBelow(2);
        return WriteAsync(
            caller,
            Add(_keys[from][random.NextBelow(accounts)], -30).IfAtLeast(30),
            Add(_keys[1 - from][random.NextBelow(accounts)], 30));
    }

    private async ValueTask WriteAsync(int caller, params KeyWrite[] writes)
    {
        if (!(await clients[caller % clients.Length].WriteAsync(writes)).Succeeded)
        {
            throw new InvalidDataException("an account is empty");
        }
    }

    // A slow read does not delay the next one.
    private async Task ReadAsync(byte[] key, Task end)
    {
        var reads = new List<Task>();
        while (!end.IsCompleted)
        {
            reads.Add(cluster.Store.GetAsync(key).AsTask());
            await run.WaitAsync(TimeSpan.FromMilliseconds(100));
        }

        await Task.WhenAll(reads);
    }

    // The payments arrive whether or not the earlier ones have ended, for three times their time limit.
    private async Task<(LatencyHistogram Latencies, long Failed)> OfferAsync(double rate)
    {
        var (begin, random, latencies) = (run.Time.GetTimestamp(), new Prng(1), new LatencyHistogram());
        var payments = new List<Task<TimeSpan?>>();
        while (run.Time.GetElapsedTime(begin).TotalSeconds is < 15 and var seconds)
        {
            while (payments.Count < rate * seconds)
            {
                payments.Add(TryPayAsync());
            }

            await run.WaitAsync(TimeSpan.FromMilliseconds(10));
        }

        var all = await Task.WhenAll(payments);
        all.OfType<TimeSpan>().ToList().ForEach(time => latencies.Add((long)time.TotalMicroseconds));
        return (latencies, all.Count(time => time is null));

        async Task<TimeSpan?> TryPayAsync()
        {
            var start = run.Time.GetTimestamp();
            Task payment = clients[payments.Count % clients.Length].WriteAsync(DrawPayment(random, payees: 1)).AsTask();
            await payment.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return payment.Exception?.InnerException switch
            {
                null => run.Time.GetElapsedTime(start),
                RaftException => null,
                var other => throw new InvalidOperationException("A payment has failed.", other),
            };
        }
    }
}
