using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.Testing.Regions;

namespace Sampan.RocksDb.Tests;

public sealed class RocksDbStorageTests : IDisposable
{
    private readonly TemporaryDatabase _database = new();

    public static TheoryData<string> Cases => [.. RegionStorageSuite.Names];

    [Theory]
    [MemberData(nameof(Cases))]
    [Trait("Level", "Slow")]
    public void It_passes_the_suite(string name)
    {
        using var storage = _database.Open();
        new RegionStorageSuite(storage).Run(name);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void A_read_from_memory_does_not_call_a_key_absent_that_is_on_the_disk()
    {
        using var storage = _database.Open();
        Put(storage, "a"u8, "1"u8);
        storage.Flush();
        Put(storage, "b"u8, "2"u8);
        using var view = storage.Freeze();
        Put(storage, "b"u8, "3"u8);

        Assert.Null(view.TryReadFromMemory("a"u8, out _));
        Assert.True(view.TryReadFromMemory("b"u8, out var value));
        Assert.Equal("2"u8, value.Span);
        Assert.True(view.TryRead("a"u8, out _));
        Assert.True(view.TryReadFromMemory("a"u8, out value));
        Assert.Equal("1"u8, value.Span);
    }

    /// <summary>Otherwise a large database would need the descriptors that clients may use.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void Only_some_tables_stay_open()
    {
        const int Tables = 60, OpenMax = 32;
        using var storage = RocksDbStorage.Open(
            new RocksDbOptions { Folder = _database.Folder, MemoryBytes = 16 << 20, OpenFilesMax = OpenMax });
        for (byte key = 0; key < Tables; key++)
        {
            Put(storage, [key], "1"u8);
            storage.Flush();
        }

        Assert.All(Enumerable.Range(0, Tables), key => Assert.True(storage.TryRead([(byte)key], out _)));
        if (OperatingSystem.IsLinux())
        {
            var open = new DirectoryInfo("/proc/self/fd").GetFileSystemInfos()
                .Count(file => file.LinkTarget?.StartsWith(_database.Folder, StringComparison.Ordinal) == true);
            Assert.InRange(open, 1, OpenMax);
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Views_outlive_the_storage_and_close_the_database()
    {
        var storage = _database.Open();
        Put(storage, "a"u8, "1"u8);
        var view = storage.Freeze();
        var cursor = view.Scan(KeyRange.All);
        storage.Dispose();
        Assert.True(view.TryRead("a"u8, out var value));
        Assert.Equal("1"u8, value.Span);
        Assert.Throws<ObjectDisposedException>(() => storage.TryRead("a"u8, out _));
        Assert.Throws<ObjectDisposedException>(storage.Freeze);
        Assert.Throws<ObjectDisposedException>(storage.Flush);
        Assert.Throws<ObjectDisposedException>(() => Put(storage, "a"u8, "2"u8));
        view.Dispose();
        Assert.Throws<ObjectDisposedException>(() => view.TryRead("a"u8, out _));
        Assert.Throws<ObjectDisposedException>(() => view.Scan(KeyRange.All));
        Assert.True(cursor.Next());
        Assert.Equal("a"u8, cursor.Key.Span);
        // RocksDB lets only one process open a database, and only once.
        Assert.Throws<FileSystemException>(_database.Open);
        cursor.Dispose();
        Assert.Throws<InvariantViolationException>(() => cursor.Key);

        using var second = _database.Open();
        Assert.True(second.TryRead("a"u8, out _));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Calls_of_other_threads_end_before_the_database_closes()
    {
        var storage = _database.Open();
        var counts = new int[4];
        using var idle = new CountdownEvent(counts.Length);
        var threads = Enumerable.Range(0, counts.Length)
            .Select(key => new Thread(() => counts[key] = CountUntilDisposed(storage, (byte)key, idle)))
            .ToList();
        threads.ForEach(thread => thread.Start());
        idle.Wait();
        storage.Flush();
        storage.Dispose();
        threads.ForEach(thread => thread.Join());

        using var second = _database.Open();
        for (var key = 0; key < counts.Length; key++)
        {
            Assert.True(second.TryRead([(byte)key], out var value));
            Assert.Equal(counts[key], BitConverter.ToInt32(value.Span));
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void A_damaged_file_is_a_failed_device()
    {
        using (var storage = _database.Open())
        {
            Put(storage, "a"u8, new byte[100_000]);
        }

        foreach (var path in Directory.GetFiles(_database.Folder, "*.sst"))
        {
            var bytes = File.ReadAllBytes(path);
            bytes[20] ^= 1;
            File.WriteAllBytes(path, bytes);
        }

        using var damaged = _database.Open();
        var read = Assert.Throws<FileSystemException>(() => damaged.TryRead("a"u8, out _));
        Assert.Equal(FileFailure.Device, read.Failure);
        using var view = damaged.Freeze();
        using var cursor = view.Scan(KeyRange.All);
        var scan = Assert.Throws<FileSystemException>(() => cursor.Next());
        Assert.Equal(FileFailure.Device, scan.Failure);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void A_full_disk_is_no_failed_device()
    {
        using var storage = _database.Open();
        Put(storage, "a"u8, "1"u8);
        // RocksDB numbers its files. A write to this device fails as on a full disk.
        for (var number = 1; number < 100; number++)
        {
            File.CreateSymbolicLink(Path.Combine(_database.Folder, $"{number:D6}.sst"), "/dev/full");
        }

        var flush = Assert.Throws<FileSystemException>(storage.Flush);
        Assert.Equal(FileFailure.NoSpace, flush.Failure);
        var write = Assert.Throws<FileSystemException>(() => Put(storage, "a"u8, "2"u8));
        Assert.Equal(FileFailure.NoSpace, write.Failure);
        Assert.True(storage.TryRead("a"u8, out var value));
        Assert.Equal("1"u8, value.Span);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void A_sorted_file_is_never_durable_without_earlier_batches()
    {
        using var storage = _database.Open();
        Put(storage, "a"u8, "1"u8);
        Ingest(storage, "z"u8);

        using var crashed = new TemporaryDatabase();
        Directory.CreateDirectory(crashed.Folder);
        foreach (var file in new DirectoryInfo(_database.Folder).GetFiles().Where(file => file.Name != "LOCK"))
        {
            file.CopyTo(Path.Combine(crashed.Folder, file.Name));
        }

        using var found = crashed.Open();
        Assert.True(found.TryRead("z"u8, out _));
        Assert.True(found.TryRead("a"u8, out _));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void A_link_that_a_crash_has_left_does_not_destroy_its_table()
    {
        using (var storage = _database.Open())
        {
            Ingest(storage, "a"u8);
        }

        var table = Assert.Single(Directory.GetFiles(_database.Folder, "*.sst"));
        File.CreateHardLink(Path.Combine(_database.Folder, SortedFile.Name), table);
        using (var storage = _database.Open())
        {
            Ingest(storage, "b"u8);
        }

        using var found = _database.Open();
        Assert.True(found.TryRead("a"u8, out _));
        Assert.True(found.TryRead("b"u8, out _));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void A_table_that_RocksDB_has_unlinked_after_a_failed_sync_returns()
    {
        using (var storage = _database.Open())
        {
            Ingest(storage, "a"u8);
        }

        var left = Path.Combine(_database.Folder, SortedFile.Name);
        File.Move(Assert.Single(Directory.GetFiles(_database.Folder, "*.sst")), left);

        using var found = _database.Open();
        Assert.True(found.TryRead("a"u8, out _));
        Assert.False(File.Exists(left));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Another_sorted_file_does_not_replace_a_lost_table()
    {
        using (var storage = _database.Open())
        {
            Ingest(storage, "a"u8);
        }

        using var other = new TemporaryDatabase();
        using (var storage = other.Open())
        {
            Ingest(storage, "b"u8);
        }

        var lost = Assert.Single(Directory.GetFiles(_database.Folder, "*.sst"));
        File.Delete(lost);
        File.Copy(Directory.GetFiles(other.Folder, "*.sst")[0], Path.Combine(_database.Folder, SortedFile.Name));

        Assert.Throws<FileSystemException>(() => _database.Open());
        Assert.False(File.Exists(lost));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Only_the_owner_may_read_the_folder()
    {
        _database.Open().Dispose();
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute,
                File.GetUnixFileMode(_database.Folder));
        }
    }

    [Fact]
    public void Invalid_settings_are_refused()
    {
        var options = new RocksDbOptions { Folder = _database.Folder, MemoryBytes = 1000 };
        Assert.Throws<ArgumentException>(() => RocksDbStorage.Open(options));
        Assert.Throws<ArgumentException>(() => RocksDbStorage.Open(options with { Folder = string.Empty }));
        options = new RocksDbOptions { Folder = Path.Combine(_database.Folder, "no/parent"), MemoryBytes = 1 << 30 };
        var failure = Assert.Throws<FileSystemException>(() => RocksDbStorage.Open(options));
        Assert.Equal(FileFailure.NotFound, failure.Failure);
    }

    /// <inheritdoc/>
    public void Dispose() => _database.Dispose();

    // Returns the number of its last batch.
    private static int CountUntilDisposed(RocksDbStorage storage, byte key, CountdownEvent idle)
    {
        for (var count = 1; ; count++)
        {
            try
            {
                Put(storage, [key], BitConverter.GetBytes(count));
            }
            catch (ObjectDisposedException)
            {
                return count - 1;
            }

            if (count == 100)
            {
                idle.Signal();
            }

            if (count % 100 == 0)
            {
                ReadAll(storage);
            }
        }
    }

    private static void ReadAll(RocksDbStorage storage)
    {
        try
        {
            using var view = storage.Freeze();
            using var cursor = view.Scan(KeyRange.All);
            while (cursor.Next())
            {
                Assert.Equal(sizeof(int), cursor.Value.Length);
            }
        }
        catch (ObjectDisposedException)
        {
            // The next write ends the thread.
        }
    }

    private static void Ingest(RocksDbStorage storage, ReadOnlySpan<byte> key) =>
        storage.Ingest([new StorageChange(StorageChangeKind.Put, key.ToArray(), key.ToArray())]);

    private static void Put(RocksDbStorage storage, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var batch = new StorageBatch();
        batch.Put(key, value);
        storage.Write(batch);
    }
}
