using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: moves, writes and ranges that follow each other without a gap do not starve a request.</summary>
public sealed class BusyRangeTests
{
    private const int Chunks = 60;

    // Created within the test, whose synchronization context it removes.
    private ThreeRegions Three => field ??= new();

    /// <summary>The range begins in the region that loses its keys, or in another one.</summary>
    [Theory]
    [InlineData("", true)]
    [InlineData("", false)]
    [InlineData("p", true)]
    [InlineData("p", false)]
    public async Task Snapshot_and_transaction_end_while_chunks_keep_moving(string from, bool isAtEnd)
    {
        await Three.Store.WriteAsync([.. Enumerable.Range(0, Chunks).Select(number => Put(KeyOf(number), "1"))]);
        var store = NewStore(milliseconds: 2);
        Task<long>[] counts =
        [
            store.CountAsync(from, "", ReadConsistency.Snapshot).AsTask(),
            store.TransactAsync(async transaction =>
            {
                // In the other direction, the pages would follow the moves, and wait for each chunk.
                var scan = isAtEnd ? transaction.ScanAsync(from, "") : transaction.ScanBackAsync(from, "");
                transaction.Delete("z");
                return await scan.LongCountAsync();
            }),
        ];

        for (var i = 1; i < Chunks / 2 && !Array.TrueForAll(counts, count => count.IsCompleted); i++)
        {
            var (start, end) = isAtEnd ? (KeyOf(Chunks - i), KeyOf(Chunks - i + 1)) : (KeyOf(i - 1), KeyOf(i));
            var chunk = KeyRange.Between(i == 1 && !isAtEnd ? "p"u8.ToArray() : start.Memory, end.Memory);
            Three.Regions.Prepare(2, isAtEnd ? 3 : 1, i == 1 && isAtEnd ? KeyRange.From(start.Memory) : chunk);
            Three.Step(20);
            Three.Regions.Finish(2);
        }

        Assert.All(counts, count => Assert.True(count.IsCompletedSuccessfully));
        Assert.All(await Task.WhenAll(counts), count => Assert.Equal(Chunks, count));
        Three.Step(100);
        Assert.False(Three.HasRows);
    }

    [Fact]
    public async Task Snapshot_begins_although_its_keys_always_have_intents()
    {
        Three.Regions.ShareKeys();
        var isRunning = true;
        Repeat(store => store.WriteAsync(Add("a", -1), Add("y", 1)).AsTask(), () => isRunning);

        var sum = NewStore(milliseconds: 2).ScanAsync("", ReadConsistency.Snapshot)
            .Select(one => Limits.ParseNumber(one.Value)).SumAsync().AsTask();
        Three.Step(100);
        isRunning = false;

        Assert.True(sum.IsCompleted);
        Assert.Equal(0, await sum);
    }

    [Fact]
    public void Writes_succeed_although_their_range_always_has_intents()
    {
        var isRunning = true;
        Repeat(store => store.CountAsync("", ReadConsistency.Snapshot).AsTask(), () => isRunning);

        var store = NewStore(milliseconds: 2);
        Task[] writes = [store.PutAsync("y", "1").AsTask(), store.WriteAsync(Put("i", "1"), Put("z", "1")).AsTask()];
        Three.Step(100);
        isRunning = false;

        Assert.All(writes, write => Assert.True(write.IsCompletedSuccessfully));
    }

    [Fact]
    public void Snapshot_that_waits_for_an_unavailable_home_delays_no_write()
    {
        Three.Delay(TransactionStepKind.Decide);
        _ = Three.NewStore().WriteAsync(Put("a", "1"), Put("y", "1")).AsTask();
        Three.Regions.TimeTicks += RegionTransactions.LifeTicks;

        var counting = Three.Store.CountAsync("p", "", ReadConsistency.Snapshot).AsTask();
        Three.Step(10);
        var writing = Three.Store.WriteAsync(Put("b", "1"), Put("z", "1"));

        Assert.Equal((false, true), (counting.IsCompleted, writing.IsCompletedSuccessfully));
    }

    private static Bytes KeyOf(int number) => $"q{100 + number}";

    private KeyValueStore NewStore(int milliseconds) =>
        Three.NewStore(Three.Time, TimeSpan.FromMilliseconds(milliseconds));

    private void Repeat(Func<KeyValueStore, Task> request, Func<bool> isRunning)
    {
        for (var caller = 0; caller < 8; caller++)
        {
            _ = RunAsync(NewStore(3 + (caller % 3)));
            Three.Step(2);
        }

        async Task RunAsync(KeyValueStore store)
        {
            while (isRunning())
            {
                await request(store);
            }
        }
    }
}
