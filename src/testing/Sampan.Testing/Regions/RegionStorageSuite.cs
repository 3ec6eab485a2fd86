using Sampan.Base;
using Sampan.Engine;

namespace Sampan.Testing.Regions;

/// <summary>
/// Tests for every implementation of <see cref="IRegionStorage"/>. A case that fails throws
/// <see cref="SuiteFailedException"/>. A test runs each of <see cref="Names"/> on a new, empty storage. The behavior
/// after a crash is not included, because a program cannot test it from inside.
/// </summary>
internal sealed class RegionStorageSuite
{
    private static readonly Comparer<byte[]> _byBytes =
        Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right));

    private readonly IRegionStorage _storage;
    private readonly StorageBatch _batch = new();
    private readonly SortedDictionary<string, Action> _cases;

    /// <summary>Creates the suite for an empty storage.</summary>
    public RegionStorageSuite(IRegionStorage storage)
    {
        _storage = storage;
        _cases = new SortedDictionary<string, Action>(StringComparer.Ordinal)
        {
            [nameof(WritesAreRead)] = WritesAreRead,
            [nameof(LaterChangesSeeEarlierOnes)] = LaterChangesSeeEarlierOnes,
            [nameof(ScansHaveTheOrderOfBytes)] = ScansHaveTheOrderOfBytes,
            [nameof(EmptyRangesHaveNoKeys)] = EmptyRangesHaveNoKeys,
            [nameof(ViewsNeverChange)] = ViewsNeverChange,
            [nameof(LargeValuesAreKept)] = LargeValuesAreKept,
            [nameof(EstimatesFollowTheContents)] = EstimatesFollowTheContents,
            [nameof(RandomBatchesMatchATwin)] = RandomBatchesMatchATwin,
        };
    }

    /// <summary>The names of all cases.</summary>
    public static IReadOnlyList<string> Names { get; } =
        [.. new RegionStorageSuite(new SimulatedRegionStorage())._cases.Keys];

    /// <summary>Runs one case.</summary>
    public void Run(string name) => _cases[name]();

    private void WritesAreRead()
    {
        Expect(!_storage.TryRead("a"u8, out _), "a new storage is empty");
        _batch.Put("a"u8, "1"u8);
        _batch.Put("b"u8, []);
        _batch.Put([], "no key"u8);
        Write();
        ExpectValue("a"u8, "1"u8);
        ExpectValue("b"u8, []);
        ExpectValue([], "no key"u8);
        Expect(!_storage.TryRead("ab"u8, out _), "a longer key is another one");

        _storage.TryRead("a"u8, out var before);
        _batch.Put("a"u8, "2"u8);
        _batch.Delete("b"u8);
        _batch.Delete("absent"u8);
        Write();
        ExpectValue("a"u8, "2"u8);
        Expect(!_storage.TryRead("b"u8, out _), "a deleted key is absent");
        Expect(before.Span.SequenceEqual("1"u8), "a value that was read never changes");
        Write();
        ExpectKeys(KeyRange.All, string.Empty, "a");
    }

    private void LaterChangesSeeEarlierOnes()
    {
        _batch.Put("a"u8, "1"u8);
        _batch.Put("b"u8, "1"u8);
        _batch.DeleteRange(KeyRange.Between("a"u8.ToArray(), "c"u8.ToArray()));
        _batch.Put("b"u8, "2"u8);
        _batch.Put("c"u8, "1"u8);
        _batch.Delete("c"u8);
        Write();
        ExpectKeys(KeyRange.All, "b");
        ExpectValue("b"u8, "2"u8);
    }

    private void ScansHaveTheOrderOfBytes()
    {
        foreach (var key in new[] { "b", "a", "ab", "é", "Z", "a\0" })
        {
            _batch.Put(Bytes(key), "x"u8);
        }

        Write();
        ExpectKeys(KeyRange.All, "Z", "a", "a\0", "ab", "b", "é");
        ExpectKeys(KeyRange.Prefix("a"u8.ToArray()), "a", "a\0", "ab");
        ExpectKeys(KeyRange.Of("a"u8), "a");
        ExpectKeys(KeyRange.Between("a\0"u8.ToArray(), "b"u8.ToArray()), "a\0", "ab");
        ExpectKeys(KeyRange.From("b"u8.ToArray()), "b", "é");
    }

    private void EmptyRangesHaveNoKeys()
    {
        _batch.Put("a"u8, "1"u8);
        _batch.Put("b"u8, "1"u8);
        Write();
        var same = KeyRange.Between("a"u8.ToArray(), "a"u8.ToArray());
        var reversed = KeyRange.Between("b"u8.ToArray(), "a"u8.ToArray());
        var first = KeyRange.Between(default, default);
        foreach (var range in new[] { same, reversed, first })
        {
            ExpectKeys(range);
            Expect(_storage.EstimateBytes(range) == 0, "an empty range has no bytes");
            _batch.DeleteRange(range);
        }

        Expect(_batch.Count == 0, "a deletion of nothing is no change");
        Write();
        ExpectKeys(KeyRange.All, "a", "b");
    }

    private void ViewsNeverChange()
    {
        _batch.Put("a"u8, "1"u8);
        _batch.Put("b"u8, "1"u8);
        Write();
        using var view = _storage.Freeze();
        using var cursor = view.Scan(KeyRange.All);
        Expect(cursor.Next(), "the view has a key");
        _batch.DeleteRange(KeyRange.Between("a"u8.ToArray(), "c"u8.ToArray()));
        _batch.Put("aa"u8, "2"u8);
        Write();
        _storage.Flush();
        Expect(cursor.Next() && cursor.Key.Span.SequenceEqual("b"u8), "a cursor does not see later batches");
        Expect(!cursor.Next() && !cursor.Next(), "a cursor ends");
        Expect(
            view.TryRead("a"u8, out var value) && value.Span.SequenceEqual("1"u8), "a view keeps what was deleted");
        Expect(!view.TryRead("aa"u8, out _), "a view has no later keys");
        ExpectKeys(KeyRange.All, "aa");
        _storage.Freeze().Dispose();
    }

    private void LargeValuesAreKept()
    {
        var prng = new Prng(5);
        var values = new byte[4][];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = new byte[(3 << 20) + i];
            prng.Fill(values[i]);
            _batch.Put([(byte)i], values[i]);
        }

        Write();
        _storage.Flush();
        for (var i = 0; i < values.Length; i++)
        {
            ExpectValue([(byte)i], values[i]);
        }
    }

    private void EstimatesFollowTheContents()
    {
        var prng = new Prng(6);
        var value = new byte[1000];
        for (var i = 0; i < 2000; i++)
        {
            prng.Fill(value);
            _batch.Put([(byte)(i >> 8), (byte)i], value);
        }

        Write();
        var half = KeyRange.Between(default, new byte[] { 1000 >> 8, 1000 & 255 });
        ExpectMegabyte(_storage.EstimateBytes(half));
        _storage.Flush();
        ExpectMegabyte(_storage.EstimateBytes(half));
    }

    private void RandomBatchesMatchATwin()
    {
        var prng = new Prng(7);
        var twin = new SortedDictionary<byte[], byte[]>(_byBytes);
        for (var step = 0; step < 1000; step++)
        {
            for (var i = prng.NextBelow(20); i > 0; i--)
            {
                Change(twin, prng);
            }

            Write();
            if (prng.Chance(1, 100))
            {
                _storage.Flush();
            }

            if (step % 10 == 0)
            {
                ExpectTwin(twin, step);
            }
        }
    }

    private void Change(SortedDictionary<byte[], byte[]> twin, Prng prng)
    {
        var key = Key(prng);
        switch (prng.NextBelow(8))
        {
            case 0:
                _batch.Delete(key);
                twin.Remove(key);
                break;
            case 1:
                var range = KeyRange.Between(key, Key(prng));
                _batch.DeleteRange(range);
                foreach (var deleted in twin.Keys.Where(one => range.Contains(one)).ToList())
                {
                    twin.Remove(deleted);
                }

                break;
            default:
                var value = new byte[prng.NextBelow(100)];
                prng.Fill(value);
                _batch.Put(key, value);
                twin[key] = value;
                break;
        }
    }

    private static byte[] Key(Prng prng)
    {
        var key = new byte[prng.NextBetween(1, 2)];
        prng.Fill(key);
        return key;
    }

    private void ExpectTwin(SortedDictionary<byte[], byte[]> twin, int step)
    {
        using var view = _storage.Freeze();
        using var cursor = view.Scan(KeyRange.All);
        foreach (var (key, value) in twin)
        {
            Expect(
                cursor.Next() && cursor.Key.Span.SequenceEqual(key) && cursor.Value.Span.SequenceEqual(value),
                $"after step {step} the key {Convert.ToHexString(key)} has its value");
        }

        Expect(!cursor.Next(), $"after step {step} there are no other keys");
    }

    private void Write()
    {
        _storage.Write(_batch);
        _batch.Clear();
    }

    private void ExpectValue(ReadOnlySpan<byte> key, ReadOnlySpan<byte> expected) =>
        Expect(
            _storage.TryRead(key, out var value) && value.Span.SequenceEqual(expected),
            $"the key {Convert.ToHexString(key)} has the value that was written last");

    private void ExpectKeys(KeyRange range, params string[] expected)
    {
        using var view = _storage.Freeze();
        ExpectKeys(view.Scan(range), expected);
        if (!range.IsUnbounded)
        {
            ExpectKeys(view.ScanBack(range), [.. expected.Reverse()]);
        }
    }

    private static void ExpectKeys(IStorageCursor cursor, string[] expected)
    {
        var found = new List<string>();
        using (cursor)
        {
            while (cursor.Next())
            {
                found.Add(System.Text.Encoding.UTF8.GetString(cursor.Key.Span));
            }
        }

        Expect(
            found.SequenceEqual(expected, StringComparer.Ordinal),
            $"the range has the keys '{string.Join(' ', expected)}'; it has '{string.Join(' ', found)}'");
    }

    private static void ExpectMegabyte(long bytes) =>
        Expect(bytes is > 500_000 and < 2_000_000, $"the estimate is near 1,000,000 bytes; it is {bytes}");

    private static byte[] Bytes(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    private static void Expect(bool isSo, string claim)
    {
        if (!isSo)
        {
            throw new SuiteFailedException($"does not hold: {claim}");
        }
    }
}
