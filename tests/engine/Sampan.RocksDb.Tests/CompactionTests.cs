using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;

namespace Sampan.RocksDb.Tests;

/// <summary>Purpose: deleted keys leave the files without further writes, so scans need not skip them.</summary>
[Trait("Level", "Slow")]
public sealed class CompactionTests : IDisposable
{
    private readonly TemporaryDatabase _database = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Many_adjacent_deletions_are_compacted(bool wereKeysFlushed)
    {
        using var storage = _database.Open();

        // RocksDB only moves the very first file of a database, and cleans it later.
        WriteAndDelete(storage, 1, flushes: true);
        WriteAndDelete(storage, 12_000, wereKeysFlushed);
        storage.Flush();

        var time = new BootTimeProvider();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1), time);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20), time);
        while (HasLargeFile())
        {
            await timer.WaitForNextTickAsync(limit.Token);
        }
    }

    [Fact]
    public void A_canceled_compaction_does_not_prevent_the_next_one()
    {
        using var storage = _database.Open();
        WriteAndDelete(storage, 5000, flushes: true);

        storage.Compact(new CancellationToken(canceled: true));
        Assert.NotEqual(0, storage.EstimateBytes(KeyRange.Between(new byte[] { 0 }, new byte[] { 255 })));
        storage.Compact(CancellationToken.None);
        Assert.Equal(0, storage.EstimateBytes(KeyRange.Between(new byte[] { 0 }, new byte[] { 255 })));
    }

    public void Dispose() => _database.Dispose();

    private static void WriteAndDelete(RocksDbStorage storage, int count, bool flushes)
    {
        var (puts, deletions) = (new StorageBatch(), new StorageBatch());
        foreach (var key in Enumerable.Range(0, count).Select(BitConverter.GetBytes))
        {
            puts.Put(key, key);
            deletions.Delete(key);
        }

        storage.Write(puts);
        if (flushes)
        {
            storage.Flush();
        }

        storage.Write(deletions);
    }

    private bool HasLargeFile() => new DirectoryInfo(_database.Folder).GetFiles("*.sst")
        .Any(file => file is { Exists: true, Length: > 10_000 });
}
