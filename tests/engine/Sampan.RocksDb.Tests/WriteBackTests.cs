using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.RocksDb.WriteBack;
using Sampan.Testing.Regions;

namespace Sampan.RocksDb.Tests;

/// <summary>Purpose: the tables in memory change nothing that a caller can see, and their memory has a limit.</summary>
public sealed class WriteBackTests : IDisposable
{
    private const int TableBytes = 64 << 10;

    private readonly FaultyStorage _below = new(new SimulatedRegionStorage());
    private readonly Queue<Action> _drains = new();

    public static TheoryData<string> Cases => [.. RegionStorageSuite.Names];

    [Theory]
    [MemberData(nameof(Cases))]
    [Trait("Level", "Slow")]
    public void It_passes_the_suite(string name)
    {
        using var database = new TemporaryDatabase();
        using var storage = TemporaryDatabase.OpenWithTables(database.Folder);
        new RegionStorageSuite(storage).Run(name);
    }

    [Fact]
    public void Random_calls_match_a_sorted_dictionary()
    {
        for (var seed = 1UL; seed <= 40; seed++)
        {
            var prng = new Prng(seed);
            using var model = new WriteBackModel(
                prng, crashed => (crashed as SimulatedRegionStorage)?.Crash(prng) ?? new SimulatedRegionStorage());
            model.Run(steps: 600);
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Random_calls_match_it_with_RocksDB()
    {
        for (var seed = 1UL; seed <= 8; seed++)
        {
            using var database = new TemporaryDatabase();
            using (var model = new WriteBackModel(new Prng(seed), _ => database.Open()))
            {
                model.Run(steps: 600);
            }

            // A view that is left open would keep the database locked, and its compactions running.
            database.Open().Dispose();
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    [InlineData(7919)]
    public void A_table_orders_many_keys(int stride)
    {
        // The index gets three levels.
        const int Keys = 30_000;
        using var storage = new WriteBackStorage(_below, tableBytes: 8 << 20, _drains.Enqueue);
        var batch = new StorageBatch();
        for (var i = 0; i < Keys; i++)
        {
            batch.Put(KeyOf((Keys + (i * stride)) % Keys), "value"u8);
        }

        storage.Write(batch);
        storage.Write(batch);
        using var view = storage.Freeze();
        var range = KeyRange.Between(KeyOf(100), KeyOf(Keys - 100));
        var expected = Enumerable.Range(100, Keys - 200).ToList();
        Assert.Equal(expected, ListKeys(view.Scan(range)));
        Assert.Equal(Enumerable.Reverse(expected), ListKeys(view.ScanBack(range)));
        Assert.True(expected.TrueForAll(key => view.TryRead(KeyOf(key), out _)));
        Assert.Equal(expected.Count * (KeyOf(0).Length + 5), storage.EstimateBytes(range));
        Assert.Empty(_drains);
    }

    [Fact]
    public void Open_views_keep_no_tables()
    {
        using var storage = Open();
        var views = new List<IStorageView>();
        var tables = new HashSet<byte[]?>();
        _below.OnBatch = batch => tables.Add(MemoryMarshal.TryGetArray(batch[0].Key, out var rows) ? rows.Array : null);
        for (var i = 0; i < 100; i++)
        {
            Put(storage, key: 0, valueBytes: (TableBytes / 5) + i);
            views.Add(storage.Freeze());
        }

        Assert.InRange(tables.Count, 2, WriteBackStorage.TablesMax);
        for (var i = 0; i < views.Count; i++)
        {
            Assert.True(views[i].TryRead(KeyOf(0), out var value));
            Assert.Equal((TableBytes / 5) + i, value.Length);
            views[i].Dispose();
        }
    }

    [Fact]
    public void A_full_disk_refuses_writes_after_two_tables_until_there_is_space()
    {
        using var storage = Open();
        _below.Fault = () => FileFailure.NoSpace;
        Put(storage, key: 1, TableBytes - 100);
        Put(storage, key: 2, TableBytes - 100);
        _drains.Dequeue()();
        Assert.Equal(FileFailure.NoSpace, Assert.Throws<FileSystemException>(() => Put(storage, key: 3, 100)).Failure);
        Assert.Equal(FileFailure.NoSpace, Assert.Throws<FileSystemException>(storage.Flush).Failure);
        Assert.Equal([1, 2], ListKeys(storage));

        _below.Fault = () => null;
        Put(storage, key: 4, 100);
        storage.Flush();
        Assert.Equal([1, 2, 4], ListKeys(_below));
    }

    [Fact]
    public void A_failed_drain_is_reported_and_never_repeated()
    {
        var storage = Open();
        Put(storage, key: 1, TableBytes - 100);
        Put(storage, key: 2, 100);
        _below.Fault = () => FileFailure.Device;
        _drains.Dequeue()();
        _below.Fault = () => null;

        Assert.Throws<FileSystemException>(() => Put(storage, key: 3, 1));
        Assert.Throws<FileSystemException>(storage.Flush);
        Assert.Equal([1, 2], ListKeys(storage));
        storage.Dispose();
        Assert.Empty(ListKeys(_below));
    }

    [Fact]
    public void A_throttled_storage_gets_small_batches_instead_of_files()
    {
        using var storage = Open();
        _below.IsThrottled = true;
        for (var key = 0; key < 1000; key++)
        {
            Put(storage, key, 1000);
        }

        // The first two tables were full before the first drain had ended.
        Assert.Equal(2, _below.Files);
        Assert.InRange(_below.Batches, 100, 1000);
    }

    [Fact]
    public void Many_deletions_reach_the_storage_as_a_batch()
    {
        using var storage = new WriteBackStorage(_below, tableBytes: 8 << 20, drain => drain());
        var batch = new StorageBatch();
        for (var key = 0; key < 10_000; key++)
        {
            batch.Delete(KeyOf(key));
        }

        storage.Write(batch);
        Put(storage, key: 0, 1);
        Assert.Equal((1, 0), (_below.Batches, _below.Files));
    }

    [Fact]
    public void Many_deletions_after_many_keys_also_reach_the_storage_as_batches()
    {
        using var storage = new WriteBackStorage(_below, tableBytes: 8 << 20, drain => drain());
        for (var key = 0; key < 60_000; key++)
        {
            Put(storage, key, valueBytes: 20);
        }

        for (var key = 0; key < 25_000; key++)
        {
            var batch = new StorageBatch();
            batch.Delete(KeyOf(key));
            storage.Write(batch);
        }

        // The file has the keys and the first 8,192 deletions.
        Assert.Equal((2, 1), (_below.Batches, _below.Files));
    }

    [Fact]
    public void Deletions_among_other_keys_stay_in_the_table_until_they_delay_a_scan()
    {
        using var storage = new WriteBackStorage(_below, tableBytes: 8 << 20, drain => drain());
        var batch = new StorageBatch();
        for (var key = 0; key < 10_000; key++)
        {
            batch.Delete(KeyOf(key));
            batch.Put(KeyOf(10_000 + key), "value"u8);
            batch.Put(KeyOf(20_000 + key), "value"u8);
        }

        storage.Write(batch);
        ScanFrom(9_900);
        Put(storage, key: 30_000, 1);
        Assert.Equal((0, 0), (_below.Batches, _below.Files));

        ScanFrom(0);
        Put(storage, key: 30_001, 1);
        Assert.Equal((1, 0), (_below.Batches, _below.Files));

        void ScanFrom(int key)
        {
            using var view = storage.Freeze();
            Assert.Equal([10_000], ListKeys(view.Scan(KeyRange.Between(KeyOf(key), KeyOf(10_001)))));
        }
    }

    [Fact]
    public void Views_and_cursors_outlive_the_storage()
    {
        var storage = Open();
        Put(storage, key: 1, 1);
        using var early = storage.Freeze();
        Put(storage, key: 2, 1);
        using var late = storage.Freeze();
        var cursor = late.Scan(KeyRange.All);
        storage.Dispose();

        Assert.Equal([1], ListKeys(early.Scan(KeyRange.All)));
        Assert.Equal([1, 2], ListKeys(late.Scan(KeyRange.All)));
        Assert.Equal([1, 2], ListKeys(cursor));
        Assert.Equal([1, 2], ListKeys(_below));
        Assert.Throws<ObjectDisposedException>(storage.Freeze);
        Assert.Throws<ObjectDisposedException>(() => Put(storage, key: 3, 1));
    }

    /// <summary>Each batch gives all keys of its writer one value, so a reader must never see two values.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Threads_see_whole_batches_in_their_order()
    {
        const int Writers = 3, Keys = 200, Rounds = 400;
        using var database = new TemporaryDatabase();
        using var storage = TemporaryDatabase.OpenWithTables(database.Folder);
        var writing = Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => OnThread(() => Write(writer))));
        await Task.WhenAll(writing, OnThread(() => Read(0)), OnThread(() => Read(1)));

        void Write(int writer)
        {
            var (batch, value) = (new StorageBatch(), new byte[100]);
            for (var round = 1; round <= Rounds; round++)
            {
                batch.Clear();
                if (round % 50 == 0)
                {
                    storage.Flush();
                    batch.DeleteRange(RangeOf(writer));
                }

                BinaryPrimitives.WriteInt32LittleEndian(value, round);
                for (var key = writer * Keys; key < (writer + 1) * Keys; key++)
                {
                    batch.Put(KeyOf(key), value);
                }

                storage.Write(batch);
            }
        }

        void Read(int writer)
        {
            for (var reads = 0; !writing.IsCompleted; reads++)
            {
                var first = KeyOf(writer * Keys);
                var before = storage.TryRead(first, out var value) ? BitConverter.ToInt32(value.Span) : 0;
                using var view = storage.Freeze();
                using var cursor = reads % 2 == 0 ? view.Scan(RangeOf(writer)) : view.ScanBack(RangeOf(writer));
                var rounds = new List<int>();
                while (cursor.Next())
                {
                    rounds.Add(BitConverter.ToInt32(cursor.Value.Span));
                }

                var seen = view.TryRead(first, out value) ? BitConverter.ToInt32(value.Span) : 0;
                Assert.InRange(seen, before, Rounds);
                Assert.Equal(Enumerable.Repeat(seen, seen == 0 ? 0 : Keys), rounds);
            }
        }

        static KeyRange RangeOf(int writer) => KeyRange.Between(KeyOf(writer * Keys), KeyOf((writer + 1) * Keys));
    }

    /// <inheritdoc/>
    public void Dispose() => _below.Dispose();

    private static Task OnThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static byte[] KeyOf(int number)
    {
        byte[] key = [.. "accounts/"u8, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(^4), number);
        return key;
    }

    private static void Put(WriteBackStorage storage, int key, int valueBytes)
    {
        var batch = new StorageBatch();
        batch.Put(KeyOf(key), new byte[valueBytes]);
        storage.Write(batch);
    }

    private static List<int> ListKeys(IRegionStorage storage)
    {
        using var view = storage.Freeze();
        return ListKeys(view.Scan(KeyRange.All));
    }

    private static List<int> ListKeys(IStorageCursor cursor)
    {
        using (cursor)
        {
            var keys = new List<int>();
            while (cursor.Next())
            {
                keys.Add(BinaryPrimitives.ReadInt32BigEndian(cursor.Key.Span[^4..]));
            }

            return keys;
        }
    }

    private WriteBackStorage Open() => new(_below, TableBytes, _drains.Enqueue);
}
