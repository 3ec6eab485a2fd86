using Google.Protobuf;
using Sampan.Etcd.Maintenance;
using Sampan.Protocol.Etcd;
using Sampan.Server.Stores;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Stores;

/// <summary>Purpose: old versions of keys fill neither the quota nor the memory.</summary>
[Trait("Level", "Slow")]
public sealed class HistoryWatchTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-history-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(4_000_000, 0, null, true)]
    [InlineData(400_000_000, 1_000_000, null, true)]
    [InlineData(400_000_000, 0, null, false)]
    [InlineData(24_000_000, 0, "the memory is short", true)]
    public async Task Only_the_older_history_is_compacted_near_a_limit(
        long memoryBytes, long chosenQuota, string? reason, bool isCompacted)
    {
        var options = TestStore.OptionsOf(1, _folder, ("quota-backend-bytes", "1000000"))[0] with
        {
            CompactsNearLimit = false,
        };
        await using var store = await new TestStore(options).StartAsync();
        using var logs = store.Lines.Factory();
        var (groups, budget) = (store.Server.Host.Groups, new MemoryBudget { TotalBytes = memoryBytes });
        Assert.NotNull(groups);
        var quota = chosenQuota == 0 ? budget.QuotaBytes : chosenQuota;
        var memory = new MemoryAlarm { Reason = reason };
        var watch = new HistoryWatch(groups, quota, budget, memory, logs.CreateLogger("a"));
        var read = new RangeRequest { Key = ByteString.CopyFromUtf8("key") };
        for (var i = 0; i < (isCompacted ? 30 : 16); i++)
        {
            var revision = await store.PutAsync("key", new string('x', 50_000));
            await watch.CheckAsync(CancellationToken.None);
            await store.CallAsync<RangeRequest, RangeResponse>(read);
            read.Revision = revision;
        }

        Assert.Equal(
            isCompacted,
            store.Lines.All.Any(line => line.Contains("compacted the history", StringComparison.Ordinal)));
    }
}
