using Sampan.Etcd;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests;

/// <summary>Purpose: a store refuses puts before its memory is used up.</summary>
public sealed class MemoryBudgetTests
{
    private const long MiB = 1024 * 1024;

    [Theory]
    [InlineData(192 * MiB, 48 * MiB)]
    [InlineData(4096 * MiB, 1024 * MiB)]
    [InlineData(8192 * MiB, 2048 * MiB)]
    [InlineData(1024 * 1024 * MiB, 2048 * MiB)]
    public void The_default_quota_is_a_quarter_of_memory_and_at_most_2_GiB(long memoryBytes, long quotaBytes) =>
        Assert.Equal(quotaBytes, new MemoryBudget { TotalBytes = memoryBytes }.QuotaBytes);

    [Fact]
    public void The_memory_of_the_process_is_known()
    {
        Assert.True(MemoryBudget.OfProcess().TotalBytes > 0);
        Assert.Equal(MemoryBudget.OfProcess().QuotaBytes, TestStore.From().QuotaBytes);
    }

    [Fact]
    public void A_quota_of_the_operator_is_kept_with_a_warning_where_memory_may_not_suffice()
    {
        var lines = new LogLines();
        using var logs = lines.Factory();
        var logger = logs.CreateLogger("test");
        var memory = new MemoryBudget { TotalBytes = 400 };
        memory.Report(logger, 100);
        memory.Report(logger, 101);
        memory.Report(logger, long.MaxValue);
        const string Warning = "; memory: 400 bytes, which suffice for 100 bytes of data: puts may be refused "
            + "for lack of memory before the quota is reached (--quota-backend-bytes)";
        Assert.Equal(
            [
                "quota of data: 100 bytes; memory: 400 bytes", $"quota of data: 101 bytes{Warning}",
                $"quota of data: no limit{Warning}",
            ],
            lines.All);
    }

    /// <summary>
    /// In a small container, all limits together leave enough memory for the data and are still valid.
    /// </summary>
    [Fact]
    public void Limits_of_what_is_on_its_way_fit_into_memory()
    {
        var store = new StoreOptions
        {
            Store = new StoreId(1),
            ClusterId = 1,
            Incarnation = new Incarnation(1, 1),
            Boot = new BootId(1),
        };
        var calls = new GrpcServerOptions { ReceiveBytesMax = 2 * (int)MiB };
        var small = new MemoryBudget { TotalBytes = 192 * MiB };
        var (fitted, fittedCalls) = (small.Fit(store), small.Fit(calls));
        fitted.Validate();
        fittedCalls.Validate();
        Assert.InRange(
            small.QuotaBytes + fitted.RequestBytesMax + fitted.PeerBytesMax + fitted.LogQueueBytesMax
            + fitted.ApplyBytesMax + fitted.EntryCacheBytesMax + fittedCalls.BodyBytesMax,
            0,
            small.TotalBytes * 3 / 4);

        var tiny = new MemoryBudget { TotalBytes = MiB };
        tiny.Fit(store).Validate();
        tiny.Fit(calls).Validate();

        var large = new MemoryBudget { TotalBytes = 4096 * MiB };
        Assert.Equal(store, large.Fit(store) with { RequestsMax = store.RequestsMax });

        // One group can use 8/9 of the requests of a store. That limit has no reserve for careful clients.
        Assert.All(
            [tiny, small, large],
            memory => Assert.InRange(memory.Fit(calls).CallsMax, 1, memory.Fit(store).RequestsMax / 9 * 8));
        Assert.Equal(calls, large.Fit(calls));
        var answers = new EtcdServiceOptions
        {
            ClusterId = 1,
            MemberId = 1,
            PeerUrls = new Dictionary<ulong, IReadOnlyList<string>>(),
        };
        Assert.Equal(answers.WaitingWrites.BytesMax, large.Fit(answers).WaitingWrites.BytesMax);
        Assert.Equal(24 * MiB, small.Fit(answers).WaitingWrites.BytesMax);
        Assert.Equal(64 * MiB, small.CreateResponses(TimeProvider.System).ResponseBytesMax);
    }
}
