using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Cli;
using Sampan.Etcd.Maintenance;
using Sampan.Io;
using Sampan.Protocol.Etcd;
using Sampan.Server.Stores;
using Sampan.TestClusters;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Stores;

/// <summary>
/// Purpose: a store refuses puts before its process runs out of memory, whatever its quota is, and accepts them again
/// when there is memory. All other requests continue.
/// </summary>
public sealed class MemoryWatchTests : IDisposable
{
    private const long MiB = 1 << 20;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-memory-").FullName;
    private readonly FakeMemory _memory = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(192 * MiB, 64 * MiB)]
    [InlineData(1124 * MiB, 593 * MiB)]
    [InlineData(10_100 * MiB, 5800 * MiB)]
    public void Puts_are_refused_above_the_planned_memory(long memoryBytes, long usedBytes) =>
        Assert.Equal(usedBytes / MiB, new MemoryBudget { TotalBytes = memoryBytes }.UsedBytesMax / MiB);

    [Fact]
    public async Task The_alarm_begins_with_kept_objects_and_ends_at_a_lower_limit()
    {
        var (alarm, time) = (new MemoryAlarm(), new ManualTime());
        var watch = new MemoryWatch(
            new MemoryBudget { TotalBytes = 300 }, _memory, alarm, time, NullLogger.Instance);
        Assert.Null(await ReasonAsync(allocated: 101, kept: 0));
        Assert.Equal(1, _memory.Collections);
        Assert.Contains("101 of 300 bytes", await ReasonAsync(allocated: 120, kept: 101), StringComparison.Ordinal);
        Assert.NotNull(await ReasonAsync(allocated: 120, kept: 100));
        Assert.Null(await ReasonAsync(allocated: 120, kept: 89));
        Assert.Null(await ReasonAsync(allocated: 120, kept: 100));

        // A collection is started at intervals only, and as long as the alarm is active.
        Assert.Equal(1, _memory.Collections);
        await ReasonAsync(allocated: 101, kept: 101);
        time.Advance(MemoryWatch.CollectionInterval);
        Assert.NotNull(await ReasonAsync(allocated: 99, kept: 101));
        Assert.Equal(2, _memory.Collections);

        async Task<string?> ReasonAsync(long allocated, long kept)
        {
            (_memory.AllocatedBytes, _memory.KeptBytes) = (allocated, kept);
            await watch.CheckAsync(CancellationToken.None);
            return alarm.Reason;
        }
    }

    [Fact]
    public async Task Recent_responses_raise_no_alarm()
    {
        var (alarm, responseBytes) = (new MemoryAlarm(), 30L);
        var watch = new MemoryWatch(
            new MemoryBudget { TotalBytes = 300 }, _memory, alarm, new ManualTime(), NullLogger.Instance)
        {
            TakeResponseBytes = () => responseBytes,
        };
        _memory.AllocatedBytes = _memory.KeptBytes = 150;
        for (var check = 0; check < 2 * MemoryWatch.CollectionInterval / MemoryWatch.Interval; check++)
        {
            await watch.CheckAsync(CancellationToken.None);
            Assert.False(alarm.IsActive);
            responseBytes = 0;
        }

        await watch.CheckAsync(CancellationToken.None);
        Assert.True(alarm.IsActive);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Without_memory_only_puts_are_refused()
    {
        var options = TestStore.OptionsOf(1, _folder, ("quota-backend-bytes", "-1"))[0];
        var lines = new LogLines();
        using var logs = lines.Factory();
        await using var server = new StoreServer(options, new BootTimeProvider(), logs) { Memory = _memory };
        await server.StartAsync(CancellationToken.None);
        await server.Published;
        using var channel = GrpcClient.Connect(new Uri(options.ClientUrls[0]), receiveBytesMax: 1 << 24, tls: null);
        using var http = new HttpClient { BaseAddress = new Uri(options.ClientUrls[0]) };
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFromUtf8("value") };
        var written = await channel.CallAsync<PutRequest, PutResponse>(put, default);

        _memory.AllocatedBytes = _memory.KeptBytes = long.MaxValue;
        await lines.WhenAsync("NOSPACE: the process uses ");
        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => channel.CallAsync<PutRequest, PutResponse>(put, default));
        Assert.Equal("etcdserver: mvcc: database space exceeded", refusal.Status.Detail);
        var health = await http.GetAsync("/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, health.StatusCode);
        Assert.Matches(
            "\"ALARM NOSPACE: the process uses [0-9]+ of [0-9]+ bytes of memory\"",
            await health.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/health?exclude=NOSPACE")).StatusCode);
        Assert.Contains("sampan_nospace 1\n", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        var read = await channel.CallAsync<RangeRequest, RangeResponse>(new RangeRequest { Key = put.Key }, default);
        Assert.Equal(1, read.Count);
        await channel.CallAsync<DeleteRangeRequest, DeleteRangeResponse>(
            new DeleteRangeRequest { Key = put.Key }, default);
        await channel.CallAsync<CompactionRequest, CompactionResponse>(
            new CompactionRequest { Revision = written.Header.Revision + 1 }, default);

        _memory.AllocatedBytes = _memory.KeptBytes = 0;
        await lines.WhenAsync("NOSPACE is over: the process uses ");
        await channel.CallAsync<PutRequest, PutResponse>(put, default);
    }
}
