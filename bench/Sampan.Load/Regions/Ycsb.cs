using System.Buffers.Binary;
using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.Load.Kit;

namespace Sampan.Load.Regions;

/// <summary>
/// The core workloads A to F of the Yahoo! Cloud Serving Benchmark. A record is one value with 10 fields of 100 bytes,
/// and an update writes all of them. Every record that is read is checked.
/// </summary>
internal sealed class Ycsb
{
    private const int Records = 100_000;
    private const int Fields = 10;
    private const int FieldBytes = 100;
    private const int ScanMax = 100;
    private const int Callers = 64;

    private readonly KeyValueStore _store;
    private readonly Zipfian _ranks = new(Records);
    private readonly string[] _loaded = [.. Enumerable.Range(0, Records).Select(KeyOf).Order(StringComparer.Ordinal)];

    // The revision of the latest completed write of each record.
    private readonly ConcurrentDictionary<int, ulong> _revisions = new();
    private int _begun = -1;

    private Ycsb(KeyValueStore store) => _store = store;

    /// <summary>Runs each workload once, in the order that YCSB recommends. Nothing may fail.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartAsync(run, isPaused: false);
        var ycsb = new Ycsb(cluster.Store);
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(ycsb.LoadAsync));
        (string Name, uint Percent, Func<Prng, ValueTask> Usual, Func<Prng, ValueTask> Other)[] workloads =
        [
            ("A: 50 % reads, 50 % updates", 50, ycsb.ReadAsync, ycsb.UpdateAsync),
            ("B: 95 % reads, 5 % updates", 95, ycsb.ReadAsync, ycsb.UpdateAsync),
            ("C: reads", 100, ycsb.ReadAsync, ycsb.ReadAsync),
            ("F: 50 % reads, 50 % read-modify-writes", 50, ycsb.ReadAsync, ycsb.ModifyAsync),
            ("D: 95 % reads of the latest, 5 % inserts", 95, ycsb.ReadLatestAsync, ycsb.InsertAsync),
            ("E: 95 % scans, 5 % inserts", 95, ycsb.ScanAsync, ycsb.InsertAsync),
        ];
        foreach (var (name, percent, usual, other) in workloads)
        {
            run.Add($"YCSB {name}", await cluster.MeasureAsync(
                Callers,
                (_, random) => random.Chance(percent, 100) ? usual(random) : other(random),
                run.WaitAsync(run.Duration)));
        }

        return [run.Failures("YCSB")];
    }

    // The numbers are hashed, so neither popular nor new records are neighbors.
    private static string KeyOf(int record) => FormattableString.Invariant($"user{new Prng((ulong)record).Next()}");

    // A field begins with a random number, from which the rest follows together with the key and its position.
    private static void FillField(Span<byte> field, ReadOnlySpan<byte> key, int position, ulong number)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(field, number);
        new Prng(number + Crc32C.Of(key) + (ulong)position).Fill(field[sizeof(ulong)..]);
    }

    private static void Check(KeyValue found)
    {
        Span<byte> expected = stackalloc byte[FieldBytes];
        Require(found.Value.Length == Fields * FieldBytes, found.Key, "has a wrong length");
        for (var i = 0; i < Fields; i++)
        {
            var field = found.Value.Span.Slice(i * FieldBytes, FieldBytes);
            FillField(expected, found.Key.Span, i, BinaryPrimitives.ReadUInt64LittleEndian(field));
            Require(field.SequenceEqual(expected), found.Key, "has a field that was not written");
        }
    }

    private static void Require(bool condition, Bytes key, string problem)
    {
        if (!condition)
        {
            throw new InvalidDataException($"{key} {problem}");
        }
    }

    private async Task LoadAsync(int caller)
    {
        var random = new Prng((ulong)caller);
        for (var record = caller; record < Records; record += Callers)
        {
            await InsertAsync(random);
        }
    }

    private async ValueTask ReadAsync(Prng random) => await GetAsync(_ranks.Next(random));

    private async ValueTask ReadLatestAsync(Prng random)
    {
        var record = Volatile.Read(ref _begun) - _ranks.Next(random);
        while (!_revisions.ContainsKey(record))
        {
            // Its insert has not completed.
            record--;
        }

        await GetAsync(record);
    }

    private ValueTask UpdateAsync(Prng random) => PutAsync(_ranks.Next(random), random);

    private ValueTask InsertAsync(Prng random) => PutAsync(Interlocked.Increment(ref _begun), random);

    private async ValueTask ModifyAsync(Prng random)
    {
        var (record, field) = (_ranks.Next(random), random.NextBelow(Fields));
        var found = await GetAsync(record);
        var value = found.Value.ToArray();
        FillField(value.AsSpan(field * FieldBytes, FieldBytes), found.Key.Span, field, random.Next());
        await PutAsync(record, found.Key, value);
    }

    // Between the keys that were loaded, there can be inserted ones.
    private async ValueTask ScanAsync(Prng random)
    {
        var first = KeyOf(_ranks.Next(random));
        var next = Array.BinarySearch(_loaded, first, StringComparer.Ordinal);
        var left = 1 + random.NextBelow(ScanMax);
        var previous = string.Empty;
        await foreach (var found in _store.ScanAsync(first, "uses").Take(left))
        {
            Check(found);
            var key = found.Key.ToString();
            var order = next < Records ? string.CompareOrdinal(key, _loaded[next]) : -1;
            Require(order <= 0 && string.CompareOrdinal(previous, key) < 0, found.Key, "is not the next key");
            (previous, next, left) = (key, order == 0 ? next + 1 : next, left - 1);
        }

        Require(left == 0 || next == Records, first, "begins a scan that ends early");
    }

    private async ValueTask<KeyValue> GetAsync(int record)
    {
        var (key, written) = (KeyOf(record), _revisions[record]);
        var found = await _store.GetAsync(key)
            ?? throw new InvalidDataException($"{key} is missing");
        Require(found.Revision >= written, found.Key, "is older than a write that was completed before");
        Check(found);
        return found;
    }

    private ValueTask PutAsync(int record, Prng random)
    {
        Bytes key = KeyOf(record);
        var value = new byte[Fields * FieldBytes];
        for (var i = 0; i < Fields; i++)
        {
            FillField(value.AsSpan(i * FieldBytes, FieldBytes), key.Span, i, random.Next());
        }

        return PutAsync(record, key, value);
    }

    private async ValueTask PutAsync(int record, Bytes key, byte[] value) => _revisions.AddOrUpdate(
        record,
        static (_, revision) => revision,
        static (_, known, revision) => Math.Max(known, revision),
        await _store.PutAsync(key, value));
}
