using Sampan.Base;
using Sampan.Engine;
using Sampan.Regions.Storage;
using Sampan.Testing.Regions;

namespace Sampan.Regions.Tests;

/// <summary>The cache of single keys must save reads of the storage, and never change a result.</summary>
public sealed class RowCacheTests
{
    private const int Keys = 40;

    private readonly WatchedStorage _storage = new();

    [Theory]
    [InlineData(1UL, 64)]
    [InlineData(2UL, 1 << 10)]
    [InlineData(3UL, 2 << 10)]
    [InlineData(4UL, 4 << 10)]
    [InlineData(5UL, 1 << 20)]
    public void Reads_agree_with_the_storage_also_in_old_views_and_during_writes_that_may_fail(ulong seed, int capacity)
    {
        var prng = new Prng(seed);
        using var cached = new CachedStorage(_storage, capacity);
        var views = new List<(IStorageView Cached, IStorageView Plain)>();
        _storage.Interrupt = isWritten =>
        {
            Read();
            if (!isWritten && prng.Chance(1, 20))
            {
                throw new IOException("the disk is full");
            }
        };

        for (var step = 0; step < 5_000; step++)
        {
            Assert.True(Record.Exception(() => cached.Write(BatchOf(prng))) is null or IOException, $"step {step}");
            Read();
        }

        void Read()
        {
            views.Add((cached.Freeze(), _storage.Plain.Freeze()));
            for (var i = 0; i < 8; i++)
            {
                var (key, view) = (KeyOf(prng.NextBelow(Keys)), views[prng.NextBelow(views.Count)]);
                Assert.Equal(TextOf(view.Plain.TryRead, key), TextOf(view.Cached.TryRead, key));
                key = KeyOf(prng.NextBelow(Keys));
                Assert.Equal(TextOf(_storage.Plain.TryRead, key), TextOf(cached.TryRead, key));
            }

            if (views.Count > 10)
            {
                var ended = prng.NextBelow(views.Count);
                views[ended].Cached.Dispose();
                views[ended].Plain.Dispose();
                views.RemoveAt(ended);
            }
        }
    }

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void Reads_agree_with_the_storage_while_batches_of_several_regions_overlap(ulong seed)
    {
        var (prng, writing) = (new Prng(seed), new HashSet<int>());
        using var cached = new CachedStorage(_storage, capacityBytes: 1 << 20, parts: 4);
        _storage.Interrupt = _ =>
        {
            Write();
            using var view = cached.Freeze();
            Assert.All(Enumerable.Range(0, 12).Select(KeyOf), key =>
            {
                Assert.Equal(TextOf(_storage.Plain.TryRead, key), TextOf(view.TryRead, key));
                Assert.Equal(TextOf(_storage.Plain.TryRead, key), TextOf(cached.TryRead, key));
            });
        };
        for (var step = 0; step < 200; step++)
        {
            Write();
        }

        // A region has four keys, and writes one batch at a time.
        void Write()
        {
            var (region, batch, value) = (prng.NextBelow(3), new StorageBatch(), new byte[prng.Chance(1, 5) ? 3 : 4]);
            if (writing.Add(region))
            {
                prng.Fill(value);
                batch.Put(KeyOf((4 * region) + prng.NextBelow(4)), value);
                cached.Write(batch);
                writing.Remove(region);
            }
        }
    }

    [Fact]
    public void A_key_is_read_from_the_storage_again_only_when_the_size_of_its_value_changes()
    {
        using var cached = new CachedStorage(_storage, capacityBytes: 1 << 20);
        Assert.Equal(1, ReadsAfter("one"u8));
        Assert.Equal(1, ReadsAfter("two"u8));
        Assert.Equal(2, ReadsAfter("three"u8));

        int ReadsAfter(ReadOnlySpan<byte> value)
        {
            var batch = new StorageBatch();
            batch.Put(KeyOf(1), value);
            cached.Write(batch);
            using var view = cached.Freeze();
            Assert.Equal(Convert.ToHexString(value), TextOf(cached.TryRead, KeyOf(1)));
            Assert.Equal(Convert.ToHexString(value), TextOf(view.TryRead, KeyOf(1)));
            return _storage.Reads;
        }
    }

    [Fact]
    public void A_full_cache_keeps_the_newest_rows_and_allocates_no_more_than_its_capacity()
    {
        const int Capacity = 1 << 20;
        var (key, value) = (new byte[sizeof(int)], new byte[248]);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var rows = new RowCache(Capacity);
        for (var i = 0; i < 20_000; i++)
        {
            BitConverter.TryWriteBytes(key, i);
            rows.Add(key, value, seenBatch: 0);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, Capacity / 2, Capacity * 1.1);
        int[] kept = [.. Enumerable.Range(0, 20_000).Where(i => rows.Find(BitConverter.GetBytes(i), 0) is not null)];
        Assert.InRange(kept.Length, 3_500, Capacity / 256);
        Assert.InRange(kept[0], 20_000 - (Capacity / 256), 20_000);
    }

    private static byte[] KeyOf(int number) => [(byte)number, .. new byte[number % 3]];

    // Most values have the same size, so that they are replaced in the cache.
    private static StorageBatch BatchOf(Prng prng)
    {
        var batch = new StorageBatch();
        for (var left = prng.NextBetween(1, 4); left > 0; left--)
        {
            var number = prng.NextBelow(Keys);
            var value = new byte[prng.Chance(3, 4) ? 4 : prng.NextBelow(30)];
            prng.Fill(value);
            switch (prng.NextBelow(50))
            {
                case 0:
                    batch.DeleteRange(KeyRange.Between(KeyOf(number), KeyOf(number + 3)));
                    break;
                case < 5:
                    batch.Delete(KeyOf(number));
                    break;
                default:
                    batch.Put(KeyOf(number), value);
                    break;
            }
        }

        return batch;
    }

    private static string TextOf(Reader read, byte[] key) =>
        read(key, out var value) ? Convert.ToHexString(value.Span) : "absent";

    private delegate bool Reader(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value);

    private sealed class WatchedStorage : IRegionStorage
    {
        public SimulatedRegionStorage Plain { get; } = new();

        public int Reads { get; private set; }

        // What other threads do during a write: before it has taken effect, and afterwards.
        public Action<bool>? Interrupt { get; set; }

        public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            Reads++;
            return Plain.TryRead(key, out value);
        }

        public void Write(StorageBatch batch)
        {
            Interrupt?.Invoke(false);
            Plain.Write(batch);
            Interrupt?.Invoke(true);
        }

        public IStorageView Freeze() => Plain.Freeze();

        public long EstimateBytes(in KeyRange range) => Plain.EstimateBytes(range);

        public void Flush() => Plain.Flush();
    }
}
