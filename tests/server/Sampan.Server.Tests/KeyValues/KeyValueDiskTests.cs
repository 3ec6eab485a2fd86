using System.Net;
using System.Security.Cryptography;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Storage;
using Sampan.Server.Tests.Queue;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.KeyValues;

/// <summary>Purpose: operators see that the key-value store refuses writes for lack of disk space.</summary>
[Trait("Level", "Slow")]
public sealed class KeyValueDiskTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-disk-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Deleting_keys_ends_the_refusal_of_writes()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("a", "b");
        var regions = store.Server.Queue.Regions;
        var keys = SampanKeyValueExtensions.KeyValues(store.Server.Host, TimeSpan.FromMinutes(2));
        await keys.PutAsync("big/1", RandomNumberGenerator.GetBytes(1_000_000));
        regions.Database.Flush();
        var folder = new DirectoryInfo(Path.Combine(store.Options.DataPath, "regions"));
        regions.Space = new DiskSpace(
            _ => folder.GetFiles("*.sst").Any(file => file is { Exists: true, Length: > 1_000_000 }) ? 0.04 : 0.5);
        await QueueMembers.UntilAsync(() => regions.Space.Refusal is not null && !regions.Database.HasDeletions);

        Assert.Equal(1, await keys.DeleteRangeAsync("big/", "big0"));

        await QueueMembers.UntilAsync(() => regions.Space.Refusal is null);
        await keys.PutAsync("a", "1");
    }

    [Fact]
    public async Task Low_disk_space_is_in_the_log_the_metrics_the_health_and_an_alarm()
    {
        const string AlarmKey = "/sampan/alarms/cluster.disk/store0";
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("a", "b");
        var (host, limit, free) = (store.Server.Host, TimeSpan.FromMinutes(2), 0.5);
        var regions = store.Server.Core.Regions;
        regions.Space = new DiskSpace(_ => free);
        var keys = SampanKeyValueExtensions.KeyValues(host, limit);
        var revision = await keys.PutAsync("a", "1");

        free = 0.04;
        await store.Lines.WhenAsync("less than 5 % of the disk is free");
        var refusal = await Assert.ThrowsAsync<RaftException>(() => keys.PutAsync("a", "2").AsTask());
        Assert.Equal(RaftErrorCode.NoSpace, refusal.Code);
        Assert.Equal("1", $"{(await keys.GetAsync("a"))?.Value}");

        // The client has sent the write in a batch, and then alone.
        var metrics = (await store.Server.ReadMetricsAsync(CancellationToken.None)).Split('\n');
        Assert.All(
            [
                "sampan_nospace 1", "sampan_writes_refused{reason=\"regions_disk\"} 1",
                "sampan_regions_disk_free_ratio 0.04", "sampan_regions_unavailable 0", "sampan_placement_has_leader 1",
                "sampan_regions_request_failures_total{kind=\"write\",reason=\"no_space\"} 2",
                "sampan_regions_requests_total{kind=\"read\"} 1",
                "sampan_regions_request_duration_seconds_count{kind=\"read\"} 1",
            ],
            line => Assert.Contains(line, metrics, StringComparer.Ordinal));
        using var health = await store.Http.GetAsync(new Uri("/health", UriKind.Relative));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, health.StatusCode);
        Assert.Equal("ok\n", await store.Http.GetStringAsync(new Uri("/readyz", UriKind.Relative)));
        await store.Lines.WhenAsync("Alarm cluster.disk");
        await Health.HealthCalls.UntilAsync(store, "/metrics", "problems{code=\"disk_low\",severity=\"critical\"} 1");
        Assert.StartsWith("On member store0, less than 5 %", await store.GetAsync(AlarmKey), StringComparison.Ordinal);

        // A cache still renews its entries, but the same kind of write cannot add a key.
        await RenewAsync("a", revision);
        Assert.NotNull((await keys.GetAsync("a"))?.ExpiresAt);
        await Assert.ThrowsAsync<RaftException>(() => RenewAsync("new", 0));

        free = 0.5;
        await store.Lines.WhenAsync("the disk has enough free space");
        Assert.DoesNotContain(await store.Server.Cluster.ReadProblemsAsync(default), one => one.Code is "disk_low");

        Task RenewAsync(string key, ulong known) =>
            keys.WriteAsync([KeyWrite.Append(key, "").IfRevision(known).ExpireAfter(TimeSpan.FromDays(1))]).AsTask();
    }
}
