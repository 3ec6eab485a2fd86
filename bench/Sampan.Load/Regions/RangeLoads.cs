using System.Text;
using Sampan.Base;
using Sampan.Load.Kit;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.State;
using static Sampan.KeyWrite;

namespace Sampan.Load.Regions;

/// <summary>Transactions with a scan, and puts beside a snapshot, on 1,000,000 keys in 24 regions.</summary>
internal sealed class RangeLoads(RegionRun run, RegionCluster cluster)
{
    private const int Customers = 100_000, KeysEach = 10, Keys = Customers * KeysEach;
    private const int Regions = 24, Callers = 1024;
    private const string Gets = "`TransactAsync` with 2 gets and 2 writes";
    private const string Scans = "`TransactAsync` with a scan of 10 keys and 2 writes";
    private const string Alone = "Puts", BesideSnapshot = "Puts beside a snapshot";

    private readonly KeyValueStore _store = cluster.Store;
    private readonly byte[] _value = new byte[100];

    /// <summary>Returns the ratios. Each snapshot must have all keys.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: true);
        var loads = new RangeLoads(run, cluster);
        await loads.FillAsync();
        await loads.NoteMemoryAsync("customer/00");
        await loads.NoteMemoryAsync("customer/");
        await loads.AlternateAsync(
            (Gets, () => cluster.MeasureAsync(Callers, loads.GetAndWriteAsync, run.WaitAsync(run.Duration))),
            (Scans, () => cluster.MeasureAsync(Callers, loads.ScanAndWriteAsync, run.WaitAsync(run.Duration))));
        await loads.AlternateAsync(
            (BesideSnapshot, loads.PutDuringSnapshotAsync),
            (Alone, () => cluster.MeasureAsync(Callers, loads.PutAsync, run.WaitAsync(run.Duration))));
        await loads.NoteSplitAsync();
        return
        [
            Compare(Scans, Gets, 0.5), Compare(BesideSnapshot, Alone, 0.8),
            run.Failures("`TransactAsync`"), run.Failures(Alone),
        ];

        Figure Compare(string one, string other, double limit) =>
            new($"{one} / {other}", run.Ratio(one, other, sample => sample.Rate), limit, "x") { IsMinimum = true };
    }

    private static string PrefixOf(int customer) => FormattableString.Invariant($"customer/{customer:D6}/");

    private static byte[] KeyOf(int number) =>
        Encoding.UTF8.GetBytes(PrefixOf(number / KeysEach) + (char)('0' + (number % KeysEach)));

    private async Task FillAsync()
    {
        byte[][] starts = [.. Enumerable.Range(0, Regions).Select(region => KeyOf(region * (Keys / Regions)))];
        await cluster.SplitAsync(starts[1..]);
        await cluster.LeadAsync(starts, members: 1);
        foreach (var numbers in Enumerable.Range(0, Keys).Chunk(Callers))
        {
            await _store.WriteAsync([.. numbers.Select(number => Put(KeyOf(number), _value))]);
        }
    }

    // The first round warms up.
    private async Task AlternateAsync(params (string Name, Func<Task<Sample>> MeasureAsync)[] workloads)
    {
        for (var round = 0; round <= run.Runs; round++)
        {
            foreach (var (name, measureAsync) in workloads)
            {
                var sample = await measureAsync();
                if (round > 0)
                {
                    run.Add(name, sample);
                }
            }
        }
    }

    private async Task NoteSplitAsync()
    {
        var begin = run.Time.GetTimestamp();
        var split = cluster.ChangeAsync(KeyOf(0), Goal.OfSplit(0));
        var sample = await cluster.MeasureAsync(
            callers: 1,
            async (_, _) => await _store.ScanAsync("customer/", ReadConsistency.Snapshot).FirstAsync(),
            split);
        run.Add("The first key of a snapshot during a split, 1 caller", sample);
        run.Note($"The split took {run.Time.GetElapsedTime(begin).TotalSeconds:F1} s.");
    }

    private async Task NoteMemoryAsync(string prefix)
    {
        var (count, members, caller) = (0, 0L, 0L);
        await foreach (var unused in _store.ScanAsync(prefix, ReadConsistency.Snapshot))
        {
            if (++count % (Keys / 20) == 0)
            {
                members = Math.Max(members, cluster.ResidentBytes);
                caller = Math.Max(caller, GC.GetTotalMemory(forceFullCollection: true));
            }
        }

        run.Note($"Snapshot of {count:N0} keys: {members >> 20} MiB in a member, {caller >> 20} MiB in the caller.");
    }

    // The puts last as long as one reading of all keys.
    private Task<Sample> PutDuringSnapshotAsync()
    {
        return cluster.MeasureAsync(Callers, PutAsync, ReadAsync());

        async Task ReadAsync()
        {
            var begin = run.Time.GetTimestamp();
            var count = await _store.ScanAsync("customer/", ReadConsistency.Snapshot).CountAsync(run.Cancellation);
            if (count != Keys)
            {
                throw new InvalidDataException($"a scan has {count} keys");
            }

            run.Note($"A snapshot took {run.Time.GetElapsedTime(begin).TotalSeconds:F1} s beside the puts.");
        }
    }

    // These keys follow the range of the snapshot, and share its last region.
    private async ValueTask PutAsync(int caller, Prng random) =>
        await _store.PutAsync(FormattableString.Invariant($"note/{random.NextBelow(Customers):D6}"), _value);

    // Both kinds of transactions change the keys of two customers, who are usually in two regions.
    private ValueTask GetAndWriteAsync(int caller, Prng random)
    {
        Bytes[] keys = [KeyOf(random.NextBelow(Keys)), KeyOf(random.NextBelow(Keys))];
        return new(_store.TransactAsync(async transaction =>
        {
            await transaction.GetAsync(keys);
            Array.ForEach(keys, key => transaction.Put(key, _value));
        }));
    }

    private ValueTask ScanAndWriteAsync(int caller, Prng random)
    {
        var (prefix, other) = (PrefixOf(random.NextBelow(Customers)), KeyOf(random.NextBelow(Keys)));
        return new(_store.TransactAsync(async transaction =>
        {
            var found = await transaction.ScanAsync(prefix).ToListAsync();
            transaction.Put(found[KeysEach - 1].Key, _value);
            transaction.Put(other, _value);
        }));
    }
}
