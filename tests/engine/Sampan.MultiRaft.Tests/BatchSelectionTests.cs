using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Logs;

namespace Sampan.MultiRaft.Tests;

/// <summary>Tests that small tasks overtake large ones in the log, as far as the order for a recovery allows.</summary>
public sealed class BatchSelectionTests
{
    private const int Large = BatchSelection.BulkBytesMax, BatchBytesMax = 8 * Large;

    private readonly BatchSelection _selection = new();
    private readonly Mailbox<LogItem> _queue = new();
    private int _added;
    private Instant _now = Instant.Zero;

    [Fact]
    public void Large_tasks_are_limited_only_while_other_groups_write()
    {
        Add((1, Large), (1, Large), (1, 10), (2, Large));
        Assert.Equal([0, 1, 2, 3], TakeBatch());

        Add((3, 10), (1, Large), (2, Large), (3, 10));
        Assert.Equal([4, 5, 7], TakeBatch());
        Assert.Equal([6], TakeBatch());

        _now = _now.After(TimeSpan.FromSeconds(1));
        Add((1, Large), (2, Large));
        Assert.Equal([8, 9], TakeBatch());
    }

    [Fact]
    public void A_small_task_does_not_overtake_a_task_of_its_own_group()
    {
        Add((3, 10), (1, Large), (2, Large), (2, 10), (1, 10));

        Assert.Equal([0, 1, 4], TakeBatch());
        Assert.Equal([2, 3], TakeBatch());
    }

    [Fact]
    public void Random_queues_keep_the_order_of_each_group_and_of_each_record()
    {
        var prng = new Prng(1);
        (ulong Group, int Bytes)[] items =
        [
            .. Enumerable.Range(0, 5000).Select(_ => (
                prng.Chance(1, 30) ? 0 : (ulong)prng.NextBetween(1, 8),
                prng.Chance(1, 3) ? prng.NextBelow(prng.Chance(1, 50) ? 2 * BatchBytesMax : Large) : 10)),
        ];
        var written = new List<int>();
        foreach (var some in items.Chunk(20))
        {
            // The first item is of a group that has no large tasks.
            (some[0].Group, some[0].Bytes) = items[_added] = (9, 10);
            Add(some);
            written.AddRange(TakeBatch());
        }

        while (TakeBatch() is { Count: > 0 } batch)
        {
            written.AddRange(batch);
        }

        Assert.Equal(Enumerable.Range(0, items.Length), written.Order());
        Assert.NotEqual(written.Order(), written);
        Assert.All(written.GroupBy(number => items[number].Group), group => Assert.Equal(group.Order(), group));
        Assert.All(
            written.Index().Where(one => items[one.Item].Group == 0),
            record => Assert.Equal((record.Item, record.Item), (record.Index, written[..(record.Index + 1)].Max())));
    }

    // Group 0 stands for a record.
    private void Add(params (ulong Group, int Bytes)[] items)
    {
        var entry = new Entry(EntryKind.Empty, term: 1, index: 1, timeTicks: 0, default);
        foreach (var (group, bytes) in items)
        {
            var number = _added++;
            var task = new PersistTask(new GroupId(group), (ulong)number) { Entries = { entry } };
            var record = new StoreRecord { Kind = StoreRecordKind.Tombstone, Group = new GroupId((ulong)number) };
            _queue.Post(
                group == 0
                    ? new LogItem(record, waiter: null, bytes)
                    : new LogItem(host: null!, task, [], bytes), // The selection does not use the host.
                bytes);
        }
    }

    private List<int> TakeBatch()
    {
        var batch = new List<LogItem>();
        _queue.TakeSome(batch, _selection.Begin(_now, BatchBytesMax));
        return batch.ConvertAll(item => (int)(item.Task?.Number ?? item.Record!.Group.Value)); // It is one of them.
    }
}
