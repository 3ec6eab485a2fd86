using Sampan.Base;
using Sampan.Composition;
using Sampan.Engine;
using Sampan.Io;
using Sampan.Regions.Storage;
using Sampan.Testing;
using Sampan.Testing.Files;
using Sampan.Testing.Regions;

namespace Sampan.Regions.Tests;

public sealed class DatabaseTests : IDisposable
{
    private const string Folder = "/data/regions";

    private readonly ManualTime _time = new();
    private readonly SimulatedFileSystem _files = new(new Prng(1));
    private readonly FailingStorage _storage = new();
    private RegionDatabase _database;
    private int _openings;

    public DatabaseTests()
    {
        _files.CreateDirectory("/data");
        _database = new RegionDatabase(Open);
        _database.Locate(Folder, _files, _time);
    }

    public void Dispose() => _database.Dispose();

    [Theory]
    [InlineData(0, 600, false)]
    [InlineData(1, 59, false)]
    [InlineData(1, 60, true)]
    [InlineData(32 << 20, 59, false)]
    [InlineData(64 << 20, 0, true)]
    public void Flush_is_due_after_a_minute_or_many_bytes(long bytes, int seconds, bool isDue) =>
        Assert.Equal(isDue, RegionStore.IsFlushDue(bytes, TimeSpan.FromSeconds(seconds)));

    [Fact]
    public async Task Flush_has_a_thread_of_its_own()
    {
        var regions = new DurableRegions(_storage);
        Assert.True(await BlockingCall.RunAsync("region-flush", regions.TryFlush, _time));
        Assert.Equal("region-flush", _storage.FlushingThread);

        _storage.Failures.Enqueue(FileFailure.NoSpace);
        Assert.False(await BlockingCall.RunAsync("flush", regions.TryFlush, _time));
        _storage.Failures.Enqueue(FileFailure.Device);
        await Assert.ThrowsAsync<FileSystemException>(() => BlockingCall.RunAsync("flush", regions.TryFlush, _time));
    }

    [Fact]
    public void Database_is_opened_by_the_first_write()
    {
        Assert.False(_database.TryRead("a"u8, out _));
        _database.Flush();
        using (var view = _database.Freeze())
        {
            Assert.False(view.TryRead("a"u8, out _) || view.Scan(KeyRange.All).Next());
        }

        Assert.Equal(0, _openings);
        _database.Write(BatchOf("a"));
        _database.Write(BatchOf("b"));
        Assert.True(_database.TryRead("a"u8, out _));
        Assert.Equal(1, _openings);
    }

    [Fact]
    public async Task Writes_wait_while_the_disk_is_full()
    {
        _storage.Failures.Enqueue(FileFailure.NoSpace);
        _storage.Failures.Enqueue(FileFailure.NoSpace);
        var written = new TaskCompletionSource();
        var thread = new Thread(() =>
        {
            _database.Write(BatchOf("a"));
            written.SetResult();
        });
        thread.Start();
        await _time.AdvanceUntilAsync(written.Task, TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.FromSeconds(2).Ticks, _time.GetTimestamp());
        Assert.False(_database.Failed.IsCompleted);

        _storage.Failures.Enqueue(FileFailure.NoSpace);
        _database.BeginStop();
        Assert.Throws<FileSystemException>(() => _database.Write(BatchOf("b")));
    }

    /// <summary>The next start begins without the damaged data, which stays for an analysis.</summary>
    [Fact]
    public async Task Damaged_data_is_set_aside()
    {
        _files.CreateDirectory(Folder);
        _storage.Failures.Enqueue(FileFailure.Device);
        Assert.Throws<FileSystemException>(() => _database.Write(BatchOf("a")));
        Assert.Contains("Corruption", (await _database.Failed).Message, StringComparison.Ordinal);

        _database.Locate(Folder, _files, _time);
        Assert.False(_files.DirectoryExists(Folder));
        Assert.True(_files.DirectoryExists(Folder + "-damaged-1"));
        _database.Locate(Folder, _files, _time);
        Assert.True(_files.DirectoryExists(Folder + "-damaged-1"));
    }

    [Theory]
    [InlineData("Corruption: block checksum mismatch", true, false)]
    [InlineData("IO error: While appending to file: /data/regions/000012.sst: Disk quota exceeded", false, false)]
    [InlineData("IO error: While fsync: /data/regions/000012.sst: Input/output error", false, true)]
    public void Only_a_failed_disk_stops_a_store_whose_database_fails_alone(string error, bool isDamage, bool stops)
    {
        _files.CreateDirectory(Folder);
        _database = new RegionDatabase(Open) { FailsAlone = true };
        _database.Locate(Folder, _files, _time, opens: false);
        _storage.Error = error;
        _storage.Failures.Enqueue(FileFailure.Device);

        Assert.Throws<FileSystemException>(() => _database.Write(BatchOf("a")));

        Assert.Equal((isDamage, stops), (_database.Damage is not null, _database.Failed.IsCompleted));
        _database.Locate(Folder, _files, _time);
        Assert.Null(_database.SetAsideFolder);
    }

    [Fact]
    public void Second_process_does_not_open_the_database()
    {
        _files.CreateDirectory(Folder);
        using var held = _files.TryLock("/data/lock");
        var refusal = Assert.ThrowsAny<Exception>(() => _database.Locate(Folder, _files, _time));
        Assert.EndsWith("is in use by another process", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(0, _openings);
    }

    private FailingStorage Open(string folder)
    {
        _openings++;
        return _storage;
    }

    private static StorageBatch BatchOf(string key)
    {
        var batch = new StorageBatch();
        batch.Put(System.Text.Encoding.UTF8.GetBytes(key), "1"u8);
        return batch;
    }

    private sealed class FailingStorage : IRegionStorage
    {
        private readonly SimulatedRegionStorage _storage = new();

        public string Error { get; set; } = "Corruption: block checksum mismatch";

        public Queue<FileFailure> Failures { get; } = new();

        public string? FlushingThread { get; private set; }

        public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => _storage.TryRead(key, out value);

        public void Write(StorageBatch batch)
        {
            if (Failures.TryDequeue(out var failure))
            {
                throw new FileSystemException(failure, "write", Folder, Error);
            }

            _storage.Write(batch);
        }

        public IStorageView Freeze() => _storage.Freeze();

        public long EstimateBytes(in KeyRange range) => _storage.EstimateBytes(range);

        public void Flush()
        {
            FlushingThread = Thread.CurrentThread.Name;
            if (Failures.TryDequeue(out var failure))
            {
                throw new FileSystemException(failure, "flush", Folder, "it has failed");
            }

            _storage.Flush();
        }
    }
}
