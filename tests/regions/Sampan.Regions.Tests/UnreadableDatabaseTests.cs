using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;

namespace Sampan.Regions.Tests;

/// <summary>A real store whose database opens, and then cannot be read.</summary>
[Trait("Level", "Slow")]
public sealed class UnreadableDatabaseTests
{
    [Fact]
    public async Task A_failed_read_during_the_start_is_explained()
    {
        await using var cluster = await TestCluster.StartAsync(
            1, groups => groups.AddKeyValues(keys => keys.OpenStorage = _ => new FailedDisk()));
        Directory.CreateDirectory(Path.Combine(cluster.Store(1).Options.DataPath, "regions"));
        await cluster.StopAsync(1);

        var failure = await Assert.ThrowsAsync<SampanException>(() => cluster.StartAsync(1));

        Assert.Matches("^The data directory cannot be used: .*Input/output error", failure.Message);
    }

    private sealed class FailedDisk : IRegionStorage, IStorageView, IStorageCursor
    {
        public ReadOnlyMemory<byte> Key => default;

        public ReadOnlyMemory<byte> Value => default;

        public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => throw Failure();

        public bool Next() => throw Failure();

        public void Write(StorageBatch batch) => throw Failure();

        public void Flush() => throw Failure();

        public long EstimateBytes(in KeyRange range) => 0;

        public IStorageView Freeze() => this;

        public IStorageCursor Scan(in KeyRange range) => this;

        public IStorageCursor ScanBack(in KeyRange range) => this;

        public void Dispose()
        {
            // It holds nothing.
        }

        private static FileSystemException Failure() =>
            new(FileFailure.Device, "read", "regions", "IO error: Input/output error");
    }
}
