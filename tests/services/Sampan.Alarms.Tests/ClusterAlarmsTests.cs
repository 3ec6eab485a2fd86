using Sampan.TestClusters;

namespace Sampan.Alarms.Tests;

/// <summary>Tests what programs can do with alarms, also with etcd.</summary>
[Trait("Level", "Slow")]
public sealed class ClusterAlarmsTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task An_alarm_lasts_as_long_as_it_has_causes(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = [cluster.Addresses[0].ToString()],
            Root = "/alarm-tests",
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        var alarms = new ClusterAlarms(connection);
        await alarms.RaiseAsync("backup", "disk full", "nas1");
        await alarms.RaiseAsync("backup", "disk full", "nas2");
        await alarms.RaiseAsync("backup", "disk broken", "nas2");
        await alarms.RaiseAsync("jobs.daily", "failed");
        Assert.True(await alarms.AcknowledgeAsync("backup", "ann", "new disk ordered"));
        Assert.False(await alarms.AcknowledgeAsync("none", "ann"));

        var all = await alarms.ReadAsync();
        Assert.Equal(["backup", "jobs.daily"], all.Select(alarm => alarm.Name));
        Assert.Equal([new AlarmItem("nas1", "disk full"), new AlarmItem("nas2", "disk broken")], all[0].Items);
        Assert.Equal(("ann", "new disk ordered"), (all[0].Acknowledgement?.By, all[0].Acknowledgement?.Note));

        Assert.True(await alarms.EndAsync("jobs.daily"));
        Assert.False(await alarms.EndAsync("jobs.daily"));
        Assert.Equal(2, await alarms.EndAllAsync("backup"));
        Assert.Empty(await alarms.ReadAsync());
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    public async Task A_wrong_name_or_an_empty_text_is_refused(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = new EtcdConnection(
            new EtcdClientOptions { Endpoints = [cluster.Addresses[0].ToString()] });
        var alarms = new ClusterAlarms(connection);
        var failure = await Assert.ThrowsAsync<ArgumentException>(() => alarms.RaiseAsync("a/b", "text"));
        Assert.StartsWith("The alarm is 'a/b'", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => alarms.RaiseAsync("a", " "));
        await Assert.ThrowsAsync<ArgumentException>(() => alarms.RaiseAsync("a", "text", string.Empty));
    }
}
