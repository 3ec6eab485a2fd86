using Google.Protobuf;
using Sampan.Etcd.Maintenance;
using Sampan.Protocol.Etcd;
using Sampan.Server.Stores;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Stores;

/// <summary>Purpose: old versions of keys fill neither the default quota nor the memory.</summary>
public sealed class HistoryWatchTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-history-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(4_000_000, null)]
    [InlineData(24_000_000, "the memory is short")]
    public async Task Only_the_older_history_is_compacted_near_a_limit(long memoryBytes, string? reason)
    {
        var options = TestStore.OptionsOf(1, _folder, ("quota-backend-bytes", "1000000"))[0];
        await using var store = await new TestStore(options).StartAsync();
        using var logs = store.Lines.Factory();
        var (groups, budget) = (store.Server.Host.Groups, new MemoryBudget { TotalBytes = memoryBytes });
        Assert.NotNull(groups);
        var watch = new HistoryWatch(
            groups, budget.QuotaBytes, budget, new MemoryAlarm { Reason = reason }, logs.CreateLogger("sampan"));
        var read = new RangeRequest { Key = ByteString.CopyFromUtf8("key") };
        for (var i = 0; i < 30; i++)
        {
            var revision = await store.PutAsync("key", new string('x', 50_000));
            await watch.CheckAsync(CancellationToken.None);
            await store.CallAsync<RangeRequest, RangeResponse>(read);
            read.Revision = revision;
        }

        await store.Lines.WhenAsync("compacted the history of etcd keys up to revision ");
    }
}
