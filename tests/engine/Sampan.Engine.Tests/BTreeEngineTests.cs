using Sampan.Base;
using Sampan.TestSupport.Levels;

namespace Sampan.Engine.Tests;

/// <summary>Compares the tree with a sorted dictionary, for random operations.</summary>
public sealed class BTreeEngineTests
{
    private static readonly Comparer<byte[]> ByBytes =
        Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right));

    [Theory]
    [InlineData(1, 40, 3)]
    [InlineData(2, 3_000, 9)]
    [InlineData(3, 100_000, 12)]
    [InlineData(4, 100_000, 2)]
    [InlineData(5, 100_000, 40)]
    [InlineData(6, 3_000, 300)]
    [Trait("Level", "Sweep")]
    public void Random_operations_agree_with_a_sorted_dictionary(ulong seed, int keys, int lengthMax)
    {
        var prng = new Prng(seed);
        var blocks = new ValueBlocks();
        var engine = new BTreeEngine(blocks);
        var twin = new SortedDictionary<byte[], byte[]>(ByBytes);
        var views = new List<(IKvView View, KeyValuePair<byte[], byte[]>[] Expected)>();
        var read = new List<(ReadOnlyMemory<byte> Value, byte[] Expected)>();
        for (var step = 0; step < TestLevel.Cases(60_000); step++)
        {
            var key = Key(prng, keys, lengthMax);
            // Long phases in which the tree grows alternate with long ones in which it shrinks.
            if (prng.NextBelow(10) < (step / 10_000 % 2 == 0 ? 8 : 2))
            {
                // Some values are too short for a stamp, and some are too long for the block of a leaf.
                var value = new byte[step % 16 == 0 ? 4 : step % 100 == 1 ? 600 : 8 + (step % 40)];
                BitConverter.GetBytes(step).CopyTo(value, 0);
                engine.Put(key, value);
                twin[key] = value;
            }
            else
            {
                Assert.Equal(twin.Remove(key), engine.Remove(key));
            }

            if (prng.NextBelow(100) == 0 && engine.TryGet(key, out var found))
            {
                read.Add((found, found.ToArray()));
            }

            if (prng.NextBelow(4_000) == 0)
            {
                views.Add((engine.Freeze(), [.. twin]));
            }

            if (prng.NextBelow(6_000) == 0 && views.Count > 0)
            {
                Check(views[0].View, views[0].Expected, prng);
                views[0].View.Dispose();
                views.RemoveAt(0);
            }
        }

        Assert.All(read, pair => Assert.Equal(pair.Expected, pair.Value.ToArray()));
        blocks.Validate(engine.Validate());
        Check(engine, [.. twin], prng);
        foreach (var (view, expected) in views)
        {
            Check(view, expected, prng);
            view.Dispose();
        }

        foreach (var key in twin.Keys.ToArray())
        {
            Assert.True(engine.Remove(key));
        }

        blocks.Validate(engine.Validate());
        Assert.Equal(0, engine.Count);
        Assert.False(engine.OpenCursor().Seek([]));
    }

    /// <summary>Two trees share values, as the versions of keys do, and most of them are removed.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void Blocks_of_removed_values_are_freed_and_views_keep_theirs()
    {
        var prng = new Prng(1);
        var blocks = new ValueBlocks();
        BTreeEngine[] engines = [new(blocks), new(blocks)];
        var twins = engines.Select(_ => new SortedDictionary<byte[], byte[]>(ByBytes)).ToArray();
        for (var i = 0; i < 8_000; i++)
        {
            var key = Ordered(prng.NextBelow(6_000));
            if (engines[0].TryGet(key, out var old))
            {
                engines[1].Put(Ordered(i), old);
                twins[1].Add(Ordered(i), old.ToArray());
            }

            var value = blocks.Allocate(prng.NextBelow(520));
            prng.Fill(value.Span);
            engines[0].Put(key, value);
            twins[0][key] = value.ToArray();
        }

        var before = twins.Select(twin => twin.ToArray()).ToArray();
        var views = engines.Select(engine => engine.Freeze()).ToArray();
        var moves = new ValueMoves(blocks, engines);
        Assert.False(moves.IsNeeded);
        for (var i = 0; i < 8_000; i++)
        {
            var key = Ordered(i);
            var tree = prng.NextBelow(2);
            Assert.Equal(twins[tree].Remove(key), engines[tree].Remove(key));
            moves.Run(leavesMax: i % 100 == 0 ? 1 : 0);
        }

        var steps = 0;
        for (; moves.IsNeeded; steps++)
        {
            moves.Run(leavesMax: 10);
        }

        Assert.InRange(steps, 1, 1_000);
        blocks.Validate(engines.Sum(engine => engine.Validate()));
        for (var tree = 0; tree < engines.Length; tree++)
        {
            Check(engines[tree], [.. twins[tree]], prng);
            Check(views[tree], before[tree], prng);
            views[tree].Dispose();
        }
    }

    [Fact]
    public void Keys_in_order_fill_their_nodes_and_come_back_in_order()
    {
        var engine = new BTreeEngine(new ValueBlocks());
        for (var i = 0; i < 50_000; i++)
        {
            engine.Put(Ordered(i), default);
        }

        engine.Validate();
        var cursor = engine.OpenCursor();
        Assert.True(cursor.SeekRank(31_234));
        Assert.Equal(Ordered(31_234), cursor.Key.ToArray());
        Assert.Equal(1_000, engine.CountOf(KeyRange.Between(Ordered(7), Ordered(1_007))));
        Assert.Equal(50_000, engine.CountOf(KeyRange.All));
        Assert.Equal(1, engine.CountOf(KeyRange.Of(Ordered(3))));
    }

    [Fact]
    public void A_search_for_recent_stamps_reads_only_where_there_are_some()
    {
        const int Keys = 100_000;
        var engine = new BTreeEngine(new ValueBlocks());
        for (var i = 0; i < Keys; i++)
        {
            engine.Put(Ordered(i), BitConverter.GetBytes((long)i));
        }

        for (var i = 0; i < 10; i++)
        {
            engine.Put(Ordered(i * 9_999), BitConverter.GetBytes((long)Keys + i));
        }

        var cursor = engine.OpenCursor();
        var found = 0;
        for (var more = cursor.SeekStamp([], Keys); more; more = cursor.NextStamp(Keys))
        {
            found++;
        }

        Assert.Equal(10, found);
        Assert.InRange(((BTreeCursor)cursor).LeavesSearched, 10, 20);
    }

    [Fact]
    public void A_get_allocates_nothing()
    {
        var engine = new BTreeEngine(new ValueBlocks());
        for (var i = 0; i < 5_000; i++)
        {
            engine.Put(Ordered(i), default);
        }

        var key = Ordered(4_711);
        var cursor = engine.OpenCursor();
        Assert.True(engine.TryGet(key, out _) && cursor.Seek(key));
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 100; i++)
        {
            engine.TryGet(key, out _);
            cursor.Seek(key);
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    [Fact]
    public void A_cursor_notices_that_the_map_was_changed_under_it()
    {
        var engine = new BTreeEngine(new ValueBlocks());
        engine.Put([1], default);
        var cursor = engine.OpenCursor();
        Assert.True(cursor.Seek([]));
        engine.Put([2], default);
        Assert.Throws<InvariantViolationException>(() => cursor.Next());
    }

    private static byte[] Ordered(int i) =>
        [(byte)'k', (byte)(i >> 24), (byte)(i >> 16), (byte)(i >> 8), (byte)i];

    private static byte[] Key(Prng prng, int keys, int lengthMax)
    {
        var own = new Prng((ulong)prng.NextBelow(keys));
        var key = new byte[own.NextBelow(lengthMax + 1)];
        for (var i = 0; i < key.Length; i++)
        {
            // The keys have few different bytes, so that they share prefixes and are prefixes of each other. Long keys
            // seldom differ in their first bytes, like paths.
            key[i] = i < lengthMax - 15 && own.NextBelow(50) > 0 ? (byte)127 : (byte)(own.NextBelow(3) * 127);
        }

        return key;
    }

    private static void Check(IKvReader reader, KeyValuePair<byte[], byte[]>[] expected, Prng prng)
    {
        Assert.Equal(expected.Length, reader.Count);
        var cursor = reader.OpenCursor();
        var position = 0;
        for (var more = cursor.Seek([]); more; more = cursor.Next())
        {
            Assert.Equal(expected[position].Key, cursor.Key.ToArray());
            Assert.Equal(expected[position].Value, cursor.Value.ToArray());
            position++;
        }

        Assert.Equal(expected.Length, position);
        for (var more = cursor.SeekLast(); more; more = cursor.Previous())
        {
            position--;
            Assert.Equal(expected[position].Value, cursor.Value.ToArray());
        }

        Assert.Equal(0, position);
        CheckStamps(cursor, expected, prng);
        for (var i = 0; i < 200; i++)
        {
            var start = Key(prng, 100_000, 9);
            var end = Key(prng, 100_000, 9);
            var range = i % 5 == 0 ? KeyRange.From(start) : i % 5 == 1 ? KeyRange.Prefix(start)
                : KeyRange.Between(start, end);
            Assert.Equal(expected.Count(pair => range.Contains(pair.Key)), reader.CountOf(range));
            var first = Array.FindIndex(expected, pair => pair.Key.AsSpan().SequenceCompareTo(start) >= 0);
            Assert.Equal(first >= 0, cursor.Seek(start));
            Assert.Equal(first >= 0 && expected[first].Key.SequenceEqual(start), reader.TryGet(start, out _));
            if (first >= 0)
            {
                Assert.Equal(expected[first].Value, cursor.Value.ToArray());
                Assert.True(cursor.SeekRank(first));
                Assert.Equal(expected[first].Value, cursor.Value.ToArray());
            }
        }
    }

    private static void CheckStamps(KvCursor cursor, KeyValuePair<byte[], byte[]>[] expected, Prng prng)
    {
        for (var i = 0; i < 20; i++)
        {
            var start = Key(prng, 100_000, 9);
            var stamp = i == 0 ? 0 : 60_000 - prng.NextBelow(1 << (i % 17));
            var found = new List<byte[]>();
            for (var more = cursor.SeekStamp(start, stamp); more; more = cursor.NextStamp(stamp))
            {
                found.Add(cursor.Value.ToArray());
            }

            Assert.False(cursor.IsOnKey);
            Assert.Equal(
                expected
                    .Where(pair => pair.Key.AsSpan().SequenceCompareTo(start) >= 0
                        && (pair.Value.Length < sizeof(long) ? 0 : BitConverter.ToInt64(pair.Value)) >= stamp)
                    .Select(pair => pair.Value),
                found);
        }
    }
}
